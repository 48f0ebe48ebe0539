//go:build cgo

package modhost_test

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

func TestModuleDecidesOnLogins(t *testing.T) {
	c := start(t, "guard").Client(t)
	converse(t, c, `
		acl setuser u on >shut >silent >pass +@all => OK
		auth u shut => SHUT not  now
		auth u silent => WRONGPASS…
		auth u other => WRONGPASS…
		acl whoami => default
		hello 2 auth u open => [server valkey…
		acl whoami => guest
		auth u pass => OK
		guard.renew => 1
		multi => OK
		auth slow pass => QUEUED
		exec => [ERR Blocking module command called from transaction]`)
	if log := do(c, "acl log"); !strings.Contains(log, "reason auth context module object shut username u") {
		t.Errorf("the ACL log is %s", log)
	}
}

// TestLoginWaitsForAModule checks a login of the user "slow", which two auth callbacks block one after the other.
func TestLoginWaitsForAModule(t *testing.T) {
	s := start(t, "guard")
	admin := s.Client(t)
	converse(t, admin, "acl setuser slow on >pass +@all => OK")
	for _, c := range []struct{ password, verdicts, reply, user string }{
		{"x", "open", "OK", "guest"},
		{"pass", "later shut", "SHUT not  now", "default"},
		{"pass", "later later", "OK", "slow"},
		{"x", "later later", "WRONGPASS", "default"},
	} {
		client := s.Client(t)
		if err := client.Send([]byte("auth slow " + c.password + "\r\nacl whoami\r\n")); err != nil {
			t.Fatal(err)
		}
		for verdict := range strings.FieldsSeq(c.verdicts) {
			testenv.Eventually(t, time.Minute, "a login waits", func() bool {
				return do(admin, "guard.verdict "+verdict) == "1"
			})
		}
		for _, want := range []string{c.reply, c.user} {
			if got, err := client.Read(); err != nil || !strings.HasPrefix(fmt.Sprint(got), want) {
				t.Errorf("%+v: got %v, %v", c, got, err)
			}
		}
	}
}

func TestLoginsEndWithTheirUserOrModule(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users.acl")
	if err := os.WriteFile(users, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s := start(t, "guard", "--aclfile", users)
	admin := s.Client(t)
	for _, end := range []string{"guard.renew => 1", "module unload guard => OK"} {
		guest := s.Client(t)
		converse(t, guest, "auth u open => OK")
		converse(t, admin, "acl load => OK")
		converse(t, guest, "acl whoami => guest")
		converse(t, admin, end)
		if got, err := guest.Call("acl", "whoami"); err == nil {
			t.Errorf("after %s, the guest gets %v", end, got)
		}
	}
	converse(t, admin, "auth u open => WRONGPASS…")
}

func TestClientCertificate(t *testing.T) {
	a, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := a.Issue("both", testenv.Identity{})
	if err != nil {
		t.Fatal(err)
	}
	admin := start(t, "guard", "--tls-cert-file", a.CertFile("both"), "--tls-key-file", a.KeyFile("both"),
		"--tls-ca-cert-file", a.CAFile()).Client(t)
	converse(t, admin, "guard.certificate => none")
	var port string
	testenv.Eventually(t, time.Minute, "a port for TLS is free", func() bool {
		port, err = testenv.FreePort()
		return err == nil && do(admin, "config set tls-port "+port) == "OK"
	})
	conn, err := tls.Dial("tcp", "127.0.0.1:"+port, &tls.Config{RootCAs: a.Pool, Certificates: []tls.Certificate{pair}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte("guard.certificate\r\nquit\r\n")); err != nil {
		t.Fatal(err)
	}
	reply, _ := io.ReadAll(conn) // The error is ignored, as whatever was read is compared below.
	if block, _ := pem.Decode(reply); block == nil || !bytes.Equal(block.Bytes, pair.Certificate[0]) {
		t.Errorf("got %q", reply)
	}
}
