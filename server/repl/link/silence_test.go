package link_test

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"valkey/server/repl/link"
)

const silenceMax = 5 * time.Second

// expectSilent fails the test unless run returns ErrSilent, shortly after the timeout.
func expectSilent(t *testing.T, where string, run func() error) {
	t.Helper()
	began := time.Now()
	err := run()
	if took := time.Since(began); !errors.Is(err, link.ErrSilent) || took < silenceMax || took > silenceMax+2*time.Second {
		t.Errorf("%q: %v after %v", where, err, took)
	}
}

func TestSilenceAfterEveryByte(t *testing.T) {
	for _, says := range []string{
		welcome + "\n+FULLRESYNC " + id + " 7\r\n\n$EOF:" + mark + "\r\ncopy" + mark + set,
		welcome + "+FULLRESYNC " + id + " 7\r\n$4\r\ncopy" + set,
		welcome + "+CONTINUE\r\n" + set,
	} {
		synctest.Test(t, func(t *testing.T) {
			for cut := 1; cut <= len(says); cut++ {
				replica, primary := net.Pipe()
				go func() { _, _ = io.Copy(io.Discard, primary) }() // both end with the link
				go func() { _, _ = io.WriteString(primary, says[:cut]) }()
				f := &follower{timeout: silenceMax}
				expectSilent(t, says[:cut], func() error {
					return f.run(t.Context(), func(context.Context) (net.Conn, error) { return replica, nil })
				})
			}
		})
	}
}

func TestSilenceAfterEveryByteOfTwoConnections(t *testing.T) {
	first, second := alone+continues+set, placed+"x"+mark
	var cuts [][2]string
	for cut := 1; cut <= len(first); cut++ {
		cuts = append(cuts, [2]string{first[:cut], second})
	}
	for cut := 1; cut < len(second); cut++ {
		cuts = append(cuts, [2]string{first, second[:cut]})
	}
	synctest.Test(t, func(t *testing.T) {
		for _, says := range cuts {
			f, p := dualFollower(), newPair(says[0], says[1])
			f.timeout = silenceMax
			expectSilent(t, says[0]+" | "+says[1], func() error { return f.run(t.Context(), p.dial) })
			p.sides.Wait()
		}
	})
}

func TestSilenceWhileConnecting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := func(ctx context.Context) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		var limits link.Limits
		limits.Timeout.Store(int64(silenceMax))
		for where, o := range map[string]link.Options{
			"dialling": {Dial: hang, Limits: &limits},
			"the TLS handshake": {
				Dial:   func(context.Context) (net.Conn, error) { return &script{}, nil },
				Secure: func(ctx context.Context, _ net.Conn) (net.Conn, error) { return hang(ctx) }, Limits: &limits,
			},
		} {
			expectSilent(t, where, func() error {
				_, err := link.Dial(t.Context(), o)
				return err
			})
		}
	})
}
