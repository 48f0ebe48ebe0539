//go:build e2e

package ha_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/valkey-io/valkey-go"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// TestCachedReads reads through valkey-go's client-side cache, which CLIENT TRACKING invalidates, while the primary
// fails. Once a read has returned a value written to the new primary, no read may return an older value. (The failover
// client of go-redis has no cache.)
func TestCachedReads(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{User: user, Password: password})
	o, err := valkey.ParseURL(url(f) + "&master_set=" + ha.Name)
	if err != nil {
		t.Fatal(err)
	}
	o.Sentinel.Username, o.Sentinel.Password = user, password
	primary := f.Settle(t)
	c, err := valkey.NewClient(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	last, hits := 0, 0
	read := func() int {
		r := c.DoCache(t.Context(), c.B().Get().Key("counter").Cache(), time.Hour)
		if r.IsCacheHit() {
			hits++
		}
		text, err := r.ToString()
		if err != nil {
			return last // the client has no connection at the moment
		}
		n, err := strconv.Atoi(text)
		if err != nil {
			t.Fatal(err)
		}
		if n < last {
			testenv.Lost(t, "read %d after %d", n, last)
			t.FailNow()
		}
		last = n
		return n
	}
	write := func(at *ha.Node, n int) {
		t.Helper()
		testenv.Eventually(t, time.Minute, at.Name+" takes a write", func() bool {
			v, err := ha.Ask(at, testenv.Patience, "SET", "counter", n)
			return err == nil && fmt.Sprint(v) == "OK"
		})
		testenv.Eventually(t, time.Minute, "the reader sees "+strconv.Itoa(n), func() bool { return read() == n })
	}
	write(primary, 1)
	for i, round := range rounds {
		t.Run(strings.Fields(round)[0], func(t *testing.T) {
			old := f.Settle(t)
			_, victims := fail(t, f, old, round)
			var now *ha.Node
			testenv.Eventually(t, time.Minute, "another primary", func() bool {
				read()
				for _, s := range f.Sentinels {
					if p, err := f.Primary(s, testenv.Patience); err == nil && p != old {
						now = p
					}
				}
				return now != nil
			})
			for n := range 20 {
				write(now, 100*(i+1)+n)
			}
			if err := f.Start(victims...); err != nil {
				t.Fatal(err)
			}
		})
	}
	if hits == 0 {
		t.Error("no read was served by the cache")
	}
}
