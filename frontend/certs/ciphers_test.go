package certs

import (
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func namesOf(list string) (names []string, err error) {
	ids, err := parseCiphers(list)
	for _, c := range ciphers {
		if slices.Contains(ids, c.id) {
			names = append(names, c.name)
		}
	}
	return names, err
}

func TestCipherLists(t *testing.T) {
	const gcm = "ECDHE-RSA-AES128-GCM-SHA256 ECDHE-RSA-AES256-GCM-SHA384"
	for list, want := range map[string]string{
		"EECDH+aRSA+AESGCM:EDH+AESGCM":          gcm,
		"AESGCM:!RSA:!ECDSA":                    gcm,
		"AESGCM+aRSA:@SECLEVEL=3:@STRENGTH":     gcm,
		"DEFAULT:!ECDHE:!CBC:-AES256":           "AES128-GCM-SHA256",
		"!SHA1, kRSA+AES128 -AESGCM":            "AES128-SHA256",
		"AES128-SHA:-SHA:AES128-SHA:+HIGH":      "AES128-SHA",
		"TLS_RSA_WITH_AES_128_CBC_SHA:NOSUCH":   "AES128-SHA",
		"AES256-SHA:DEFAULT:high:SHA384:MEDIUM": "AES256-SHA",
	} {
		if got, err := namesOf(list); strings.Join(got, " ") != want || err != nil {
			t.Errorf("%s selects %v, %v; want %s", list, got, err, want)
		}
	}
	for _, list := range []string{"HIGH:!!RSA", "HIGH:@SECLEVEL=4", "SUITEB128:HIGH", "HIGH:!\u00a0RSA", "HIGH:! RSA"} {
		if got, err := namesOf(list); err == nil {
			t.Errorf("%q is accepted, and selects %v", list, got)
		}
	}
}

func TestCipherListsAgreeWithOpenSSL(t *testing.T) {
	version, err := exec.Command("openssl", "version").Output()
	if err != nil || !strings.HasPrefix(string(version), "OpenSSL 3") {
		t.Skip("OpenSSL 3 is not installed")
	}
	words := strings.Fields(`ALL COMPLEMENTOFALL COMPLEMENTOFDEFAULT HIGH MEDIUM LOW FIPS eNULL aNULL kRSA aRSA RSA kDHE
		DH DHE EDH kEECDH kECDHE ECDH ECDHE EECDH AECDH aECDSA ECDSA DSS TLSv1.2 TLSv1.0 TLSv1 SSLv3 AES128 AES256 AES
		AESGCM AESCCM CHACHA20 3DES RC4 MD5 SHA1 SHA SHA256 SHA384 PSK CBC GCM rsa`)
	var lists []string
	for _, word := range words {
		lists = append(lists, "DEFAULT:!"+word)
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range 60 {
		list := "AESGCM"
		for range 4 {
			joint := []string{":", ":", ":!", ":-", ":+", "+"}[random.IntN(6)]
			list += joint + words[random.IntN(len(words))]
		}
		lists = append(lists, list)
	}
	for _, list := range lists {
		out, _ := exec.Command("openssl", "ciphers", list).Output() // openssl fails if the list selects nothing.
		theirs := strings.Split(strings.TrimSpace(string(out)), ":")
		ours, err := namesOf(list)
		for _, c := range ciphers {
			if err != nil || slices.Contains(ours, c.name) != slices.Contains(theirs, c.name) {
				t.Errorf("%s: OpenSSL disagrees about %s (%v)", list, c.name, err)
				break
			}
		}
	}
}
