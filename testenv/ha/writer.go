package ha

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"valkey/testenv"
)

// WriteKey is the key that the writers of this package append to.
const WriteKey = "ha:acknowledged"

const (
	writeMax     = 500 * time.Millisecond
	addressMax   = 200 * time.Millisecond
	writerPause  = time.Millisecond
	acknowledged = 1 << 20 // acknowledged is the capacity preallocated for the writes of one round of a measurement.
	// testPace is the pause between the writes of a test, which shares the CPU with other tests.
	testPace = 5 * time.Millisecond
)

// Write is a number that a server acknowledged.
type Write struct {
	N  int
	At time.Time
}

// Writer appends numbers to a key: as fast as it can, or at the pace of a test.
type Writer struct {
	// Key is the key that the writer appends to.
	Key string
	// Acked lists the acknowledged writes. Read it only after Stop has returned.
	Acked []Write
	// ReadOnly counts the READONLY errors.
	ReadOnly int

	pace time.Duration
	// last is the time of the last acknowledgement, in Unix nanoseconds.
	last atomic.Int64
	quit chan struct{}
	done chan struct{}
}

// StartWriter deletes WriteKey and starts a Writer that asks the sentinels for the primary again after every error.
func (f *Fleet) StartWriter(primary *Node) (*Writer, error) {
	if _, err := Ask(primary, askMax, "DEL", WriteKey); err != nil {
		return nil, err
	}
	follow := follower{fleet: f}
	if f.test != nil {
		return WriteWith(WriteKey, follow.append), nil
	}
	return WriteFlatOut(follow.append), nil
}

// WriteWith starts a Writer at the pace of a test. write appends a value to the key, with a client of any kind.
func WriteWith(key string, write func(key, value string) error) *Writer {
	return (&Writer{Key: key, pace: testPace}).start(write)
}

// WriteFlatOut is like WriteWith for a measurement: it appends to WriteKey as fast as it can.
func WriteFlatOut(write func(key, value string) error) *Writer {
	return (&Writer{Key: WriteKey, Acked: make([]Write, 0, acknowledged)}).start(write)
}

func (w *Writer) start(write func(key, value string) error) *Writer {
	w.quit, w.done = make(chan struct{}), make(chan struct{})
	go w.run(write) // The goroutine runs until Stop.
	return w
}

// Last returns the time of the latest acknowledgement. Any goroutine may call it.
func (w *Writer) Last() time.Time { return time.Unix(0, w.last.Load()) }

// Await waits until a write that begins from now on is acknowledged.
func (w *Writer) Await(ctx context.Context) error {
	for range 2 { // The first write may have begun before the call.
		from := time.Now()
		taken := testenv.Until(func() bool { return w.Last().After(from) })
		if err := testenv.PollEvery(ctx, awaitMax, writerPause+w.pace, taken); err != nil {
			return fmt.Errorf("no write is acknowledged: %w", err)
		}
	}
	return nil
}

// Stop ends the writer.
func (w *Writer) Stop() {
	close(w.quit)
	<-w.done
}

func (w *Writer) run(write func(key, value string) error) {
	defer close(w.done)
	for n := 1; ; n++ {
		select {
		case <-w.quit:
			return
		default:
		}
		if w.pace > 0 {
			<-time.After(w.pace)
		}
		err := write(w.Key, fmt.Sprintf("%d,", n))
		if err == nil {
			now := time.Now()
			w.Acked = append(w.Acked, Write{n, now})
			w.last.Store(now.UnixNano())
			continue
		}
		if strings.HasPrefix(err.Error(), "READONLY") {
			w.ReadOnly++
		}
		<-time.After(writerPause)
	}
}

// follower is a connection to the primary, which it finds by asking the sentinels in turn.
type follower struct {
	fleet *Fleet
	// conn is nil while the primary is unknown.
	conn     *testenv.Client
	sentinel int
}

func (f *follower) append(key, value string) error {
	if f.conn == nil {
		primary, err := f.fleet.Primary(f.fleet.Sentinels[f.sentinel%sentinels], addressMax)
		if err == nil {
			f.conn, err = primary.dial(writeMax)
		}
		if err != nil {
			f.sentinel++
			return err
		}
	}
	_, err := f.conn.Ask(writeMax, "APPEND", key, value)
	if err != nil {
		f.conn.Close()
		f.conn = nil
	}
	return err
}

// Gap returns the longest time between two consecutive acknowledged writes, of which the second is later than after.
func (w *Writer) Gap(after time.Time) (longest time.Duration) {
	for i := 1; i < len(w.Acked); i++ {
		if w.Acked[i].At.After(after) {
			longest = max(longest, w.Acked[i].At.Sub(w.Acked[i-1].At))
		}
	}
	return longest
}

// Lost counts the acknowledged writes that a server does not hold.
func (w *Writer) Lost(primary *Node) (int, error) {
	v, err := Ask(primary, testenv.Patience, "GET", w.Key)
	if err != nil {
		return 0, err
	}
	held := map[string]bool{}
	for n := range strings.SplitSeq(fmt.Sprint(v), ",") {
		held[n] = true
	}
	lost := 0
	for _, a := range w.Acked {
		if !held[fmt.Sprint(a.N)] {
			lost++
		}
	}
	return lost, nil
}
