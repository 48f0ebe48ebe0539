package link_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"valkey/sentinel/link"
)

// TestDialInsists dials over a network path that is cut for a while. The fake dial acts like a kernel, which resends a
// lost SYN after a second.
func TestDialInsists(t *testing.T) {
	refused := errors.New("refused")
	for _, c := range []struct {
		cut, trip, patience time.Duration
		answer              error
		want                time.Duration
	}{
		{0, time.Millisecond, time.Minute, nil, time.Millisecond},
		{0, time.Millisecond, time.Minute, refused, time.Millisecond},
		// The retries time out sooner than this round trip, so only the first attempt can succeed.
		{0, 300 * time.Millisecond, time.Minute, nil, 300 * time.Millisecond},
		{10*time.Second + 1, time.Millisecond, time.Minute, nil, 10*time.Second + 51*time.Millisecond},
		{10*time.Second + 1, time.Millisecond, time.Minute, refused, 10*time.Second + 51*time.Millisecond},
		{time.Hour, time.Millisecond, time.Second, context.DeadlineExceeded, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, open := time.Now(), 0
			ctx, cancel := context.WithTimeout(t.Context(), c.patience)
			defer cancel()
			conn, err := link.Insist(ctx, func(ctx context.Context) (net.Conn, error) {
				for pause := time.Second; time.Since(began) < c.cut; pause *= 2 {
					if !wait(ctx, pause) {
						return nil, ctx.Err()
					}
				}
				if !wait(ctx, c.trip) {
					return nil, ctx.Err()
				}
				if c.answer != nil {
					return nil, c.answer
				}
				open++
				return counted{&open}, nil
			})
			if took := time.Since(began); took != c.want || !errors.Is(err, c.answer) {
				t.Errorf("%+v: %v after %v", c, err, took)
			}
			if conn != nil {
				_ = conn.Close()
			}
			if open != 0 {
				t.Errorf("%+v: %d connections are left open", c, open)
			}
		})
	}
}

func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// counted is a fake connection that decrements *open when it is closed.
type counted struct{ open *int }

func (c counted) Close() error { *c.open--; return nil }

func (counted) Read([]byte) (int, error)         { return 0, net.ErrClosed }
func (counted) Write([]byte) (int, error)        { return 0, net.ErrClosed }
func (counted) LocalAddr() net.Addr              { return nil }
func (counted) RemoteAddr() net.Addr             { return nil }
func (counted) SetDeadline(time.Time) error      { return nil }
func (counted) SetReadDeadline(time.Time) error  { return nil }
func (counted) SetWriteDeadline(time.Time) error { return nil }
