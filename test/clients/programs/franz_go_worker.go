// A worker with franz-go's share consumer: see ../share/workers.ts.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const renewalInterval = 500 * time.Millisecond

var options = map[string]string{}

func main() {
	for _, argument := range os.Args[1:] {
		key, value, _ := strings.Cut(argument, "=")
		options[key] = value
	}
	running, stop := context.WithCancel(context.Background())
	go func() {
		io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(options["bootstrap"]),
		kgo.ClientID(options["name"]),
		kgo.ShareGroup(options["group"]),
		kgo.ConsumeTopics(options["topic"]),
		kgo.ShareMaxRecords(20),
		kgo.ShareMaxRecordsStrict(),
		kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				if result.Err != nil {
					report("failed", result.Partition, result.Err)
				}
			}
		}),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)),
	)
	check(err)
	for running.Err() == nil {
		for _, record := range client.PollFetches(running).Records() {
			record.Ack(process(client, record))
		}
	}
	client.Close()
}

func process(client *kgo.Client, record *kgo.Record) kgo.AckStatus {
	count := record.DeliveryCount()
	report("received", fmt.Sprintf("%d:%d", record.Partition, record.Offset), count)
	var task string
	var number int32
	_, err := fmt.Sscan(string(record.Value), &task, &number)
	check(err)
	switch {
	case task == "work":
		end := time.Now().Add(time.Duration(number) * time.Millisecond)
		for time.Until(end) > renewalInterval {
			time.Sleep(renewalInterval)
			record.Ack(kgo.AckRenew)
			check(client.FlushAcks(context.Background()))
		}
		time.Sleep(time.Until(end))
	case task == "hang" && count <= number:
		time.Sleep(time.Hour)
	case task == "release" && count <= number:
		return kgo.AckRelease
	case task == "reject":
		return kgo.AckReject
	}
	return kgo.AckAccept
}

func report(event ...any) {
	fmt.Println(append([]any{options["group"], options["name"]}, event...)...)
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
