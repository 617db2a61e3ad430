package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// text resembles JSON and compresses to about a third. It is larger than a batch.
var text = func() (text []byte) {
	words := strings.Fields("order customer status created amount currency region device session product")
	random := rand.New(rand.NewPCG(1, 1))
	word := func() string { return words[random.IntN(len(words))] }
	for len(text) < 4<<20 {
		text = fmt.Appendf(text, `"%s_%s":%d,`, word(), word(), random.IntN(100_000))
	}
	return text
}()

// newRecord has a random key, and a value that begins with the scheduled send time.
func newRecord(size int, scheduled time.Duration) *kgo.Record {
	value := bytes.Clone(text[rand.IntN(len(text)-size):][:size])
	binary.BigEndian.PutUint64(value, uint64(scheduled))
	return kgo.KeySliceRecord(strconv.AppendInt(nil, rand.Int64N(1_000_000), 10), value)
}

func scheduledTime(record *kgo.Record) time.Duration {
	return time.Duration(binary.BigEndian.Uint64(record.Value))
}

// tally counts records. With the checksum, a duplicate cannot hide a loss.
type tally struct{ count, checksum atomic.Int64 }

func (t *tally) add(record *kgo.Record) {
	t.checksum.Add(int64(scheduledTime(record)))
	t.count.Add(1)
}
