package link_test

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"valkey/server/repl/link"
	"valkey/testenv"
)

// socketPair returns the two ends of a TCP connection. The first is wrapped as a link wraps it.
func socketPair(t *testing.T) (own, primary net.Conn, hungUp func() bool) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	tcp, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tcp.Close() })
	if primary, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { primary.Close() })
	if own, hungUp, err = link.NewSocket(tcp); err != nil {
		t.Fatal(err)
	}
	if err := own.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := own.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	if hungUp() {
		t.Error("the connection has ended before anything has come")
	}
	return own, primary, hungUp
}

// TestHungUp: the end of a connection is seen though its reader has not run since.
func TestHungUp(t *testing.T) {
	_, primary, hungUp := socketPair(t)
	primary.Close()
	testenv.Eventually(t, time.Minute, "the end is seen", hungUp)
}

// TestHungUpLast: hungUp stays false until the reader has processed all that arrived.
func TestHungUpLast(t *testing.T) {
	own, primary, hungUp := socketPair(t)
	if _, err := primary.Write([]byte("ab")); err != nil {
		t.Fatal(err)
	}
	primary.Close()
	if err := own.SetReadDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if hungUp() {
			t.Error("the connection has ended with something left")
		}
		if _, err := own.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
	if hungUp() {
		t.Error("the connection has ended while its reader is busy")
	}
	if _, err := own.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if !hungUp() {
		t.Error("the reader has seen the end")
	}
}
