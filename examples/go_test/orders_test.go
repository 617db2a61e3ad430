package orders

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAGroupReadsAnOrder(t *testing.T) {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(startBroker(t, "--topic", "orders:3")),
		kgo.ConsumerGroup("shipping"),
		kgo.ConsumeTopics("orders"),
	)
	check(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	check(t, client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("tea")}).FirstErr())

	fetches := client.PollFetches(ctx)
	check(t, fetches.Err())
	if records := fetches.Records(); len(records) != 1 || string(records[0].Value) != "tea" {
		t.Fatalf("got %v, want one order of tea", records)
	}
}
