package traffic

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"valkey/testenv"
)

const (
	// TestPace is the rest between the writes of a test, which shares the CPU with other tests.
	TestPace = 5 * time.Millisecond
	// FlatOut is the pace of a measurement.
	FlatOut time.Duration = 0

	// flatOutWrites is the room reserved for one round of a measurement, so that no copy looks like a pause.
	flatOutWrites = 1 << 20
	retryPause    = time.Millisecond
)

// Write is a number that a server acknowledged.
type Write struct {
	N         int
	Began, At time.Time
}

// Writer appends rising numbers to a key, so that any copy of the data can be searched for them later.
type Writer struct {
	Key string
	// Failures counts the errors, and ReadOnly those with that code. Read them only after Stop.
	Failures, ReadOnly int

	pace    time.Duration
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	acked []Write
}

// StartWriter calls write until Stop. That appends a value to the key, with a client of any kind.
func StartWriter(key string, pace time.Duration, write func(key, value string) error) *Writer {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Writer{Key: key, pace: pace, cancel: cancel}
	if pace == FlatOut {
		w.acked = make([]Write, 0, flatOutWrites)
	}
	w.running.Go(func() {
		for n := 1; ctx.Err() == nil; n++ {
			if pace != FlatOut {
				<-time.After(pace)
			}
			began := time.Now()
			err := write(key, strconv.Itoa(n)+",")
			w.record(Write{n, began, time.Now()}, err)
		}
	})
	return w
}

func (w *Writer) record(write Write, err error) {
	if err != nil {
		w.Failures++
		if strings.HasPrefix(err.Error(), "READONLY") {
			w.ReadOnly++
		}
		<-time.After(retryPause)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acked = append(w.acked, write)
}

// Stop ends the writer.
func (w *Writer) Stop() {
	w.cancel()
	w.running.Wait()
}

// Acked returns the writes that have been acknowledged so far. The caller must not change them.
func (w *Writer) Acked() []Write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acked
}

// Last returns the latest acknowledged write, or the zero value.
func (w *Writer) Last() Write {
	if acked := w.Acked(); len(acked) > 0 {
		return acked[len(acked)-1]
	}
	return Write{}
}

// Await waits until a write that begins from now on is acknowledged.
func (w *Writer) Await(ctx context.Context) error {
	from := time.Now()
	taken := testenv.Until(func() bool { return w.Last().Began.After(from) })
	if err := testenv.PollEvery(ctx, 2*testenv.Patience, retryPause+w.pace, taken); err != nil {
		return fmt.Errorf("no write is acknowledged: %w", err)
	}
	return nil
}

// Gap returns the longest time between two consecutive acknowledged writes, of which the second is later than after.
func (w *Writer) Gap(after time.Time) (longest time.Duration) {
	acked := w.Acked()
	for i := 1; i < len(acked); i++ {
		if acked[i].At.After(after) {
			longest = max(longest, acked[i].At.Sub(acked[i-1].At))
		}
	}
	return longest
}

// Lost counts the writes that were acknowledged before the call, and are not in the value that get returns.
func (w *Writer) Lost(get func(key string) (string, error)) (lost int, err error) {
	acked := w.Acked()
	value, err := get(w.Key)
	if err != nil {
		return 0, err
	}
	held := map[string]bool{}
	for n := range strings.SplitSeq(value, ",") {
		held[n] = true
	}
	for _, write := range acked {
		if !held[strconv.Itoa(write.N)] {
			lost++
		}
	}
	return lost, nil
}
