package link_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"valkey/server/repl/link"
	"valkey/testenv"
)

func TestOneReadTakesAllTLSRecords(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	authority, err := testenv.NewAuthority(t.TempDir())
	must(err)
	pair, err := authority.Issue("primary", testenv.Identity{})
	must(err)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}})
	must(err)
	defer listener.Close()
	var own *tls.Conn
	w, progress, err := link.DialWire(t.Context(), &link.Options{
		Dial: func(context.Context) (net.Conn, error) { return net.Dial("tcp", listener.Addr().String()) },
		Secure: func(_ context.Context, c net.Conn) (net.Conn, error) {
			own = tls.Client(c, &tls.Config{RootCAs: authority.Pool, ServerName: "localhost"})
			return own, nil
		},
	})
	must(err)
	defer own.Close()
	primary, err := listener.Accept()
	must(err)
	shaken := make(chan error, 1)
	go func() { shaken <- primary.(*tls.Conn).Handshake() }()
	must(errors.Join(own.Handshake(), <-shaken))

	const records, recordBytes = 200, 23 // A TLS 1.3 record with one byte of data takes 23 bytes.
	buf := make([]byte, 2*records)
	for range 2 {
		_, before := progress()
		for range records {
			_, err := primary.Write([]byte("x"))
			must(err)
		}
		testenv.Eventually(t, time.Minute, "all records have come", func() bool {
			_, came := progress()
			return came >= before+records*recordBytes
		})
		if n, err := w.Read(buf); n != records || err != nil {
			t.Fatalf("one read gave %d of %d records: %v", n, records, err)
		}
		if done, came := progress(); done >= came {
			t.Error("the records count as executed as soon as they are read")
		}
	}
	must(primary.Close())
	if _, err := w.Read(buf); !errors.Is(err, io.EOF) {
		t.Errorf("the end gives %v", err)
	}
}
