package sockets_test

import (
	"context"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"valkey/internal/sockets"
)

func TestDialBrieflyOutlastsOneLostDial(t *testing.T) {
	for lost, want := range []error{nil, nil, os.ErrDeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			var dials atomic.Int64
			dial := sockets.Briefly(func(ctx context.Context, _ string) (net.Conn, error) {
				if dials.Add(1) <= int64(lost) {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				near, _ := net.Pipe()
				return near, nil
			})
			conn, err := dial(t.Context(), "127.0.0.1:6379")
			if !errors.Is(err, want) || (conn == nil) != (want != nil) {
				t.Errorf("with %d lost dials: %v", lost, err)
			}
		})
	}
}
