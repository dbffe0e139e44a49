// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"google.golang.org/grpc/metadata"

	pb "quorate/v1"
)

// A node sends a sign of life every two seconds.
const longestSilence = 6 * time.Second

// follow gives each record to handle, once and in order, until a lost record or an error that another attempt cannot cure.
func follow(ctx context.Context, c *cluster, request *pb.ReadRequest, handle func(*pb.ReadRecord) error) error {
	committed := true
	request.Follow, request.Plain, request.Committed = true, true, &committed
	request.Consistency = pb.Consistency_CONSISTENCY_LINEARIZABLE_ANY_REPLICA
	// With this header, a node without a replica passes the read on.
	ctx = metadata.AppendToOutgoingContext(ctx, "quorate-forward", "always")
	for {
		if trailers, err := readStream(ctx, c, request, handle); !c.retry(ctx, err, trailers) {
			return err
		}
	}
}

// readStream reads until the stream fails or falls silent. It moves the request past the records that are handled.
func readStream(
	ctx context.Context, c *cluster, request *pb.ReadRequest, handle func(*pb.ReadRecord) error,
) (metadata.MD, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(longestSilence, cancel)
	stream, err := pb.NewLogServiceClient(c).Read(ctx, request)
	if err != nil {
		return nil, err
	}
	for {
		response, err := stream.Recv()
		silence.Stop()
		if err != nil {
			return stream.Trailer(), err
		}
		if len(response.Batches) > 0 {
			return nil, errors.New("this node sends no plain records: upgrade it")
		}
		for _, record := range response.Records {
			if isLost(record) {
				return nil, fmt.Errorf("record %d is lost; to go on after it, give the position %d:%d",
					record.Offset, request.GroupId, record.Offset+1)
			}
			if err := handle(record); err != nil {
				// Not wrapped: a gRPC error of the handler must not look like one of the stream.
				return nil, fmt.Errorf("record %d: %v", record.Offset, err)
			}
		}
		if response.NextOffset != nil {
			request.From = &pb.ReadRequest_Offset{Offset: *response.NextOffset}
		}
		silence.Reset(longestSilence)
	}
}

// isLost tells whether the record stands for a lost one. A record with any content does not, whatever its headers.
func isLost(record *pb.ReadRecord) bool {
	if record.Key != nil || len(record.Value) > 0 || record.NoValue || len(record.Headers) != 1 {
		return false
	}
	header := record.Headers[0]
	return header.Name == "quorate.lost" && len(header.Value) == 0 && !header.NoValue
}

// printRecords prints each record with the position from which a later run goes on.
func printRecords(ctx context.Context, c *cluster, p partition, position string) error {
	request := &pb.ReadRequest{Topic: p.topic, Partition: p.number, GroupId: p.groupID}
	if position != "" {
		from := &pb.ReadRequest_Offset{}
		if _, err := fmt.Sscanf(position+"\n", "%d:%d\n", &request.GroupId, &from.Offset); err != nil {
			return errUsage
		}
		request.From = from
	}
	output := json.NewEncoder(os.Stdout)
	return follow(ctx, c, request, func(record *pb.ReadRecord) error {
		next := fmt.Sprintf("%d:%d", request.GroupId, record.Offset+1)
		return output.Encode(map[string]string{"position": next, "value": string(record.Value)})
	})
}
