//go:build dist

package installed

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// writer follows a fleet through changes of its password and address.
type writer struct {
	*traffic.Writer
	t      *testing.T
	client atomic.Pointer[redis.Client]
}

// startWriter writes until the test ends.
func startWriter(t *testing.T, client *redis.Client) *writer {
	t.Helper()
	w := &writer{t: t}
	w.use(client)
	w.Writer = traffic.StartWriter("written", 20*time.Millisecond, func(key, value string) error {
		return w.client.Load().Append(t.Context(), key, value).Err()
	})
	t.Cleanup(w.Stop)
	return w
}

// use continues with another client, as after a change of password or address.
func (w *writer) use(client *redis.Client) {
	w.t.Cleanup(func() { _ = client.Close() }) // The client may have been closed already, by a later call.
	if old := w.client.Swap(client); old != nil {
		_ = old.Close() // Its writes in flight count as not acknowledged.
	}
}

// check waits for more writes to succeed, and then checks that all acknowledged writes are present.
func (w *writer) check(after string) {
	w.t.Helper()
	before := len(w.Acked())
	testenv.Eventually(w.t, 2*time.Minute, "writes succeed after "+after, func() bool {
		return len(w.Acked()) > before+20
	})
	testenv.Eventually(w.t, time.Minute, "the writes are read after "+after, func() bool {
		lost, err := w.Lost(func(key string) (string, error) { return w.client.Load().Get(w.t.Context(), key).Result() })
		if lost > 0 {
			testenv.Lost(w.t, "after %s, %d of %d acknowledged writes are missing", after, lost, len(w.Acked()))
			w.t.FailNow()
		}
		return err == nil
	})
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
