// SPDX-License-Identifier: Apache-2.0

// Drives sarama. The package io.quorate.kafka.clients describes the verbs. The option "release" sets Config.Version.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

var options = map[string]string{}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func eachLine(handle func(words []string)) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		handle(strings.Fields(lines.Text()))
	}
}

func produce(brokers []string, config *sarama.Config) {
	config.Producer.Return.Successes = true
	producer := must(sarama.NewSyncProducer(brokers, config))
	eachLine(func(words []string) {
		partition, offset, err := producer.SendMessage(&sarama.ProducerMessage{
			Topic: options["topic"], Key: sarama.StringEncoder(words[0]), Value: sarama.StringEncoder(words[1])})
		check(err)
		fmt.Println(partition, offset, words[0], words[1])
	})
	check(producer.Close())
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		session.MarkMessage(record, "")
		fmt.Println(record.Partition, record.Offset, string(record.Key), string(record.Value))
	}
	return nil
}

func consume(brokers []string, config *sarama.Config) {
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group := must(sarama.NewConsumerGroup(brokers, options["group"], config))
	running, stop := context.WithCancel(context.Background())
	go func() {
		must(io.Copy(io.Discard, os.Stdin))
		stop()
	}()
	for running.Err() == nil {
		check(group.Consume(running, []string{options["topic"]}, printer{}))
	}
	check(group.Close())
}

func follow(brokers []string, common *sarama.Config) {
	levels := map[string]sarama.IsolationLevel{"read_committed": sarama.ReadCommitted, "read_uncommitted": sarama.ReadUncommitted}
	for isolation, level := range levels {
		config := *common
		config.Consumer.IsolationLevel = level
		consumer := must(sarama.NewConsumer(brokers, &config))
		for _, topic := range strings.Split(options["topics"], ",") {
			for _, partition := range must(consumer.Partitions(topic)) {
				go func(isolation, topic string, partition int32) {
					for record := range must(consumer.ConsumePartition(topic, partition, sarama.OffsetOldest)).Messages() {
						fmt.Println(isolation, topic, partition, "has", record.Offset)
					}
				}(isolation, topic, partition)
			}
		}
	}
	must(io.Copy(io.Discard, os.Stdin))
}

func administer(brokers []string, config *sarama.Config) {
	config.Admin.Timeout = 30 * time.Second
	admin := must(sarama.NewClusterAdmin(brokers, config))
	eachLine(func(words []string) {
		switch words[0] {
		case "create":
			check(admin.CreateTopic(words[1], &sarama.TopicDetail{
				NumPartitions: int32(must(strconv.Atoi(words[2]))), ReplicationFactor: 1,
				ConfigEntries: map[string]*string{words[3]: &words[4]}}, false))
			fmt.Println("done")
		case "listed":
			// The list has only the settings that are not at their defaults.
			topic := must(admin.ListTopics())[words[1]]
			settings := map[string]string{}
			for name, value := range topic.ConfigEntries {
				settings[name] = *value
			}
			fmt.Println(topic.NumPartitions, settings)
		case "delete":
			check(admin.DeleteTopic(words[1]))
			fmt.Println("done")
		}
	})
	check(admin.Close())
}

func main() {
	for _, argument := range os.Args[2:] {
		name, value, _ := strings.Cut(argument, "=")
		options[name] = value
	}
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.Version = must(sarama.ParseKafkaVersion(options["release"]))
	verbs := map[string]func([]string, *sarama.Config){"produce": produce, "consume": consume, "follow": follow, "administer": administer}
	verbs[os.Args[1]](strings.Split(options["bootstrap"], ","), config)
}
