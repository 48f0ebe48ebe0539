//go:build dist

package installed

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// writer is a client that adds one number after another to a set, and remembers those that were acknowledged.
type writer struct {
	t            *testing.T
	client       atomic.Pointer[redis.Client]
	acknowledged sync.Map
	count        atomic.Int64
	// longestPause is the longest time between two acknowledgements, in nanoseconds.
	longestPause atomic.Int64
}

const writtenKey = "written"

// startWriter writes until the test ends.
func startWriter(t *testing.T, client *redis.Client) *writer {
	t.Helper()
	w := &writer{t: t}
	w.use(client)
	var running sync.WaitGroup
	running.Go(func() { w.write(t.Context()) })
	t.Cleanup(running.Wait)
	return w
}

// use continues with another client, as after a change of password or address.
func (w *writer) use(client *redis.Client) {
	w.t.Cleanup(func() { _ = client.Close() }) // The client may have been closed already, by a later call.
	if old := w.client.Swap(client); old != nil {
		_ = old.Close() // Its writes in flight count as not acknowledged.
	}
}

func (w *writer) write(ctx context.Context) {
	pace := time.NewTicker(20 * time.Millisecond)
	defer pace.Stop()
	last := time.Now()
	for n := 0; ctx.Err() == nil; n++ {
		<-pace.C
		if w.client.Load().SAdd(ctx, writtenKey, n).Err() == nil {
			w.acknowledged.Store(strconv.Itoa(n), true)
			w.longestPause.Store(max(w.longestPause.Load(), int64(time.Since(last))))
			last = time.Now()
			w.count.Add(1)
		}
	}
}

// check waits for more writes to succeed, and then checks that all acknowledged writes are present.
func (w *writer) check(after string) {
	w.t.Helper()
	before := w.count.Load()
	testenv.Eventually(w.t, 2*time.Minute, "writes succeed after "+after, func() bool {
		return w.count.Load() > before+20
	})
	var want []string
	for n := range w.acknowledged.Range {
		want = append(want, n.(string))
	}
	var stored map[string]struct{}
	testenv.Eventually(w.t, time.Minute, "the set is read after "+after, func() bool {
		var err error
		stored, err = w.client.Load().SMembersMap(w.t.Context(), writtenKey).Result()
		return err == nil
	})
	lost := 0
	for _, n := range want {
		if _, ok := stored[n]; !ok {
			lost++
		}
	}
	if lost > 0 {
		w.t.Fatalf("after %s, %d of %d acknowledged writes are lost", after, lost, len(want))
	}
	w.t.Logf("after %s, all %d acknowledged writes are there", after, len(want))
}

// askOnce sends a command on a connection of its own, and returns the reply or the error as text.
func askOnce(t *testing.T, options *redis.Options, command ...any) string {
	t.Helper()
	options.Protocol = 2
	c := redis.NewClient(options)
	defer c.Close()
	reply, err := c.Do(t.Context(), command...).Result()
	if err != nil {
		return "error: " + err.Error()
	}
	return fmt.Sprint(reply)
}
