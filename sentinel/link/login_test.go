package link

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/xdg-go/scram"

	"valkey/frontend/resp"
	"valkey/internal/golden"
)

// serving answers PROVE on a new pipe, and then runs f on the far end. The returned channel is closed when f has
// returned.
func serving(f func(net.Conn)) (net.Conn, <-chan struct{}) {
	near, far := net.Pipe()
	done := make(chan struct{})
	go func() { // The goroutine ends with the pipe at the latest.
		defer close(done)
		defer far.Close()
		if _, err := resp.NewReader(far).Read(); err == nil {
			_, _ = io.WriteString(far, "+OK\r\n")
			f(far)
		}
	}()
	return near, done
}

// meet runs both sides of a login. The callee admits a dialler that has proved a password, and echoes.
func meet(l Login, a Account, between func(net.Conn) net.Conn) (g *Guest, err error) {
	conn, done := serving(func(conn net.Conn) {
		var err error
		if g, err = Receive(conn, a); err == nil && g.Hash != "" && g.Admit() == nil {
			_, _ = io.Copy(g.Conn, g.Conn)
		}
	})
	if between != nil {
		conn = between(conn)
	}
	l.Purpose = ForLog
	secured, err := l.Run(conn)
	if err == nil {
		_, err = Ask(secured, "private")
	}
	_ = conn.Close()
	<-done
	return g, err
}

func TestLogin(t *testing.T) {
	long, odd := strings.Repeat("x", 100), "a,b=c\x00\r\n\xff"
	rawHash := sha256.Sum256([]byte(long))
	known := Account{User: "u", Passwords: []string{"older", "secret", long, odd}}
	hashed := Account{User: "u", Hashes: []string{HashOf("older"), HashOf("secret")}}
	oddUser := Account{User: odd, Passwords: []string{"p"}}
	for name, c := range map[string]struct {
		login   Login
		account Account
		ok      bool
	}{
		"the password":                {Login{User: "u", Password: "secret"}, known, true},
		"a long one":                  {Login{User: "u", Password: long}, known, true},
		"any bytes":                   {Login{User: "u", Password: odd}, known, true},
		"an odd user":                 {Login{User: odd, Password: "p"}, oddUser, true},
		"another password":            {Login{User: "u", Password: "other", Reveal: true}, known, false},
		"another user":                {Login{User: "v", Password: "secret"}, known, false},
		"an unknown user":             {Login{User: "u", Password: "secret", Reveal: true}, Account{User: "u"}, false},
		"the hash":                    {Login{User: "u", Password: HashOf("secret"), Reveal: true}, known, false},
		"the raw hash of a long one":  {Login{User: "u", Password: string(rawHash[:])}, known, false},
		"a callee with the hash":      {Login{User: "u", Password: "secret"}, hashed, false},
		"the same, and it is trusted": {Login{User: "u", Password: "secret", Reveal: true}, hashed, true},
		"both have only the hash":     {Login{User: "u", Password: HashOf("secret"), Reveal: true}, hashed, false},
	} {
		g, err := meet(c.login, c.account, nil)
		if (err == nil) != c.ok || (g.Hash == HashOf(c.login.Password)) != c.ok || g.Failed == c.ok {
			t.Errorf("%s: %v, the callee has %q", name, err, g.Hash)
		}
	}
}

// dialTLS sends PROVE and makes the TLS handshake, leaving the rest of the login to the test.
func dialTLS(t *testing.T, conn net.Conn) *channel {
	t.Helper()
	if _, err := Ask(conn, "PROVE"); err != nil {
		t.Fatal(err)
	}
	ch, err := handshake(tls.Client(conn, &tls.Config{InsecureSkipVerify: true}))
	if err != nil {
		t.Fatal(err)
	}
	return ch
}

func TestProofOfTheHashLogsNobodyIn(t *testing.T) {
	var g *Guest
	account := Account{User: "u", Hashes: []string{HashOf("secret")}}
	conn, done := serving(func(conn net.Conn) { g, _ = Receive(conn, account) })
	ch := dialTLS(t, conn)
	if err := (Login{User: "u"}).prove(ch, wordHash, HashOf("secret")); err != nil {
		t.Fatal(err)
	}
	if line, _ := Ask(ch, wordAuth, HashOf("secret")); line != wrongPass {
		t.Errorf("AUTH with the hash: %q", line)
	}
	_, _ = Ask(ch, string(ForLog)) // The callee hangs up, so an error is expected.
	<-done
	if g.Hash != "" || !g.Failed || g.Purpose != ForLog {
		t.Errorf("%+v", g)
	}
}

// tap is a connection that records the bytes that pass in either direction.
type tap struct {
	net.Conn
	seen *bytes.Buffer
}

func (c tap) Write(b []byte) (int, error) { c.seen.Write(b); return c.Conn.Write(b) }

func (c tap) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.seen.Write(b[:n])
	return n, err
}

func TestNothingIsInTheClear(t *testing.T) {
	var seen bytes.Buffer
	_, err := meet(Login{User: "u", Password: "secret", Reveal: true},
		Account{User: "u", Hashes: []string{HashOf("secret")}}, func(conn net.Conn) net.Conn { return tap{conn, &seen} })
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"secret", "private", wordProof, HashOf("secret")} {
		if strings.Contains(seen.String(), text) {
			t.Errorf("%q is on the wire", text)
		}
	}
}

