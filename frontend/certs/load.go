package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"valkey/internal/vfs"
)

// Settings holds the values of the tls-* directives.
type Settings struct {
	// Cert and Key are the PEM files of the server's certificate and key. KeyPass is the key's passphrase.
	Cert, Key, KeyPass string
	// AltCert, AltKey and AltKeyPass give an optional second server certificate, with a different key algorithm.
	AltCert, AltKey, AltKeyPass string
	// ClientCert, ClientKey and ClientKeyPass give the certificate for outgoing connections. The default is Cert.
	ClientCert, ClientKey, ClientKeyPass string
	// CAFile and CADir hold the CAs that are trusted to sign peers' certificates.
	CAFile, CADir string
	Auth          tls.ClientAuthType
	// Protocols lists the allowed versions, such as "TLSv1.2 TLSv1.3". Empty selects the defaults.
	Protocols string
	// Ciphers is an OpenSSL cipher list for TLS 1.2. Empty selects the defaults.
	Ciphers string
	// Ciphersuites lists the allowed TLS 1.3 suites. Empty allows all.
	Ciphersuites string
	// Resume lets clients resume TLS sessions.
	Resume bool
	// Dials says that the process also opens TLS connections, and so needs CAs to verify their servers.
	Dials bool
}

// Certificate summarizes a loaded certificate for operators: its serial number and expiry.
type Certificate struct {
	// Serial is in hexadecimal, or empty if there is no such certificate.
	Serial   string
	NotAfter time.Time
}

// Loaded is the result of Load: the configurations for incoming and outgoing connections, and a summary of their
// certificates.
type Loaded struct {
	Server, Client                  *tls.Config
	ServerCert, AltCert, ClientCert Certificate
	// CA is the trusted CA certificate that expires first.
	CA Certificate
	// Skipped says why the second server certificate is ignored, or is empty.
	Skipped string

	// linkChains holds the server and client certificates with their issuers, and altChain the second server certificate
	// with its issuers. Expiry checks both.
	linkChains, altChain []*x509.Certificate
}

// Load reads the files named in s, and builds the TLS configurations.
func Load(fsys vfs.FS, s Settings) (*Loaded, error) {
	if s.Cert == "" || s.Key == "" {
		return nil, errors.New("TLS needs both tls-cert-file and tls-key-file")
	}
	authorities, err := loadAuthorities(fsys, s)
	if err != nil {
		return nil, err
	}
	if len(authorities) == 0 && (s.Dials || s.Auth != tls.NoClientCert) {
		return nil, errors.New("either tls-ca-cert-file or tls-ca-cert-dir is needed to verify peers, unless " +
			"tls-auth-clients, tls-replication and tls-cluster are all no")
	}
	p, err := newPolicy(s)
	if err != nil {
		return nil, err
	}
	own, err := loadPair(fsys, s.Cert, s.Key, s.KeyPass)
	if err != nil {
		return nil, err
	}
	l := &Loaded{ServerCert: describe(own.Leaf), linkChains: chainOf(own, authorities)}
	for _, a := range authorities {
		if l.CA.Serial == "" || a.NotAfter.Before(l.CA.NotAfter) {
			l.CA = describe(a.Certificate)
		}
	}
	l.Server = p.config()
	l.Server.Certificates, l.Server.DynamicRecordSizingDisabled = []tls.Certificate{own}, true
	l.Server.ClientCAs, l.Server.ClientAuth = poolFor(clientAuth, authorities), s.Auth
	l.Server.SessionTicketsDisabled = !s.Resume
	if err := l.addAlternative(fsys, s, authorities); err != nil {
		return nil, err
	}
	shown := own
	if s.ClientCert != "" {
		if shown, err = loadPair(fsys, s.ClientCert, s.ClientKey, s.ClientKeyPass); err != nil {
			return nil, err
		}
		l.ClientCert = describe(shown.Leaf)
		l.linkChains = append(l.linkChains, chainOf(shown, authorities)...)
	}
	l.Client = dialing(p, poolFor(serverAuth, authorities))
	l.Client.Certificates, l.Client.DynamicRecordSizingDisabled = []tls.Certificate{shown}, true
	return l, nil
}

