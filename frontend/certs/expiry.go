package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"

	"valkey/protocol/outlook"
)

// A certificate is due for renewal during the last 1/renewalParts of its lifetime, but at most renewalMax before it
// expires.
const (
	renewalParts = 10
	renewalMax   = 14 * 24 * time.Hour
)

// Expiry reports the earliest expiry among the process's certificates and their issuers that are due for renewal. Other
// CAs are ignored, since a bundle may well contain an expired one.
func (l *Loaded) Expiry(now time.Time) (e outlook.Expiry) {
	for _, c := range slices.Concat(l.linkChains, l.altChain) {
		if c.NotAfter.Sub(now) > min(c.NotAfter.Sub(c.NotBefore)/renewalParts, renewalMax) {
			continue
		}
		if e.EndsAt == 0 || c.NotAfter.Unix() < e.EndsAt {
			e.EndsAt = c.NotAfter.Unix()
		}
		e.Expired = e.Expired || now.After(c.NotAfter)
	}
	return e
}

// Issuer returns the certificate in pair's own chain that has signed pair, or nil.
func Issuer(pair tls.Certificate) *x509.Certificate {
	if chain := chainOf(pair, nil); len(chain) > 1 {
		return chain[1]
	}
	return nil
}

// TrustedUntil returns when the last of pair's paths to one of roots expires. isTrusted is false if it has none now.
func TrustedUntil(pair tls.Certificate, roots *x509.CertPool) (until time.Time, isTrusted bool) {
	o := x509.VerifyOptions{
		Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	for _, c := range sentWith(pair) {
		o.Intermediates.AddCert(c)
	}
	paths, err := pair.Leaf.Verify(o)
	for _, path := range paths {
		if end := slices.MinFunc(path, byExpiry).NotAfter; end.After(until) {
			until = end
		}
	}
	return until, err == nil
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

// sentWith returns the certificates that follow pair's own in its chain.
func sentWith(pair tls.Certificate) (sent []*x509.Certificate) {
	for _, der := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			sent = append(sent, c)
		}
	}
	return sent
}

// chainOf returns the certificate of pair and its issuers, up to a trusted one. If an issuer has several certificates
// because it was renewed, the one that expires last is used.
func chainOf(pair tls.Certificate, authorities []certificate) []*x509.Certificate {
	var trusted []*x509.Certificate
	for _, a := range authorities {
		trusted = append(trusted, a.Certificate)
	}
	sent := sentWith(pair)
	chain := []*x509.Certificate{pair.Leaf}
	for last := pair.Leaf; !slices.ContainsFunc(trusted, last.Equal); {
		issuers := slices.DeleteFunc(slices.Concat(trusted, sent), func(c *x509.Certificate) bool {
			return !bytes.Equal(c.RawSubject, last.RawIssuer) || slices.Contains(chain, c) || last.CheckSignatureFrom(c) != nil
		})
		if len(issuers) == 0 {
			break
		}
		last = slices.MaxFunc(issuers, byExpiry)
		chain = append(chain, last)
	}
	return chain
}
