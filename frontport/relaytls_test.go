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

func serverCertificates(t *testing.T) []tls.Certificate {
	t.Helper()
	ca, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := ca.Issue("server", testenv.Identity{})
	if err != nil {
		t.Fatal(err)
	}
	return []tls.Certificate{certificate}
}

func TestOnlyTheEndOfTLSIsAnAlert(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		near, far := net.Pipe()
		server := tls.Server(far, &tls.Config{Certificates: serverCertificates(t), SessionTicketsDisabled: true})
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

func TestPaddedAlertsAreAlerts(t *testing.T) {
	// record is as long as Java's, which has a byte for the type, 16 of padding and 16 for authentication.
	record := func(contentBytes byte) []byte {
		return append([]byte{0x17, 3, 3, 0, contentBytes + 33}, make([]byte, contentBytes+33)...)
	}
	alert, ping := record(2), record(14)
	for name, c := range map[string]struct {
		read []byte
		want bool
	}{
		"one alert":              {alert, true},
		"two alerts":             {slices.Concat(alert, alert), true},
		"a request":              {ping, false},
		"a request and an alert": {slices.Concat(ping, alert), false},
		"an alert and a request": {slices.Concat(alert, ping), false},
		"part of a record":       {alert[:20], false},
	} {
		if isTLSAlert(c.read) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
