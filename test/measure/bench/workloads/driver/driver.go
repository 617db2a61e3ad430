// The load generator of the workload benchmark. Its argument is a config in JSON. It prints one
// line of JSON when its clients are ready, and one for each command on standard input:
//
//	start    starts the load, and waits for its first result
//	measure  waits for one window, and reports what was completed in it
//	stop     stops the load, checks that all records arrived, and reports the window's latencies
//
// The clients stay connected until the input ends. ../driver.ts creates the topics.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"log"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

type config struct {
	Servers    []string
	Security   *struct{ CaFile, User, Password string }
	Topics     []string
	Partitions int
	WindowMs   float64
	// Nil selects the lag exporter.
	Workload *workload
	Backlog  *backlog
	// Producers send each request as soon as the previous one is acknowledged.
	IsSaturating bool
}

// counts has the keys of Counts in ../metrics.ts.
type counts map[string]any

type load interface {
	// run applies the load until ctx is cancelled, and returns when nothing is in flight.
	run(ctx context.Context)
	// completed counts all delivered records or scrapes.
	completed() int64
	// measure returns at the end of the window.
	measure() counts
}

const stallTimeout = time.Minute

var (
	background = context.Background()
	started    = time.Now()
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("  driver: ")
	var c config
	check("read the config", json.Unmarshal([]byte(os.Args[1]), &c))
	latencies := new(histogram)
	if c.Workload == nil {
		serve(newLagExporter(c, latencies), latencies)
		return
	}
	t := newTraffic(c, latencies)
	serve(t, latencies)
	t.leaveGroups()
}

func serve(l load, latencies *histogram) {
	respond := func(value any) { check("respond", json.NewEncoder(os.Stdout).Encode(value)) }
	respond("ready")
	var running sync.WaitGroup
	var stop context.CancelFunc
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch input.Text() {
		case "start":
			ctx, cancel := context.WithCancel(background)
			stop = cancel
			before := l.completed()
			running.Go(func() { l.run(ctx) })
			waitFor("records or scrapes completed", before+1, l.completed)
			respond("started")
		case "measure":
			latencies.openWindow()
			result := l.measure()
			result["seconds"] = latencies.closeWindow().Seconds()
			respond(result)
		case "stop":
			stop()
			running.Wait()
			respond(latencies.take())
		default:
			log.Fatalf("unknown command %q: expected start, measure or stop", input.Text())
		}
	}
}

func (c config) newClient(options ...kgo.Opt) *kgo.Client {
	options = append(options,
		kgo.SeedBrokers(c.Servers...),
		// A new topic may not have reached every broker yet.
		kgo.MetadataMinAge(250*time.Millisecond),
		kgo.UnknownTopicRetries(100),
		// Connections stay open while the other brokers are measured.
		kgo.ConnIdleTimeout(9*time.Minute),
	)
	if s := c.Security; s != nil {
		pem, err := os.ReadFile(s.CaFile)
		check("read the CA", err)
		// The test certificate names only loopback, also on a node with another address.
		trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
		trust.RootCAs.AppendCertsFromPEM(pem)
		user := plain.Auth{User: s.User, Pass: s.Password}
		options = append(options, kgo.DialTLSConfig(trust), kgo.SASL(user.AsMechanism()))
	}
	client, err := kgo.NewClient(options...)
	check("create a client", err)
	return client
}

// waitFor waits until count reaches total, and exits if it stops changing.
func waitFor(what string, total int64, count func() int64) {
	for seen, changed := count(), now(); seen < total; {
		time.Sleep(10 * time.Millisecond)
		if current := count(); current != seen {
			seen, changed = current, now()
		} else if now()-changed > stallTimeout {
			log.Fatalf("%d of %d %s, and no progress for %v", seen, total, what, stallTimeout)
		}
	}
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func now() time.Duration { return time.Since(started) }

func millis(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }
