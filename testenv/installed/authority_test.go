//go:build dist

package installed

import (
	"bytes"
	"crypto/tls"
	"os"
	"testing"
	"time"

	"valkey/testenv"
)

// authority issues the one certificate that all nodes of a test share.
type authority struct {
	*testenv.Authority
	t *testing.T
}

func newAuthority(t *testing.T) authority {
	t.Helper()
	ca, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return authority{ca, t}
}

// issue replaces the files of the certificate "node", and returns it.
func (a authority) issue(id testenv.Identity) tls.Certificate {
	a.t.Helper()
	cert, err := a.Issue("node", id)
	if err != nil {
		a.t.Fatal(err)
	}
	return cert
}

func (a authority) read(file string) string {
	a.t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		a.t.Fatal(err)
	}
	return string(text)
}

// trust returns a client's TLS configuration that trusts the authority.
func (a authority) trust() *tls.Config {
	return &tls.Config{RootCAs: a.Pool, ServerName: "localhost"}
}

// awaitShown waits until new connections to all addresses are presented with cert.
func (a authority) awaitShown(cert tls.Certificate, addresses ...string) {
	a.t.Helper()
	for _, address := range addresses {
		await(a.t, time.Minute, address+" shows the new certificate", func() bool {
			conn, err := tls.Dial("tcp", address, a.trust())
			if err != nil {
				return false
			}
			defer conn.Close()
			return bytes.Equal(conn.ConnectionState().PeerCertificates[0].Raw, cert.Certificate[0])
		})
	}
}
