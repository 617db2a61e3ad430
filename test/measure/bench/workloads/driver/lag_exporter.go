package main

import (
	"context"
	"log"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const latestTimestamp = -1

// lagExporter requests all metadata and then the end offsets of its topics, in a loop.
type lagExporter struct {
	config
	client    *kgo.Client
	scrapes   atomic.Int64
	latencies *histogram
}

// newLagExporter writes one record to each partition.
func newLagExporter(c config, latencies *histogram) *lagExporter {
	client := c.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, topic := range c.Topics {
		for partition := range int32(c.Partitions) {
			client.Produce(background, &kgo.Record{Topic: topic, Partition: partition}, checkProduced)
		}
	}
	check("flush", client.Flush(background))
	return &lagExporter{config: c, client: client, latencies: latencies}
}

func (e *lagExporter) run(ctx context.Context) {
	for ctx.Err() == nil {
		begun := now()
		if sum, expected := e.scrape(), int64(len(e.Topics)*e.Partitions); sum != expected {
			log.Fatalf("the end offsets add up to %d: expected %d", sum, expected)
		}
		e.latencies.add(begun, now())
		e.scrapes.Add(1)
	}
}

func (e *lagExporter) completed() int64 { return e.scrapes.Load() }

func (e *lagExporter) measure() counts {
	before := e.scrapes.Load()
	time.Sleep(millis(e.WindowMs))
	return counts{"scrapes": e.scrapes.Load() - before}
}

// scrape returns the sum of the end offsets. It addresses brokers to bypass the client's cache.
func (e *lagExporter) scrape() (sum int64) {
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(background, e.client.SeedBrokers()[0])
	check("fetch metadata", err)
	for _, broker := range metadata.Brokers {
		request := e.offsetsRequest(metadata, broker.NodeID)
		response, err := request.RequestWith(background, e.client.Broker(int(broker.NodeID)))
		check("list offsets", err)
		for _, topic := range response.Topics {
			for _, partition := range topic.Partitions {
				check("list offsets", kerr.ErrorForCode(partition.ErrorCode))
				sum += partition.Offset
			}
		}
	}
	return sum
}

func (e *lagExporter) offsetsRequest(metadata *kmsg.MetadataResponse, leader int32) *kmsg.ListOffsetsRequest {
	request := kmsg.NewPtrListOffsetsRequest()
	for _, topic := range metadata.Topics {
		if !slices.Contains(e.Topics, *topic.Topic) {
			continue
		}
		led := kmsg.ListOffsetsRequestTopic{Topic: *topic.Topic}
		for _, partition := range topic.Partitions {
			if partition.Leader == leader {
				entry := kmsg.NewListOffsetsRequestTopicPartition()
				entry.Partition, entry.Timestamp = partition.Partition, latestTimestamp
				led.Partitions = append(led.Partitions, entry)
			}
		}
		request.Topics = append(request.Topics, led)
	}
	return request
}