// addAlternative adds the second server certificate, which is presented to clients that do not support the first.
func (l *Loaded) addAlternative(fsys vfs.FS, s Settings, authorities []certificate) error {
	switch {
	case s.AltCert == "" && s.AltKey == "":
		return nil
	case s.AltCert == "" || s.AltKey == "":
		return errors.New("a second certificate needs both tls-alt-cert-file and tls-alt-key-file")
	}
	chain, err := readCertificates(fsys, s.AltCert)
	if err != nil {
		return err
	}
	switch algorithm := chain[0].PublicKeyAlgorithm; algorithm {
	case x509.UnknownPublicKeyAlgorithm: // such as ML-DSA
		l.Skipped = "Go's TLS lacks the key algorithm of " + s.AltCert
		return nil
	case l.Server.Certificates[0].Leaf.PublicKeyAlgorithm:
		return fmt.Errorf("tls-cert-file and tls-alt-cert-file need different key algorithms, but both use %s", algorithm)
	default:
	}
	pair, err := loadPair(fsys, s.AltCert, s.AltKey, s.AltKeyPass)
	if err != nil {
		return err
	}
	l.AltCert = describe(pair.Leaf)
	l.altChain = chainOf(pair, authorities)
	// With two Certificates, crypto/tls would also choose by the client's SNI name, which Valkey's certificates need not
	// list.
	first := l.Server.Certificates[0]
	l.Server.Certificates = nil
	l.Server.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		anyName := *hello
		anyName.ServerName = ""
		if anyName.SupportsCertificate(&first) != nil && anyName.SupportsCertificate(&pair) == nil {
			return &pair, nil
		}
		return &first, nil
	}
	return nil
}

// poolFor returns the authorities that are trusted for a usage. The pool is never nil, which crypto/tls would take for
// the system's authorities.
func poolFor(usage asn1.ObjectIdentifier, authorities []certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, a := range authorities {
		if a.trustedFor(usage) {
			pool.AddCert(a.Certificate)
		}
	}
	return pool
}

// dialing returns the configuration for outgoing connections. It verifies the server's certificate chain but not the
// host name, because nodes are known by addresses that no certificate lists. With nil roots any server is trusted.
func dialing(p policy, roots *x509.CertPool) *tls.Config {
	cfg := p.config()
	cfg.InsecureSkipVerify = true // VerifyConnection checks the chain
	cfg.VerifyConnection = func(state tls.ConnectionState) error {
		if err := p.verify(state); err != nil || roots == nil {
			return err
		}
		o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, c := range state.PeerCertificates[1:] {
			o.Intermediates.AddCert(c)
		}
		_, err := state.PeerCertificates[0].Verify(o)
		return err
	}
	return cfg
}

func describe(c *x509.Certificate) Certificate {
	return Certificate{Serial: fmt.Sprintf("%X", c.SerialNumber), NotAfter: c.NotAfter}
}

// loadAuthorities reads tls-ca-cert-file and the files of tls-ca-cert-dir.
func loadAuthorities(fsys vfs.FS, s Settings) (all []certificate, err error) {
	files, err := authorityFiles(fsys, s)
	if err != nil {
		return nil, err
	}
	for _, name := range files {
		found, err := readCertificates(fsys, name)
		if err != nil && name == s.CAFile { // the folder may hold other files too
			return nil, err
		}
		all = append(all, found...)
	}
	if len(all) == 0 && len(files) > 0 {
		return nil, fmt.Errorf("tls-ca-cert-dir %s holds no readable certificate", s.CADir)
	}
	return all, nil
}

func authorityFiles(fsys vfs.FS, s Settings) (files []string, err error) {
	if s.CAFile != "" {
		files = append(files, s.CAFile)
	}
	if s.CADir == "" {
		return files, nil
	}
	names, err := fsys.ReadDir(s.CADir)
	if err != nil {
		return nil, err
	}
	for _, n := range names {
		name := path.Join(s.CADir, n)
		if info, err := fsys.Stat(name); err == nil && !info.IsDir() {
			files = append(files, name)
		}
	}
	return files, nil
}

// Fingerprint returns a string that changes when the TLS files do. It lists their names, sizes and modification times.
func Fingerprint(fsys vfs.FS, s Settings) string {
	files, _ := authorityFiles(fsys, s) // An unreadable folder shows as missing files.
	files = append(files, s.Cert, s.Key, s.AltCert, s.AltKey, s.ClientCert, s.ClientKey)
	slices.Sort(files)
	var b strings.Builder
	for _, name := range slices.Compact(files) {
		if info, err := fsys.Stat(name); name != "" && err == nil {
			fmt.Fprintf(&b, "%s %d %d\n", name, info.Size(), info.ModTime().UnixNano())
		}
	}
	return b.String()
}

// Client returns the configuration for a program that only opens connections. It trusts the CAs in CAFile or CADir, or
// the system's if neither is set; with insecure it trusts any server. As in Valkey's tools, the host name is not
// verified.
func Client(fsys vfs.FS, s Settings, insecure bool) (*tls.Config, error) {
	p, err := newPolicy(s)
	if err != nil {
		return nil, err
	}
	var roots *x509.CertPool
	if !insecure {
		authorities, err := loadAuthorities(fsys, s)
		roots = poolFor(serverAuth, authorities)
		if err == nil && len(authorities) == 0 {
			roots, err = x509.SystemCertPool()
		}
		if err != nil {
			return nil, err
		}
	}
	cfg := dialing(p, roots)
	if s.Cert != "" {
		pair, err := loadPair(fsys, s.Cert, s.Key, s.KeyPass)
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}