// serveTLS makes the callee's TLS handshake, for a test that plays an impostor.
func serveTLS(conn net.Conn) (*channel, error) {
	config, err := serverConfig()
	if err != nil {
		return nil, err
	}
	return handshake(tls.Server(conn, config))
}

// TestRelayedProofFails has a man in the middle terminate TLS toward both sides, and relay every message unchanged. The
// proof of the password must fail.
func TestRelayedProofFails(t *testing.T) {
	g, err := meet(Login{User: "u", Password: "secret"}, Account{User: "u", Passwords: []string{"secret"}},
		func(callee net.Conn) net.Conn {
			out := dialTLS(t, callee)
			conn, _ := serving(func(conn net.Conn) {
				defer out.Close()
				if in, err := serveTLS(conn); err == nil {
					go func() { _, _ = io.Copy(in, out) }() // The goroutine ends when out is closed.
					_, _ = io.Copy(out, in)
				}
			})
			return conn
		})
	if !errors.Is(err, errDenied) || g.Hash != "" || !g.Failed {
		t.Errorf("%v, the callee has %q", err, g.Hash)
	}
}

func TestImpostorIsRefused(t *testing.T) {
	for iterations, want := range map[string]string{
		"4096": errImpostor.Error(), "1": "malformed", "2000000000": "malformed",
	} {
		conn, done := serving(func(conn net.Conn) {
			ch, err := serveTLS(conn)
			if err != nil {
				return
			}
			g := &Guest{ch: ch, in: resp.NewReader(ch)}
			_, first, _ := g.next()
			_, nonce, _ := strings.Cut(first, ",r=")
			_ = g.say("+r=" + nonce + "x,s=c2FsdA==,i=" + iterations)
			for word, _, err := g.next(); err == nil; word, _, err = g.next() {
				if word != wordProof {
					t.Errorf("the impostor hears %s", word)
				}
				_ = g.say("+v=" + strings.Repeat("A", 43) + "=")
			}
		})
		_, err := Login{User: "u", Password: "secret", Purpose: ForLog, Reveal: true}.Run(conn)
		_ = conn.Close()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s iterations: %v", iterations, err)
		}
		<-done
	}
}

func TestSilentLoginEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, handshaken := range []bool{false, true} {
			began := time.Now()
			conn, done := serving(func(conn net.Conn) { _, _ = Receive(conn, Account{}) })
			if handshaken {
				dialTLS(t, conn)
			} else if _, err := Ask(conn, "PROVE"); err != nil {
				t.Fatal(err)
			}
			<-done
			if time.Since(began) != dialTimeout {
				t.Errorf("the callee waited %v", time.Since(began))
			}
		}
	})
}

// FuzzReceive sends arbitrary bytes inside TLS. Without the password, no input may log in.
func FuzzReceive(f *testing.F) {
	f.Add(resp.AppendCommand(resp.AppendCommand(nil, wordPassword, "p=tls-exporter,,n=u,r=x"), wordProof, "c=,r=x,p="))
	f.Add(resp.AppendCommand(nil, wordHash, "n,,n=u,r=x"))
	f.Add(resp.AppendCommand(resp.AppendCommand(nil, wordAuth, strings.Repeat("x", loginBytesMax)), "LINK"))
	f.Add([]byte("*1\r\n*1\r\n:1\r\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var g *Guest
		conn, done := serving(func(conn net.Conn) {
			g, _ = Receive(conn, Account{User: "u", Passwords: []string{"secret"}, Hashes: []string{HashOf("\x00other")}})
		})
		ch := dialTLS(t, conn)
		go func() { _, _ = io.Copy(io.Discard, ch) }() // The goroutine ends with the pipe.
		_, _ = ch.Write(data)
		_ = conn.Close()
		<-done
		if g.Hash != "" {
			t.Errorf("logged in with %q", data)
		}
	})
}

// loginVersion is the version of the login protocol; 1 is the legacy proof.
const loginVersion = 2

func TestGoldenLogin(t *testing.T) {
	var said bytes.Buffer
	_, _ = Login{User: "u"}.Run(tap{closedPipe(), &said})
	for _, word := range []string{wordPassword, wordHash} {
		client, err := scramClient("u", word, "secret")
		if err != nil {
			t.Fatal(err)
		}
		keys, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: "salt", Iters: scramIterations})
		if err != nil {
			t.Fatal(err)
		}
		golden.Check(t, "login/key-"+word, loginVersion, keys.StoredKey)
	}
	golden.Check(t, "login/words", loginVersion,
		resp.AppendCommand(said.Bytes(), wordPassword, wordHash, wordProof, wordAuth, string(ForLog), string(ForCommands)))

	p := LegacyProof{User: "u", Dialler: "a", Callee: "b", Dialled: "1", Replied: "2"}
	answer, seal, _ := p.Check([]string{HashOf("secret")}, p.OfDialler("secret"))
	said.Reset()
	_, _ = seal.Conn(tap{closedPipe(), &said}).Write([]byte("payload"))
	golden.Check(t, "login/legacy-proofs", 1, []byte(p.OfDialler("secret")+answer))
	golden.Check(t, "login/legacy-record", 1, said.Bytes())
}

func closedPipe() net.Conn {
	conn, _ := net.Pipe()
	_ = conn.Close()
	return conn
}
