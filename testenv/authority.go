package testenv

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"time"
)

// Authority is a certificate authority for tests. It writes the certificates that it signs to files in Dir.
type Authority struct {
	Dir string
	// Pool holds only the CA certificate.
	Pool *x509.CertPool

	cert   *x509.Certificate
	key    crypto.Signer
	serial int64
	life   time.Duration
}

// CertificateLife is how long an Authority's certificates stay valid by default.
const CertificateLife = time.Hour

// rsaBits is the size of RSA keys: what most authorities sign today.
const rsaBits = 2048

// NewAuthority creates a certificate authority that keeps its files in dir, which must exist.
func NewAuthority(dir string) (*Authority, error) { return NewLastingAuthority(dir, CertificateLife) }

// NewLastingAuthority is like NewAuthority, but its certificates are valid for life before and after now. It is for
// processes whose clocks are stepped.
func NewLastingAuthority(dir string, life time.Duration) (*Authority, error) {
	a := &Authority{Dir: dir, life: life, Pool: x509.NewCertPool()}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("testenv: authority: %w", err)
	}
	a.key = key
	a.cert = &x509.Certificate{
		Subject: pkix.Name{CommonName: "authority"}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := a.sign(a.cert, key)
	if err != nil {
		return nil, err
	}
	if a.cert, err = x509.ParseCertificate(der); err != nil {
		return nil, fmt.Errorf("testenv: authority: %w", err)
	}
	a.Pool.AddCert(a.cert)
	return a, writePEM(a.CAFile(), &pem.Block{Type: "CERTIFICATE", Bytes: der})
}

// CAFile returns the path of the CA certificate.
func (a *Authority) CAFile() string { return filepath.Join(a.Dir, "ca.crt") }

// CertFile returns the path of the certificate that Issue writes for name.
func (a *Authority) CertFile(name string) string { return filepath.Join(a.Dir, name+".crt") }

// KeyFile returns the path of the private key that Issue writes for name.
func (a *Authority) KeyFile(name string) string { return filepath.Join(a.Dir, name+".key") }

// Identity describes a certificate for Issue. The zero value describes a server on localhost with an ECDSA key.
type Identity struct {
	Subject pkix.Name
	URIs    []string
	RSA     bool
	// Passphrase encrypts the key file, unless it is empty.
	Passphrase string
	// Names are host names in addition to localhost.
	Names []string
	// IPs are addresses in addition to 127.0.0.1.
	IPs []net.IP
	// NotAfter is the expiry time. If it is zero, the authority's default lifetime applies.
	NotAfter time.Time
}

// Issue writes a certificate and its key, and returns both.
func (a *Authority) Issue(name string, id Identity) (tls.Certificate, error) {
	var key crypto.Signer
	var err error
	if id.RSA {
		key, err = rsa.GenerateKey(rand.Reader, rsaBits)
	} else {
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("testenv: key of %s: %w", name, err)
	}
	template := &x509.Certificate{
		Subject: id.Subject, IPAddresses: append([]net.IP{net.IPv4(127, 0, 0, 1)}, id.IPs...),
		DNSNames: append([]string{"localhost"}, id.Names...), NotAfter: id.NotAfter,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, text := range id.URIs {
		u, err := url.Parse(text)
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("testenv: %w", err)
		}
		template.URIs = append(template.URIs, u)
	}
	der, err := a.sign(template, key)
	if err != nil {
		return tls.Certificate{}, err
	}
	if err := writeKey(a.KeyFile(name), key, id.Passphrase); err != nil {
		return tls.Certificate{}, err
	}
	pair := tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	return pair, writePEM(a.CertFile(name), &pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func (a *Authority) sign(template *x509.Certificate, key crypto.Signer) ([]byte, error) {
	a.serial++
	// Without NotBefore, the lifetime would seem huge, and the time left so small a share of it that servers would report
	// the certificate as due for renewal.
	template.NotBefore = time.Now().Add(-a.life)
	template.SerialNumber = big.NewInt(a.serial)
	template.NotAfter = cmp.Or(template.NotAfter, time.Now().Add(a.life))
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	if err != nil {
		return nil, fmt.Errorf("testenv: sign %s: %w", template.Subject, err)
	}
	return der, nil
}

// writeKey writes a private key. With a passphrase it uses OpenSSL's legacy PEM encryption; encrypted PKCS #8 is tested
// in frontend/certs.
func writeKey(file string, key crypto.Signer, passphrase string) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("testenv: %s: %w", file, err)
	}
	kind := "PRIVATE KEY"
	if passphrase == "" {
		return writePEM(file, &pem.Block{Type: kind, Bytes: der})
	}
	//nolint:staticcheck // weak, and still in use
	sealed, err := x509.EncryptPEMBlock(rand.Reader, kind, der, []byte(passphrase), x509.PEMCipherAES256)
	if err != nil {
		return fmt.Errorf("testenv: %s: %w", file, err)
	}
	return writePEM(file, sealed)
}

// writePEM replaces a file atomically, as certificate renewal tools do.
func writePEM(file string, block *pem.Block) error {
	if err := os.WriteFile(file+".new", pem.EncodeToMemory(block), 0o600); err != nil {
		return fmt.Errorf("testenv: %w", err)
	}
	if err := os.Rename(file+".new", file); err != nil {
		return fmt.Errorf("testenv: %w", err)
	}
	return nil
}
