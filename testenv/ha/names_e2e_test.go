//go:build e2e

package ha_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"valkey/frontend/shell"
	"valkey/internal/names"
	"valkey/testenv"
)

func TestServersAndSentinelsAreRecognizedWithoutANameServer(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	for _, address := range []string{primary.Addr, f.SentinelAddrs()[0]} {
		ip, port, _ := net.SplitHostPort(address)
		var hasAnswered atomic.Bool
		answerOnce := func(context.Context, string) ([]string, error) {
			if hasAnswered.Swap(true) {
				return nil, &net.DNSError{Err: "server misbehaving"}
			}
			return []string{ip}, nil
		}
		var warned bool
		book := &names.Book{LookupHost: answerOnce, Warn: func(string) { warned = true }}
		d := shell.ByName(book, "", nil)
		d.Learn("member.test:" + port)
		testenv.Eventually(t, time.Minute, "the last known address is dialled", func() bool {
			if conn, err := d.Dial(t.Context(), "member.test:"+port); err == nil {
				_ = conn.Close()
			}
			return warned
		})
	}
}
