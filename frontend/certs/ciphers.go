package certs

import (
	"crypto/tls"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// cipher is a suite for TLS 1.2 and older.
type cipher struct {
	id uint16
	// name is the cipher suite's name in OpenSSL's spelling.
	name  string
	words string // the OpenSSL keywords that select the suite
}

// The keywords of OpenSSL's cipher lists, grouped by the property that they select. A keyword that is missing here
// matches no entry of ciphers, so the lists must be complete: otherwise an exclusion by that keyword would be silently
// ignored.
const (
	anyCipher = "ALL HIGH "

	ecdhe      = anyCipher + "ECDH ECDHE EECDH kECDHE kEECDH "
	ecdheECDSA = ecdhe + "ECDSA aECDSA "
	ecdheRSA   = ecdhe + "aRSA "
	staticRSA  = anyCipher + "RSA kRSA aRSA "

	aes128GCM = "AES AES128 AESGCM FIPS TLSv1.2 "
	aes256GCM = "AES AES256 AESGCM FIPS TLSv1.2 "
	chacha20  = "CHACHA20 TLSv1.2 "
	aes128CBC = "AES AES128 CBC FIPS "
	aes256CBC = "AES AES256 CBC FIPS "

	sha256Only = "SHA256 TLSv1.2"
	sha1TLS    = "SHA SHA1 TLSv1 TLSv1.0"
	sha1SSL    = "SHA SHA1 SSLv3"
)

// ciphers are the suites of crypto/tls, without those that use RC4 or 3DES.
var ciphers = []cipher{
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, "ECDHE-ECDSA-AES128-GCM-SHA256", ecdheECDSA + aes128GCM},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, "ECDHE-ECDSA-AES256-GCM-SHA384", ecdheECDSA + aes256GCM},
	{tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE-ECDSA-CHACHA20-POLY1305", ecdheECDSA + chacha20},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, "ECDHE-ECDSA-AES128-SHA256", ecdheECDSA + aes128CBC + sha256Only},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, "ECDHE-ECDSA-AES128-SHA", ecdheECDSA + aes128CBC + sha1TLS},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, "ECDHE-ECDSA-AES256-SHA", ecdheECDSA + aes256CBC + sha1TLS},
	{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, "ECDHE-RSA-AES128-GCM-SHA256", ecdheRSA + aes128GCM},
	{tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, "ECDHE-RSA-AES256-GCM-SHA384", ecdheRSA + aes256GCM},
	{tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE-RSA-CHACHA20-POLY1305", ecdheRSA + chacha20},
	{tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256, "ECDHE-RSA-AES128-SHA256", ecdheRSA + aes128CBC + sha256Only},
	{tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, "ECDHE-RSA-AES128-SHA", ecdheRSA + aes128CBC + sha1TLS},
	{tls.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, "ECDHE-RSA-AES256-SHA", ecdheRSA + aes256CBC + sha1TLS},
	{tls.TLS_RSA_WITH_AES_128_GCM_SHA256, "AES128-GCM-SHA256", staticRSA + aes128GCM},
	{tls.TLS_RSA_WITH_AES_256_GCM_SHA384, "AES256-GCM-SHA384", staticRSA + aes256GCM},
	{tls.TLS_RSA_WITH_AES_128_CBC_SHA256, "AES128-SHA256", staticRSA + aes128CBC + sha256Only},
	{tls.TLS_RSA_WITH_AES_128_CBC_SHA, "AES128-SHA", staticRSA + aes128CBC + sha1SSL},
	{tls.TLS_RSA_WITH_AES_256_CBC_SHA, "AES256-SHA", staticRSA + aes256CBC + sha1SSL},
}

// matches reports whether the suite has every name or keyword of a selector such as ECDHE+AESGCM.
func (c cipher) matches(selector string) bool {
	keywords := strings.Fields(c.words)
	for word := range strings.SplitSeq(selector, "+") {
		if word != c.name && word != tls.CipherSuiteName(c.id) && !slices.Contains(keywords, word) {
			return false
		}
	}
	return true
}

// cipherRule matches the next rule of a cipher list: an optional operator and a selector. As in OpenSSL, no separator
// is needed before an operator that cannot be part of a word.
var cipherRule = regexp.MustCompile(`^[:;, ]*(?:([-+!@]?)([\w.=-]+(?:\+[\w.=-]+)*)|$)`)

// parseCiphers evaluates tls-ciphers, which is in the language of openssl-ciphers(1). It returns the suites that
// OpenSSL would select and crypto/tls has, in no particular order: crypto/tls ranks them itself.
func parseCiphers(list string) ([]uint16, error) {
	selected, banned := map[uint16]bool{}, map[uint16]bool{}
	apply := func(set map[uint16]bool, selector string, value bool) {
		for _, c := range ciphers {
			if c.matches(selector) {
				set[c.id] = value
			}
		}
	}
	rest, isDefault := strings.CutPrefix(list, "DEFAULT") // DEFAULT is a keyword only at the start of the list.
	apply(selected, "ALL", isDefault)
	for rest != "" {
		rule := cipherRule.FindStringSubmatch(rest)
		if rule == nil {
			return nil, fmt.Errorf("tls-ciphers is not an OpenSSL cipher list at %q", rest)
		}
		rest = rest[len(rule[0]):]
		switch operator, selector := rule[1], rule[2]; {
		case strings.HasPrefix(selector, "SUITEB"):
			return nil, fmt.Errorf("tls-ciphers: %s is not supported; name the suites instead", selector)
		case operator == "":
			apply(selected, selector, true)
		case operator == "-":
			apply(selected, selector, false)
		case operator == "!":
			apply(banned, selector, true)
		case operator == "+", selector == "STRENGTH": // these only change the order
		case selector == "SECLEVEL=0", selector == "SECLEVEL=1", selector == "SECLEVEL=2":
			// Every supported suite meets these levels.
		case selector == "SECLEVEL=3": // requires forward secrecy
			apply(banned, "kRSA", true)
		default:
			return nil, fmt.Errorf("tls-ciphers: @%s is not supported; name the suites instead", selector)
		}
	}
	ids := []uint16{}
	for _, c := range ciphers {
		if selected[c.id] && !banned[c.id] {
			ids = append(ids, c.id)
		}
	}
	return ids, nil
}
