// Produces and consumes until it is killed, so that franz-go has metrics to push.
package main

import (
	"context"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(os.Args[1]), kgo.ConsumerGroup("franz-go"), kgo.ConsumeTopics("t"))
	if err != nil {
		panic(err)
	}
	for range time.Tick(50 * time.Millisecond) {
		client.ProduceSync(context.Background(), &kgo.Record{Topic: "t", Value: []byte("value")})
		client.PollFetches(context.Background())
	}
}
