package main

import (
	"context"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// workload is an entry of packages/cli/perf/workload/catalog.ts. A Rate of 0 means no limit.
type workload struct {
	Producers, Groups, Members, RecordBytes int
	Rate, LingerMs, TransactionMs           float64
	Compression                             string
	CommitsEachBatch                        bool
}

// backlog is a topic that is written once, and read in each window.
type backlog struct {
	Topic   string
	Records int64
}

// traffic is the load of a workload's producers and consumer groups.
type traffic struct {
	config
	producers []*producer
	groups    []*group
	// Acknowledged records by topic.
	written map[string]*tally
}

func newTraffic(c config, latencies *histogram) *traffic {
	t := &traffic{config: c, written: map[string]*tally{}}
	if c.Backlog != nil {
		t.writeBacklog()
	}
	for _, topic := range c.Topics {
		t.written[topic] = new(tally)
		for i := range c.Workload.Groups {
			g := &group{id: fmt.Sprint(topic, "-", i), topic: topic, latencies: latencies}
			g.join(c)
			t.groups = append(t.groups, g)
		}
	}
	for i := range c.Workload.Producers {
		topic := c.Topics[i%len(c.Topics)]
		p := &producer{config: c, written: t.written[topic]}
		p.connect(topic, i)
		t.producers = append(t.producers, p)
	}
	for _, g := range t.groups {
		waitFor("partitions assigned in "+g.id, int64(c.Partitions), g.assigned)
		g.pause()
	}
	return t
}

func (t *traffic) run(ctx context.Context) {
	for _, g := range t.groups {
		g.resume()
	}
	var producing sync.WaitGroup
	for _, p := range t.producers {
		producing.Go(func() { p.run(ctx) })
	}
	producing.Wait()
	for _, g := range t.groups {
		written := t.written[g.topic]
		waitFor("records delivered to "+g.id, written.count.Load(), g.delivered.count.Load)
		if g.delivered.checksum.Load() != written.checksum.Load() {
			log.Fatalf("the %d records delivered to %s differ from the %d acknowledged ones",
				g.delivered.count.Load(), g.id, written.count.Load())
		}
		g.pause()
	}
}

func (t *traffic) measure() counts {
	result := counts{}
	writtenBefore, deliveredBefore := t.totals()
	if t.Backlog == nil {
		time.Sleep(millis(t.WindowMs))
	} else {
		result["backlog"] = t.readBacklog()
	}
	written, delivered := t.totals()
	result["written"], result["delivered"] = written-writtenBefore, delivered-deliveredBefore
	return result
}

func (t *traffic) completed() int64 {
	_, delivered := t.totals()
	return delivered
}

func (t *traffic) totals() (written, delivered int64) {
	for _, topic := range t.written {
		written += topic.count.Load()
	}
	for _, g := range t.groups {
		delivered += g.delivered.count.Load()
	}
	return written, delivered / int64(t.Workload.Groups)
}

func (t *traffic) writeBacklog() {
	client := t.newClient(
		kgo.DefaultProduceTopic(t.Backlog.Topic),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(64<<10),
		kgo.ProducerLinger(20*time.Millisecond),
	)
	defer client.Close()
	for range t.Backlog.Records {
		client.Produce(background, newRecord(t.Workload.RecordBytes, 0), checkProduced)
	}
	check("flush", client.Flush(background))
}

func (t *traffic) readBacklog() (records int64) {
	client := t.newClient(kgo.ConsumeTopics(t.Backlog.Topic))
	defer client.Close()
	for records < t.Backlog.Records {
		fetches := client.PollFetches(background)
		check("read the backlog", fetches.Err())
		records += int64(fetches.NumRecords())
	}
	return records
}

// leaveGroups keeps session timeouts out of the next workload's windows.
func (t *traffic) leaveGroups() {
	var leaving sync.WaitGroup
	for _, g := range t.groups {
		for _, m := range g.members {
			leaving.Go(m.client.LeaveGroup)
		}
	}
	leaving.Wait()
}
