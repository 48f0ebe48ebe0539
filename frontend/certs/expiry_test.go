package certs

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"

	"valkey/protocol/outlook"
)

func TestExpiry(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2030, 1, 1+n, 0, 0, 0, 0, time.UTC) }
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	issue := func(name, issuer string, days int) *x509.Certificate {
		der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, NotBefore: day(0), NotAfter: day(days),
			IsCA: true, BasicConstraintsValid: true,
		}, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	for name, c := range map[string]struct{ leaf, middle, root, today, ends int }{
		"15 days are left":       {365, 999, 999, 350, 0},
		"14 days are left":       {365, 999, 999, 351, 365},
		"before the last tenth":  {30, 999, 999, 26, 0},
		"in the last tenth":      {30, 999, 999, 27, 30},
		"expired":                {30, 999, 999, 31, 30},
		"an intermediate is due": {999, 365, 999, 360, 365},
		"the root has expired":   {999, 999, 365, 366, 365},
	} {
		leaf := issue("node", "middle", c.leaf)
		pair := tls.Certificate{Leaf: leaf, Certificate: [][]byte{leaf.Raw, issue("middle", "root", c.middle).Raw}}
		l := Loaded{linkChains: chainOf(pair, []certificate{
			{Certificate: issue("other", "other", 1)}, {Certificate: issue("root", "root", 1)},
			{Certificate: issue("root", "root", c.root)},
		})}
		var want outlook.Expiry
		if c.ends > 0 {
			want = outlook.Expiry{EndsAt: day(c.ends).Unix(), Expired: c.today > c.ends}
		}
		if got := l.Expiry(day(c.today)); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
}
