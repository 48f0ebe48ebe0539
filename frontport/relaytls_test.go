package frontport

import (
	"crypto/tls"
	"io"
	"net"
	"slices"
	"testing"

	"valkey/testenv"
)

// tapped remembers the last write to a connection.
type tapped struct {
	net.Conn
	last []byte
}

func (c *tapped) Write(b []byte) (int, error) {
	c.last = slices.Clone(b)
	return c.Conn.Write(b)
}

func TestOnlyTheEndOfTLSIsAnAlert(t *testing.T) {
	ca, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := ca.Issue("server", testenv.Identity{})
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		near, far := net.Pipe()
		server := tls.Server(far, &tls.Config{Certificates: []tls.Certificate{certificate}, SessionTicketsDisabled: true})
		go func() { _, _ = io.Copy(io.Discard, server) }()
		wire := &tapped{Conn: near}
		client := tls.Client(wire, &tls.Config{InsecureSkipVerify: true, MaxVersion: version})
		for _, request := range []string{"PING\r\n", "*1\r\n$4\r\nPING\r\n"} {
			if _, err := io.WriteString(client, request); err != nil || isTLSAlert(wire.last) {
				t.Errorf("%s: %q is taken for an alert, or fails: %v", tls.VersionName(version), request, err)
			}
		}
		if err := client.Close(); err != nil || !isTLSAlert(wire.last) {
			t.Errorf("%s: the end is not taken for an alert, or fails: %v", tls.VersionName(version), err)
		}
	}
}
