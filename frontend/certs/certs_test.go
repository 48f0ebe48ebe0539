package certs_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/youmark/pkcs8"

	"valkey/frontend/certs"
	"valkey/internal/vfs"
)

// files is an in-memory folder with a test CA and the certificates that it has signed.
type files struct {
	*vfs.Mem
	t   *testing.T
	ca  *x509.Certificate
	key *ecdsa.PrivateKey
}

func newFiles(t *testing.T) *files {
	f := &files{Mem: vfs.NewMem(), t: t, key: newKey(t)}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(0xca), Subject: pkix.Name{CommonName: "authority"}, NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &f.key.PublicKey, f.key)
	if err == nil {
		f.ca, err = x509.ParseCertificate(der)
	}
	if err != nil {
		t.Fatal(err)
	}
	f.write("ca.crt", "CERTIFICATE", der)
	return f
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func (f *files) write(name, kind string, der []byte) {
	f.t.Helper()
	f.put(name, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
}

func (f *files) put(name, text string) {
	f.t.Helper()
	if err := vfs.Replace(f.Mem, name, []byte(text), 0o600, false); err != nil {
		f.t.Fatal(err)
	}
}

func (f *files) read(name string) string {
	f.t.Helper()
	data, err := vfs.ReadFile(f.Mem, name, 1<<20)
	if err != nil {
		f.t.Fatal(err)
	}
	return string(data)
}

// pair writes name.crt and name.key, the key with a passphrase if one is given.
func (f *files) pair(name string, serial int64, pass string) {
	f.t.Helper()
	f.pairWith(newKey(f.t), name, serial, pass)
}

func (f *files) pairWith(key crypto.Signer, name string, serial int64, pass string) {
	f.t.Helper()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, f.ca, key.Public(), f.key)
	if err != nil {
		f.t.Fatal(err)
	}
	f.write(name+".crt", "CERTIFICATE", der)
	kind := "PRIVATE KEY"
	var password []byte
	if pass != "" {
		kind, password = "ENCRYPTED PRIVATE KEY", []byte(pass)
	}
	if der, err = pkcs8.MarshalPrivateKey(key, password, nil); err != nil {
		f.t.Fatal(err)
	}
	f.write(name+".key", kind, der)
}

func settings() certs.Settings {
	return certs.Settings{
		Cert: "server.crt", Key: "server.key", CAFile: "ca.crt", Auth: tls.RequireAndVerifyClientCert, Resume: true,
	}
}

// talk runs a handshake between two configurations, and sends a byte to prove that both sides have accepted it.
func talk(t *testing.T, server, client *tls.Config) error {
	t.Helper()
	l, err := tls.Listen("tcp", "127.0.0.1:0", server)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	done := make(chan error, 1)
	go func() { // ends with the handshake, or with the listener
		conn, err := l.Accept()
		if err == nil {
			_, err = conn.Write([]byte("x"))
			conn.Close()
		}
		done <- err
	}()
	conn, err := tls.Dial("tcp", l.Addr().String(), client)
	if err == nil {
		// A plain Read could return EOF together with the byte.
		_, err = io.ReadFull(conn, make([]byte, 1))
		conn.Close()
	}
	return errors.Join(err, <-done)
}

func TestLoad(t *testing.T) {
	f := newFiles(t)
	f.pair("server", 0xabc, "")
	f.pair("client", 0xdef, "secret")
	s := settings()
	l, err := certs.Load(f, s)
	if err != nil {
		t.Fatal(err)
	}
	if l.ServerCert.Serial != "ABC" || l.CA.Serial != "CA" || l.ClientCert.Serial != "" || l.CA.NotAfter.IsZero() {
		t.Errorf("%+v", l)
	}
	if err := talk(t, l.Server, l.Client); err != nil {
		t.Error(err)
	}
	s.ClientCert = "client.crt"
	s.ClientKey = "client.key"
	s.ClientKeyPass = "secret"
	s.CAFile, s.CADir = "", "authorities"
	if err := f.MkdirAll("authorities", 0o700); err != nil {
		t.Fatal(err)
	}
	f.write("authorities/one.pem", "CERTIFICATE", f.ca.Raw)
	if l, err = certs.Load(f, s); err != nil || l.ClientCert.Serial != "DEF" {
		t.Fatalf("%+v, %v", l, err)
	}
	if err := talk(t, l.Server, l.Client); err != nil {
		t.Error(err)
	}
	other := newFiles(t)
	other.pair("server", 1, "")
	stranger, err := certs.Load(other, settings())
	if err != nil {
		t.Fatal(err)
	}
	if talk(t, l.Server, stranger.Client) == nil || talk(t, stranger.Server, l.Client) == nil {
		t.Error("a stranger's authority is trusted")
	}
}

