package main

import (
	"math"
	"sync/atomic"
	"time"
)

// Each bucket is 1 % wider than the previous one.
const bucketsPerE = 100

// histogram has the latencies of the work that was scheduled in a window, however late it ends.
type histogram struct {
	from, until atomic.Int64
	// Every time.Duration is less than e^44 ns.
	buckets [44 * bucketsPerE]atomic.Int64
}

func (h *histogram) openWindow() {
	h.from.Store(int64(now()))
	h.until.Store(math.MaxInt64)
}

// closeWindow returns the window's length.
func (h *histogram) closeWindow() time.Duration {
	h.until.Store(int64(now()))
	return time.Duration(h.until.Load() - h.from.Load())
}

func (h *histogram) add(scheduled, completed time.Duration) {
	if int64(scheduled) < h.until.Load() && int64(scheduled) >= h.from.Load() {
		nanos := float64(max(1, completed-scheduled))
		h.buckets[int(math.Round(bucketsPerE*math.Log(nanos)))].Add(1)
	}
}

// take empties the histogram, and returns pairs of milliseconds and count.
func (h *histogram) take() [][2]float64 {
	pairs := [][2]float64{}
	for i := range h.buckets {
		if count := h.buckets[i].Swap(0); count > 0 {
			nanos := math.Round(math.Exp(float64(i) / bucketsPerE))
			pairs = append(pairs, [2]float64{nanos / 1e6, float64(count)})
		}
	}
	return pairs
}
