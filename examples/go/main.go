// SPDX-License-Identifier: Apache-2.0

// Command example appends lines to partition 0 of a topic exactly once, or follows that partition.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"strings"
)

var errUsage = errors.New(`usage: example write HOST:PORT,... TOPIC < lines
       example read HOST:PORT,... TOPIC [GROUP:OFFSET]`)

func main() {
	log.SetFlags(0)
	if err := run(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) < 3 || args[0] != "write" && args[0] != "read" {
		return errUsage
	}
	c, err := connect(strings.Split(args[1], ","))
	if err != nil {
		return err
	}
	p, err := c.partition(ctx, args[2], 0)
	if err != nil {
		return err
	}
	if args[0] == "write" {
		return write(ctx, c, p, batchesOfLines(os.Stdin))
	}
	return printRecords(ctx, c, p, strings.Join(args[3:], " "))
}
