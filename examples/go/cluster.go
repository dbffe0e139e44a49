// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"log"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "quorate/v1"
)

// A cluster talks to one node until that node fails, and then to the next. Any node finds the leader.
// It stands in for a connection in the generated clients. One goroutine at a time may use it.
type cluster struct{ nodes []*grpc.ClientConn }

// A partition has a group id, which keeps requests away from a later topic with the same name.
type partition struct {
	topic   string
	number  uint32
	groupID uint64
}

// gRPC reports a broken connection or a silent node with one of these codes.
var noAnswer = map[codes.Code]bool{
	codes.Unavailable: true, codes.DeadlineExceeded: true, codes.Canceled: true, codes.Internal: true,
}

func connect(addresses []string) (*cluster, error) {
	options, err := security()
	if err != nil {
		return nil, err
	}
	options = append(options, grpc.WithBackoffMaxDelay(time.Second),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(32<<20)))
	c := &cluster{}
	for _, address := range addresses {
		// Debian's gRPC has no NewClient yet. These calls work in every version 1.x.
		node, err := grpc.Dial(address, options...)
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, node)
	}
	return c, nil
}

// Invoke sends the same request until it is answered, for a minute at most.
func (c *cluster) Invoke(ctx context.Context, method string, request, response any, options ...grpc.CallOption) error {
	ctx, giveUp := context.WithTimeout(ctx, time.Minute)
	defer giveUp()
	for {
		var trailers metadata.MD
		attempt, cancel := context.WithTimeout(ctx, 10*time.Second)
		err := c.nodes[0].Invoke(attempt, method, request, response, append(options, grpc.Trailer(&trailers))...)
		cancel()
		if err == nil || !c.retry(ctx, err, trailers) {
			return err
		}
	}
}

// NewStream opens a stream at the present node.
func (c *cluster) NewStream(
	ctx context.Context, stream *grpc.StreamDesc, method string, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	return c.nodes[0].NewStream(ctx, stream, method, options...)
}

// retry waits and turns to the next node. It returns false if another attempt cannot help.
func (c *cluster) retry(ctx context.Context, err error, trailers metadata.MD) bool {
	retryable, delay := noAnswer[status.Code(err)], 100*time.Millisecond
	for _, said := range trailers.Get("quorate-retryable") {
		retryable = said == "true"
	}
	for _, said := range trailers.Get("quorate-retry-ms") {
		delay, _ = time.ParseDuration(said + "ms")
	}
	if !retryable || ctx.Err() != nil {
		return false
	}
	log.Print("retrying: ", err)
	c.nodes = append(c.nodes[1:], c.nodes[0])
	time.Sleep(delay)
	return true
}

func (c *cluster) partition(ctx context.Context, topic string, number uint32) (partition, error) {
	described, err := pb.NewTopicServiceClient(c).DescribeTopic(ctx, &pb.DescribeTopicRequest{Topic: topic})
	if err != nil {
		return partition{}, err
	}
	return partition{topic, number, described.Topic.Partitions[number].GroupId}, nil
}
