// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"

	pb "quorate/v1"
)

// write appends batches exactly once and in order, until next returns an empty one.
func write(ctx context.Context, c *cluster, p partition, next func() ([]*pb.PlainRecord, error)) error {
	client := pb.NewLogServiceClient(c)
	tail, err := client.GetTail(ctx, &pb.GetTailRequest{Topic: p.topic, Partition: p.number, GroupId: p.groupID})
	if err != nil {
		return err
	}
	batch, since := &pb.PlainRecords{ProducerId: newProducerID()}, tail.HighWatermark
	for {
		if batch.Records, err = next(); err != nil || len(batch.Records) == 0 {
			return err
		}
		// The partition knows a batch by its producer id and sequence, so the cluster may send it again.
		answer, err := client.Append(ctx, &pb.AppendRequest{Topic: p.topic, Partition: p.number, GroupId: p.groupID,
			Content: &pb.AppendRequest_Records{Records: batch}, TriedSinceOffset: &since})
		if err != nil {
			return err
		}
		fmt.Printf(`{"baseOffset":"%d","duplicate":%t}`+"\n", answer.Result.BaseOffset, answer.Result.Duplicate)
		batch.BaseSequence += uint64(len(batch.Records))
		since = answer.Result.NextOffset
	}
}

func newProducerID() uint64 {
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		panic(err)
	}
	return binary.BigEndian.Uint64(random[:])>>1 | 1
}

// batchesOfLines returns a function that waits for a line, and adds the further lines that have arrived.
func batchesOfLines(input io.Reader) func() ([]*pb.PlainRecord, error) {
	lines := bufio.NewReaderSize(input, 32<<10)
	return func() (records []*pb.PlainRecord, _ error) {
		for {
			line, err := lines.ReadBytes('\n')
			if err != nil && err != io.EOF {
				return nil, err
			}
			if len(line) > 0 {
				records = append(records, &pb.PlainRecord{Value: bytes.TrimSuffix(line, []byte("\n"))})
			}
			if arrived, _ := lines.Peek(lines.Buffered()); !bytes.ContainsRune(arrived, '\n') {
				return records, nil
			}
		}
	}
}
