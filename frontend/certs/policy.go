package certs

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
)

// policy is what tls-protocols, tls-ciphers and tls-ciphersuites allow. It is enforced on every connection.
type policy struct {
	versions []uint16
	// ciphers are the allowed suites for TLS 1.2 and older. If it is nil, crypto/tls chooses.
	ciphers []uint16
	// suites are the allowed suites for TLS 1.3.
	suites []uint16
}

var versionNames = map[string]uint16{
	"tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13,
}

// allSuites are the TLS 1.3 suites of crypto/tls.
var allSuites = []uint16{tls.TLS_AES_128_GCM_SHA256, tls.TLS_AES_256_GCM_SHA384, tls.TLS_CHACHA20_POLY1305_SHA256}

func newPolicy(s Settings) (p policy, err error) {
	if p.versions, err = parseVersions(s.Protocols); err != nil {
		return p, err
	}
	if strings.TrimSpace(s.Ciphers) != "" {
		if p.ciphers, err = parseCiphers(s.Ciphers); err != nil {
			return p, err
		}
		if len(p.ciphers) == 0 && slices.Min(p.versions) < tls.VersionTLS13 {
			return p, fmt.Errorf("tls-ciphers %q selects no supported cipher; names are case-sensitive, and "+
				"ECDHE+AESGCM suits most clients", s.Ciphers)
		}
	}
	p.suites = parseSuites(s.Ciphersuites)
	if len(p.suites) == 0 && slices.Contains(p.versions, tls.VersionTLS13) {
		return p, fmt.Errorf("tls-ciphersuites %q names no supported suite; choose from TLS_AES_128_GCM_SHA256, "+
			"TLS_AES_256_GCM_SHA384 and TLS_CHACHA20_POLY1305_SHA256, separated by colons", s.Ciphersuites)
	}
	return p, nil
}

func parseVersions(list string) (versions []uint16, err error) {
	for word := range strings.FieldsSeq(list) {
		v, ok := versionNames[strings.ToLower(word)]
		if !ok {
			return nil, fmt.Errorf("tls-protocols: unknown version %q; choose from TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3, "+
				"separated by spaces", word)
		}
		versions = append(versions, v)
	}
	if versions == nil {
		return []uint16{tls.VersionTLS12, tls.VersionTLS13}, nil
	}
	return versions, nil
}

// parseSuites reads tls-ciphersuites. Like OpenSSL, it skips names that it does not know.
func parseSuites(list string) (suites []uint16) {
	if strings.TrimSpace(list) == "" {
		return allSuites
	}
	for name := range strings.SplitSeq(list, ":") {
		for _, id := range allSuites {
			if tls.CipherSuiteName(id) == strings.TrimSpace(name) {
				suites = append(suites, id)
			}
		}
	}
	return suites
}

// config returns a configuration that enforces the policy, for either side of a connection.
func (p policy) config() *tls.Config {
	return &tls.Config{
		MinVersion: slices.Min(p.versions), MaxVersion: slices.Max(p.versions), CipherSuites: p.ciphers,
		GetConfigForClient: p.narrow, VerifyConnection: p.verify,
	}
}

// narrow overwrites the excluded TLS 1.3 suites in a client's hello, so that the server picks an allowed one.
// crypto/tls has no setting for these suites, but it chooses from the very slice that it passes here. If a later
// version stops doing so, verify still refuses the connection.
func (p policy) narrow(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	const unassigned = 0x0a0a // reserved by RFC 8701, never negotiated
	for i, id := range hello.CipherSuites {
		if p.excludesSuite(id) {
			hello.CipherSuites[i] = unassigned
		}
	}
	return nil, nil
}

func (p policy) excludesSuite(id uint16) bool {
	return slices.Contains(allSuites, id) && !slices.Contains(p.suites, id)
}

// verify rejects what tls.Config cannot rule out: an excluded version between two allowed ones, and an excluded TLS 1.3
// suite that the server has chosen.
func (p policy) verify(state tls.ConnectionState) error {
	if !slices.Contains(p.versions, state.Version) {
		return fmt.Errorf("the peer uses %s, which tls-protocols excludes", tls.VersionName(state.Version))
	}
	if p.excludesSuite(state.CipherSuite) {
		return fmt.Errorf("the peer chose %s, which tls-ciphersuites excludes; give both sides the same list",
			tls.CipherSuiteName(state.CipherSuite))
	}
	return nil
}
