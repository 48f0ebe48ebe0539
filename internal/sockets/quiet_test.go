package sockets_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"valkey/internal/sockets"
)

// pair returns a connection wrapped by sockets.Quiet, and its peer.
func pair(t *testing.T) (net.Conn, *net.TCPConn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	near, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	far, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close(); far.Close() })
	return sockets.Quiet(near), far.(*net.TCPConn)
}

func TestQuietCarriesMoreThanTheBuffersHold(t *testing.T) {
	near, far := pair(t)
	sent := make([]byte, 16<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	go func() {
		_, _ = io.CopyN(far, far, int64(len(sent))) // A failure shows in the echoed bytes.
		far.Close()
	}()
	go func() { _, _ = near.Write(sent) }()
	if got, err := io.ReadAll(near); err != nil || !bytes.Equal(got, sent) {
		t.Fatalf("%d of %d bytes came back: %v", len(got), len(sent), err)
	}
}

func TestQuietFailsAsPackageNetDoes(t *testing.T) {
	near, far := pair(t)
	want := func(err, cause error) {
		t.Helper()
		if e, ok := errors.AsType[*net.OpError](err); !ok || e.Op != "read" && e.Op != "write" || !errors.Is(err, cause) {
			t.Errorf("got %v, want %v", err, cause)
		}
	}
	b := make([]byte, 64<<20)
	_ = near.SetDeadline(time.Now().Add(20 * time.Millisecond))
	_, err := near.Write(b)
	want(err, os.ErrDeadlineExceeded)
	_, err = near.Read(b)
	want(err, os.ErrDeadlineExceeded)

	_ = near.SetDeadline(time.Time{})
	_ = far.SetLinger(0)
	far.Close()
	_, err = near.Read(b)
	want(err, syscall.ECONNRESET)
	near.Close()
	_, err = near.Write(b)
	want(err, net.ErrClosed)
}

func TestTickerTicksUntilItIsStopped(t *testing.T) {
	ticker, err := sockets.NewTicker(time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	for range 5 {
		if !ticker.Wait() {
			t.Fatal("it has ended")
		}
	}
	if took := time.Since(began); took < 3*time.Millisecond {
		t.Errorf("five ticks in %v", took)
	}
	go ticker.Stop()
	for ticker.Wait() {
	}
}
