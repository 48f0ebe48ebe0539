package frontport

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"testing/synctest"
	"time"
)

// chainOf returns certificates, of which each is issued by the next. Each is valid for a day around its middle, which
// counts from now.
func chainOf(t *testing.T, middles []time.Duration) tls.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	named := func(i int) pkix.Name { return pkix.Name{CommonName: string(rune('a' + i))} }
	var chain tls.Certificate
	for i, middle := range middles {
		from := time.Now().Add(middle - 12*time.Hour)
		template := &x509.Certificate{Subject: named(i), NotBefore: from, NotAfter: from.Add(24 * time.Hour),
			IsCA: i > 0, BasicConstraintsValid: true}
		der, err := x509.CreateCertificate(rand.Reader, template, &x509.Certificate{Subject: named(i + 1)}, public, private)
		if err != nil {
			t.Fatal(err)
		}
		chain.Certificate = append(chain.Certificate, der)
	}
	if chain.Leaf, err = x509.ParseCertificate(chain.Certificate[0]); err != nil {
		t.Fatal(err)
	}
	return chain
}

func TestCertificateIsValidOnlyWithinItsOwnTimeAndItsIssuers(t *testing.T) {
	const past, present, future = -24 * time.Hour, 0, 24 * time.Hour
	for name, c := range map[string]struct {
		middles []time.Duration
		isValid bool
	}{
		"valid":                       {middles: []time.Duration{present, present}, isValid: true},
		"expired":                     {middles: []time.Duration{past}},
		"not yet valid":               {middles: []time.Duration{future}},
		"the issuer has expired":      {middles: []time.Duration{present, past}},
		"the issuer is not yet valid": {middles: []time.Duration{present, future}},
		"an old cross-signature":      {middles: []time.Duration{present, present, past}, isValid: true},
	} {
		if show(chainOf(t, c.middles), x509.NewCertPool()).hasExpired() == c.isValid {
			t.Errorf("%s: counts as valid: %v", name, !c.isValid)
		}
	}
}

func TestCertificateExpiresWithItsLastPathToAnAuthority(t *testing.T) {
	const soon, present = -11 * time.Hour, 0
	for name, c := range map[string]struct {
		middles []time.Duration
		// sent is how many of the certificates are in --cert. The others are in --cacert.
		sent    int
		isValid bool
	}{
		"the root expires":                {middles: []time.Duration{present, soon}, sent: 1},
		"the root above an issuer does":   {middles: []time.Duration{present, present, soon}, sent: 2},
		"an authority above the last one": {middles: []time.Duration{present, present, soon}, sent: 1, isValid: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			chain, authorities := chainOf(t, c.middles), x509.NewCertPool()
			for _, der := range chain.Certificate[c.sent:] {
				authority, err := x509.ParseCertificate(der)
				if err != nil {
					t.Fatal(err)
				}
				authorities.AddCert(authority)
			}
			chain.Certificate = chain.Certificate[:c.sent]
			shown := show(chain, authorities)
			if shown.hasExpired() {
				t.Errorf("%s: it has expired from the start", name)
			}
			<-time.After(2 * time.Hour)
			if shown.hasExpired() == c.isValid {
				t.Errorf("%s: counts as valid: %v", name, !c.isValid)
			}
		})
	}
}

func show(chain tls.Certificate, authorities *x509.CertPool) *certificates {
	config := &tls.Config{Certificates: []tls.Certificate{chain}, ClientCAs: authorities, MinVersion: tls.VersionTLS12}
	load := func() (*tls.Config, error) { return config, nil }
	var shown certificates
	shown.renew(&Options{Access: Access{SessionTLS: &SessionTLS{ToClients: load, ToServers: load}}})
	return &shown
}