func TestSecondCertificate(t *testing.T) {
	f := newFiles(t)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	f.pair("server", 1, "")
	f.pairWith(key, "second", 2, "secret")
	s := settings()
	s.AltCert = "second.crt"
	s.AltKey = "second.key"
	s.AltKeyPass = "secret"
	l, err := certs.Load(f, s)
	if err != nil || l.AltCert.Serial != "2" {
		t.Fatalf("%+v, %v", l, err)
	}
	const withRSA, withECDSA = tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
	for want, suites := range map[string][]uint16{"server": {withRSA, withECDSA}, "second": {withRSA}} {
		client, got := l.Client.Clone(), ""
		client.MaxVersion = tls.VersionTLS12
		client.CipherSuites = suites
		client.ServerName = "unlisted.example"
		client.VerifyConnection = func(c tls.ConnectionState) error {
			got = c.PeerCertificates[0].Subject.CommonName
			return nil
		}
		if err := talk(t, l.Server, client); err != nil || got != want {
			t.Errorf("a client with %x gets %q, want %q: %v", suites, got, want, err)
		}
	}
}

func TestLoadRefuses(t *testing.T) {
	f := newFiles(t)
	f.pair("server", 1, "")
	f.pair("locked", 2, "secret")
	for what, change := range map[string]func(*certs.Settings){
		"no certificate": func(s *certs.Settings) { s.Cert = "" },
		"a missing file": func(s *certs.Settings) { s.Key = "nosuch.key" },
		"another's key":  func(s *certs.Settings) { s.Key, s.KeyPass = "locked.key", "secret" },
		"a wrong passphrase": func(s *certs.Settings) {
			s.Cert = "locked.crt"
			s.Key = "locked.key"
			s.KeyPass = "x"
		},
		"no passphrase":       func(s *certs.Settings) { s.Cert, s.Key = "locked.crt", "locked.key" },
		"half a second pair":  func(s *certs.Settings) { s.AltCert = "locked.crt" },
		"one algorithm twice": func(s *certs.Settings) { s.AltCert, s.AltKey = s.Cert, s.Key },
		"no authority":        func(s *certs.Settings) { s.CAFile = "" },
		"no authority to dial": func(s *certs.Settings) {
			s.CAFile = ""
			s.Auth = tls.NoClientCert
			s.Dials = true
		},
		"an authority of junk": func(s *certs.Settings) { s.CAFile = "server.key" },
		"an unknown version":   func(s *certs.Settings) { s.Protocols = "SSLv3" },
		"no suite":             func(s *certs.Settings) { s.Ciphersuites = "TLS_AES_128_CCM_SHA256" },
		"no cipher":            func(s *certs.Settings) { s.Ciphers = "NULL" },
	} {
		s := settings()
		change(&s)
		if _, err := certs.Load(f, s); err == nil {
			t.Errorf("%s is accepted", what)
		} else if strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestPEMFilesAsPeopleAssembleThem(t *testing.T) {
	f := newFiles(t)
	f.pair("server", 1, "secret")
	cert := f.read("server.crt")
	key := f.read("server.key")
	ca := f.read("ca.crt")
	block := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	const clientAuth, serverAuth = "\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x02", "\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x01"
	trusted := func(settings string) string { return block("TRUSTED CERTIFICATE", []byte(string(f.ca.Raw)+settings)) }
	for name, tc := range map[string]struct {
		pair, ca string
		trusted  bool
	}{
		"the key after the certificate": {cert + key, ca, true},
		"parameters and the key first":  {block("EC PARAMETERS", []byte{6}) + key + cert, key + ca, true},
		"a revocation list":             {cert + key, block("X509 CRL", []byte{1}) + ca, true},
		"byte order marks":              {"\ufeff" + cert + "\ufeff" + key, "\ufeff" + ca, true},
		"indented, with CRLF":           {strings.ReplaceAll(cert+key, "\n", "\r\n  "), ca, true},
		"trusted for both":              {cert + key, trusted("\x30\x16\x30\x14" + clientAuth + serverAuth), true},
		"trusted for servers only":      {cert + key, trusted("\x30\x0c\x30\x0a" + serverAuth), false},
		"rejected for servers":          {cert + key, trusted("\x30\x0c\xa0\x0a" + serverAuth), false},
	} {
		f.put("pair.pem", tc.pair)
		f.put("ca.pem", tc.ca)
		s := settings()
		s.Cert = "pair.pem"
		s.Key = "pair.pem"
		s.KeyPass = "secret"
		s.CAFile = "ca.pem"
		l, err := certs.Load(f, s)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if err := talk(t, l.Server, l.Client); (err == nil) != tc.trusted {
			t.Errorf("%s: the handshake gives %v", name, err)
		}
	}
}

func TestExcludedVersionsAndSuitesAreNeverNegotiated(t *testing.T) {
	f := newFiles(t)
	f.pair("server", 1, "")
	load := func(protocols, suites string) *certs.Loaded {
		s := settings()
		s.Protocols, s.Ciphersuites = protocols, suites
		l, err := certs.Load(f, s)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	const aes128, aes256, chacha = "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"
	for name, tc := range map[string]struct {
		server, client *certs.Loaded
		connects       bool
	}{
		"AES-128 alone":          {load("", aes128), load("", aes128), true},
		"AES-256 alone":          {load("", aes256+":TLS_AES_128_CCM_SHA256"), load("", aes256), true},
		"ChaCha20 alone":         {load("", chacha), load("", chacha), true},
		"no common suite":        {load("", chacha), load("", aes256), false},
		"a gap at the server":    {load("TLSv1.1 TLSv1.3", ""), load("TLSv1.2", ""), false},
		"a gap at the client":    {load("TLSv1.2", ""), load("TLSv1.1 TLSv1.3", ""), false},
		"a version beside a gap": {load("TLSv1.1 tlsv1.3", ""), load("", ""), true},
	} {
		if err := talk(t, tc.server.Server, tc.client.Client); (err == nil) != tc.connects {
			t.Errorf("%s: the handshake gives %v", name, err)
		}
	}
}

func TestFingerprint(t *testing.T) {
	f := newFiles(t)
	f.pair("server", 1, "")
	before := certs.Fingerprint(f, settings())
	if certs.Fingerprint(f, settings()) != before {
		t.Error("it changes by itself")
	}
	if err := f.Remove("server.key"); err != nil {
		t.Fatal(err)
	}
	if certs.Fingerprint(f, settings()) == before {
		t.Error("a missing key is not seen")
	}
}

func TestRenewingFollowsItsFiles(t *testing.T) {
	f := newFiles(t)
	f.pair("server", 1, "")
	r, err := certs.NewRenewing(f, settings())
	if err != nil {
		t.Fatal(err)
	}
	first, _ := r.Current()
	f.put("server.key", "half written")
	if got, err := r.Current(); err == nil || got != first {
		t.Errorf("with a broken key: %v, and the old configuration is kept: %t", err, got == first)
	}
	renewed := newFiles(t)
	renewed.pair("server", 2, "")
	for _, name := range []string{"ca.crt", "server.crt", "server.key"} {
		f.put(name, renewed.read(name)+"\n")
	}
	server, err := certs.Load(renewed, settings())
	if err != nil {
		t.Fatal(err)
	}
	client, err := r.Current()
	if err = errors.Join(err, talk(t, server.Server, client)); err != nil {
		t.Errorf("after the renewal: %v", err)
	}
	if again, _ := r.Current(); again != client {
		t.Error("unchanged files are read again")
	}
}
