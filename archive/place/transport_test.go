package place

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	steps     = 4
	stepBytes = 64 << 10
)

// pauses are how long a service rests before each step of its work, and its client before it reads the answer.
type pauses struct{ receiving, answering, sending, client time.Duration }

// serve answers one request on conn, unless the client leaves.
func (p pauses) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	rest := func(pause time.Duration) {
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	for range steps {
		rest(p.receiving)
		_, _ = io.CopyN(io.Discard, request.Body, stepBytes)
	}
	rest(p.answering)
	fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", steps)
	for range steps {
		rest(p.sending)
		fmt.Fprint(conn, "x")
	}
}

func (p pauses) exchange(ctx context.Context) error {
	near, far := net.Pipe()
	go p.serve(ctx, far)
	dial := func(context.Context, string, string) (net.Conn, error) { return near, nil }
	request, err := http.NewRequest(http.MethodPut, "http://pipe", strings.NewReader(strings.Repeat("x", steps*stepBytes)))
	if err != nil {
		return err
	}
	response, err := watchdog{&http.Transport{DialContext: dial}}.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	<-time.After(p.client)
	_, err = io.ReadAll(response.Body)
	return err
}

func TestWatchdogEndsOnlySilence(t *testing.T) {
	const short, long = silenceMax - time.Second, silenceMax + time.Second
	for p, isEnded := range map[pauses]bool{
		{receiving: short, answering: short, sending: short}: false,
		{client: time.Hour, sending: time.Second}:            false,
		{receiving: long}: true,
		{answering: long}: true,
		{sending: long}:   true,
	} {
		synctest.Test(t, func(t *testing.T) {
			err := p.exchange(t.Context())
			if (err != nil) != isEnded || isEnded && !strings.Contains(err.Error(), "silent for 10s") {
				t.Errorf("%+v: %v", p, err)
			}
		})
	}
}
