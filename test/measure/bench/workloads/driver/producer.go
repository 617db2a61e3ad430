package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

// producer is idempotent and uses acks=all, which are franz-go's defaults.
type producer struct {
	config
	client  *kgo.Client
	written *tally
	// The time between two records; 0 without a rate limit.
	interval time.Duration
	// The scheduled send time of the next record.
	next time.Duration
}

func (p *producer) connect(topic string, index int) {
	w := p.Workload
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(topic),
		kgo.ProducerLinger(millis(w.LingerMs)),
		kgo.ProducerBatchCompression(codecs[w.Compression]),
		kgo.MaxBufferedRecords(20_000),
		kgo.MaxBufferedBytes(32 << 20),
	}
	if w.TransactionMs > 0 {
		options = append(options, kgo.TransactionalID(fmt.Sprint(topic, "-", index)))
	}
	if w.Rate > 0 {
		p.interval = millis(1000 * float64(w.Producers) / w.Rate)
	}
	p.client = p.newClient(options...)
}

func (p *producer) run(ctx context.Context) {
	// A random phase keeps the producers from sending at the same moments.
	p.next = now() + rand.N(p.interval+1)
	length := millis(p.Workload.TransactionMs)
	if length == 0 {
		p.sendWhile(func() bool { return ctx.Err() == nil })
		return
	}
	for ctx.Err() == nil {
		check("begin a transaction", p.client.BeginTransaction())
		end := p.clock() + length
		p.sendWhile(func() bool { return p.clock() <= end })
		check("commit a transaction", p.client.EndTransaction(background, kgo.TryCommit))
	}
}

// clock follows the schedule at saturation, so that a transaction keeps its number of records.
func (p *producer) clock() time.Duration {
	if p.IsSaturating {
		return p.next
	}
	return now()
}

// sendWhile returns when all its records are acknowledged.
func (p *producer) sendWhile(hasMore func() bool) {
	acknowledge := func(record *kgo.Record, err error) {
		checkProduced(record, err)
		p.written.add(record)
	}
	for flushed := p.next; ; p.next += p.interval {
		switch {
		case p.interval == 0:
			p.next = now()
		case !p.IsSaturating:
			time.Sleep(p.next - now())
		case p.next-flushed >= millis(p.Workload.LingerMs):
			// Requests keep about the size that they have at the workload's rate.
			check("flush", p.client.Flush(background))
			flushed = p.next
		}
		if !hasMore() {
			break
		}
		p.client.Produce(background, newRecord(p.Workload.RecordBytes, p.next), acknowledge)
	}
	check("flush", p.client.Flush(background))
}

func checkProduced(_ *kgo.Record, err error) { check("produce", err) }
