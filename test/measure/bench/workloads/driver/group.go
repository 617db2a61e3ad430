package main

import (
	"context"
	"log"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// group is a consumer group that reads one topic.
type group struct {
	id, topic string
	members   []*member
	delivered tally
	latencies *histogram
}

type member struct {
	client     *kgo.Client
	partitions atomic.Int64
}

func (g *group) join(c config) {
	isolation := kgo.ReadUncommitted()
	if c.Workload.TransactionMs > 0 {
		isolation = kgo.ReadCommitted()
	}
	for range c.Workload.Members {
		m := new(member)
		count := func(sign int) func(context.Context, *kgo.Client, map[string][]int32) {
			return func(_ context.Context, _ *kgo.Client, changed map[string][]int32) {
				m.partitions.Add(int64(sign * len(changed[g.topic])))
			}
		}
		m.client = c.newClient(
			kgo.ConsumerGroup(g.id),
			kgo.ConsumeTopics(g.topic),
			kgo.FetchIsolationLevel(isolation),
			// The Java client's default.
			kgo.FetchMaxWait(500*time.Millisecond),
			kgo.OnPartitionsAssigned(count(1)),
			kgo.OnPartitionsRevoked(count(-1)),
			kgo.OnPartitionsLost(count(-1)),
		)
		g.members = append(g.members, m)
		go g.consume(m.client, c.Workload.CommitsEachBatch)
	}
}

// consume only logs errors: the client retries, and the tally shows whether records are missing.
func (g *group) consume(client *kgo.Client, commitsEachBatch bool) {
	for {
		fetches := client.PollFetches(background)
		received := now()
		fetches.EachRecord(func(record *kgo.Record) {
			g.latencies.add(scheduledTime(record), received)
			g.delivered.add(record)
		})
		err := fetches.Err()
		if err == nil && commitsEachBatch {
			err = client.CommitUncommittedOffsets(background)
		}
		if err != nil {
			log.Printf("group %s: %v", g.id, err)
		}
	}
}

// assigned counts the group's partitions. It is 0 until every member has some.
func (g *group) assigned() (total int64) {
	for _, m := range g.members {
		partitions := m.partitions.Load()
		if partitions == 0 {
			return 0
		}
		total += partitions
	}
	return total
}

// pause leaves only heartbeats, so that the group does not disturb another broker's window.
func (g *group) pause() {
	for _, m := range g.members {
		m.client.PauseFetchTopics(g.topic)
	}
}

func (g *group) resume() {
	for _, m := range g.members {
		m.client.ResumeFetchTopics(g.topic)
	}
}
