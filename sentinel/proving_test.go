package sentinel_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/sentinel/link"
	"valkey/sentinel/monitor"
	"valkey/testenv"
)

const otherID = "0123456789012345678901234567890123456789"

// dial opens a connection to the sentinel that lasts until the test ends.
func (s *subject) dial() net.Conn {
	s.t.Helper()
	conn, err := net.Dial("tcp", s.where())
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		s.t.Fatal(err)
	}
	return conn
}

// ask sends a command and returns its one-line reply.
func ask(t *testing.T, conn net.Conn, words string) string {
	t.Helper()
	line, err := link.Ask(conn, strings.Fields(words)...)
	if err != nil {
		t.Fatal(err)
	}
	return line
}

// logIn logs in to s the way another sentinel does.
func (s *subject) logIn(user, password string, purpose link.Purpose) (net.Conn, error) {
	return link.Login{User: user, Password: password, Purpose: purpose, Reveal: true}.Run(s.dial())
}

// TestProve checks that a sentinel that logs in by proving that it knows the password may run the commands that
// sentinels send each other, and no others.
func TestProve(t *testing.T) {
	t.Parallel()
	s := start(t, "requirepass secret")
	if got := ask(t, s.dial(), "SENTINEL QUORUM LINK"); !strings.HasPrefix(got, "-NOAUTH") {
		t.Errorf("a client without a proof has a link: %s", got)
	}
	wrong := link.Login{User: "default", Password: "wrong", Purpose: link.ForLog, Optional: true}
	if _, err := wrong.Run(s.dial()); err == nil {
		t.Error("a failed proof gives a link")
	}
	conn, err := s.logIn("default", "secret", link.ForCommands)
	if err != nil {
		t.Fatal(err)
	}
	if got := ask(t, conn, "PING"); got != "+PONG" {
		t.Error(got)
	}
	for _, words := range []string{
		"SENTINEL CONFIG GET *", "SENTINEL QUORUM FORCE-NEW-GROUP", "AUTH secret", "ACL LIST",
	} {
		if got := ask(t, conn, words); !strings.HasPrefix(got, "-NOPERM") {
			t.Errorf("%s: %s", words, got)
		}
	}
	operator := s.client()
	say(operator, "AUTH secret")
	if got := say(operator, "ACL LOG"); !strings.Contains(got, "sentinel|prove") {
		t.Errorf("the failed proof is not in ACL LOG: %s", got)
	}
	if got := say(operator, "CLIENT KILL "+conn.LocalAddr().String()); got != "OK" {
		t.Errorf("the client does not have its address: %s", got)
	}
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("after CLIENT KILL: %v", err)
	}
}

func TestHashIsNoPassword(t *testing.T) {
	t.Parallel()
	hash := link.HashOf("secret")
	for _, line := range []string{"requirepass secret", "user default on #" + hash + " ~* &* +@all"} {
		s := start(t, line)
		if _, err := s.logIn("default", hash, link.ForLog); err == nil || !strings.Contains(err.Error(), "WRONGPASS") {
			t.Errorf("%s: with the hash: %v", line, err)
		}
		if _, err := link.ProveLegacy(s.dial(), "default", "secret", otherID, ""); !errors.Is(err, link.ErrNoProof) {
			t.Errorf("%s: with the legacy proof: %v", line, err)
		}
		if _, err := s.logIn("default", "secret", link.ForLog); err != nil {
			t.Errorf("%s: with the password: %v", line, err)
		}
	}
}

func TestWhichUsersGetALink(t *testing.T) {
	t.Parallel()
	s := start(t, "requirepass other", "sentinel sentinel-pass secret", "sentinel allow-legacy-proof yes")
	operator := s.client()
	say(operator, "AUTH other")
	for rules, want := range map[string]bool{
		"+@all":                            true,
		"+sentinel|quorum":                 true,
		"+sentinel|is-master-down-by-addr": true,
		"+ping +sentinel|master":           false,
		"+@all off":                        false,
		"+@all -sentinel":                  false,
		"+@all -@admin":                    false,
		"+@all -sentinel|quorum":           false,
		"+@all -SENTINEL|QUORUM":           false,
		"+sentinel|is-master-down-by-addr -sentinel|quorum": false,
	} {
		if got := say(operator, "ACL SETUSER peer reset on >secret "+rules); got != "OK" {
			t.Fatal(got)
		}
		if _, err := s.logIn("peer", "secret", link.ForLog); (err == nil) != want {
			t.Errorf("%s: %v", rules, err)
		}
		if conn, err := s.logIn("peer", "secret", link.ForCommands); err == nil {
			if got := ask(t, conn, "SENTINEL QUORUM LINK"); (got == "+OK") != want {
				t.Errorf("%s, on a connection for commands: %s", rules, got)
			}
		}
		conn := s.dial()
		_, _ = link.ProveLegacy(conn, "peer", "secret", otherID, "") // A refusal shows in the check below.
		if got := ask(t, conn, "SENTINEL QUORUM LINK"); (got == "+OK") != want {
			t.Errorf("%s, by the legacy proof: %s", rules, got)
		}
	}
}

func TestLoginsUnderWayHaveALimit(t *testing.T) {
	t.Parallel()
	s := start(t, "requirepass secret", "maxclients 3")
	testenv.Eventually(t, patience, "a login is refused", func() bool {
		conn := s.dial()
		// On an error, line is empty and the attempt is repeated.
		line, _ := link.Ask(conn, "SENTINEL", "PROVE", "SCRAM", "default")
		if !strings.Contains(line, "max number of clients") {
			return false
		}
		line, _ = link.Ask(conn, "PING") // Only the login was refused, not the connection.
		return strings.HasPrefix(line, "-NOAUTH")
	})
}

// upgraded is a file system that copies only the log file from u.from into a new sentinel's folder, which then looks as
// the previous release would leave it.
type upgraded struct {
	vfs.OS
	from string
}

func (u upgraded) MkdirAll(dir string, perm fs.FileMode) error {
	log, err := os.ReadFile(filepath.Join(u.from, "log"))
	return errors.Join(err, u.OS.MkdirAll(dir, perm), os.WriteFile(filepath.Join(dir, "log"), log, 0o600))
}

func TestLegacyProofEndsWithTheUpgrade(t *testing.T) {
	t.Parallel()
	a, b := pair(t, "requirepass secret", "requirepass secret")
	for _, s := range []*subject{a, b} {
		if _, err := link.ProveLegacy(s.dial(), "default", "secret", otherID, ""); err == nil {
			t.Error("a new group takes the legacy proof")
		}
	}
	ids := map[*subject]string{a: a.MyID(), b: b.MyID()}
	for s := range ids {
		conn := s.dial()
		ask(t, conn, "AUTH secret")
		_, _ = link.Ask(conn, "SHUTDOWN") // SHUTDOWN has no reply.
		s.done <- <-s.done
	}
	upgrade := func(s *subject) *subject {
		return startOn(t, upgraded{from: s.file + ".quorum"}, s.port, "requirepass secret", "sentinel myid "+ids[s])
	}
	first := upgrade(a)
	conn := first.dial()
	if _, err := link.ProveLegacy(conn, "default", "secret", ids[b], ids[a]); err != nil {
		t.Fatalf("in the middle of the upgrade: %v", err)
	}
	if got := ask(t, conn, "PING"); got != "+PONG" {
		t.Error(got)
	}
	upgrade(b)
	testenv.Eventually(t, patience, "the legacy login ends", func() bool {
		line, _ := link.Ask(conn, "PING") // An error also means that the login has ended.
		return line != "+PONG"
	})
	if _, err := link.ProveLegacy(first.dial(), "default", "secret", ids[b], ids[a]); err == nil {
		t.Error("the legacy proof is taken after the upgrade")
	}
}

// TestNoDowngrade has a sentinel dial a peer that pretends not to support SCRAM. The sentinel must not fall back to the
// legacy password proof.
func TestNoDowngrade(t *testing.T) {
	t.Parallel()
	port, heard := stock(t, "-ERR syntax error")
	s := start(t, "requirepass secret", "sentinel monitor m 127.0.0.1 1 2",
		fmt.Sprintf("sentinel known-sentinel m 127.0.0.1 %d %s", port, otherID))
	for range 5 {
		if got := <-heard; got != "SENTINEL PROVE SCRAM default" {
			t.Fatalf("a stranger hears %q", got)
		}
	}
	c := s.client()
	say(c, "AUTH secret")
	testenv.Eventually(t, patience, "CKQUORUM names its version", func() bool {
		return strings.Contains(say(c, "SENTINEL CKQUORUM m"), "link version 2")
	})
}

// TestPasswordIsNotRevealedToAStranger has a sentinel dial an impostor that knows only the password's hash.
func TestPasswordIsNotRevealedToAStranger(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	start(t, "requirepass secret", "user admin on >other +@all", "sentinel monitor m 127.0.0.1 1 2",
		fmt.Sprintf("sentinel known-sentinel m 127.0.0.1 %d %s", l.Addr().(*net.TCPAddr).Port, otherID))
	for range 3 {
		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		_, _ = resp.NewReader(conn).Read() // Skip the PROVE command; an error shows below.
		_, _ = io.WriteString(conn, "+OK\r\n")
		guest, err := link.Receive(conn, link.Account{User: "default", Hashes: []string{link.HashOf("secret")}})
		_ = conn.Close()
		if err == nil || guest.Hash != "" {
			t.Fatal("the stranger got the password")
		}
	}
}

// TestGroupWithDifferentPasswords has two sentinels that know only the hash of each other's password.
func TestGroupWithDifferentPasswords(t *testing.T) {
	t.Parallel()
	ports := [2]int{testenv.Port(t), testenv.Port(t)}
	lines := func(i int) string {
		return fmt.Sprintf("user default on #%s #%s &* +@all\nsentinel sentinel-pass pass%d\n"+
			"sentinel quorum-peer 127.0.0.1 %d", link.HashOf("pass0"), link.HashOf("pass1"), i, ports[1-i])
	}
	pairOn(t, ports, lines(0), lines(1))
}

// TestLinkByPassword checks that an older sentinel, which logs in with AUTH, gets a link.
func TestLinkByPassword(t *testing.T) {
	t.Parallel()
	conn := start(t, "requirepass secret").dial()
	if got := ask(t, conn, "AUTH secret") + ask(t, conn, "SENTINEL QUORUM LINK"); got != "+OK+OK" {
		t.Error(got)
	}
}

// stock starts a fake Valkey sentinel, for login tests. It replies to every command with answer, or not at all if
// answer is empty, and reports the commands on heard.
func stock(t *testing.T, answer string) (port int, heard <-chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	words := make(chan string, 1000) // The capacity exceeds what any test sends.
	go func() {                      // The goroutine ends when the listener is closed.
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() { // The goroutine ends when the sentinel closes the connection.
				defer func() { _ = conn.Close() }()
				in := resp.NewReader(bufio.NewReader(conn))
				for {
					v, err := in.Read()
					if err != nil {
						return
					}
					var line []string
					for _, e := range v.Elems {
						line = append(line, e.Str)
					}
					words <- strings.Join(line, " ")
					if answer != "" {
						_, _ = io.WriteString(conn, answer+"\r\n")
					}
				}
			}()
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, words
}

// TestPasswordIsShownToNobodyUnknown announces an address in a hello. The sentinel sends its password to that address
// only if the hello's sender had logged in with the same password.
func TestPasswordIsShownToNobodyUnknown(t *testing.T) {
	t.Parallel()
	port, heard := stock(t, "-NOAUTH Authentication required.")
	s := start(t, "requirepass secret", "user open on nopass +@all &*", "sentinel monitor m 127.0.0.1 1 2")
	hello := fmt.Sprintf("127.0.0.1,%d,%s,0,m,127.0.0.1,1,0", port, otherID)
	c := s.client()
	say(c, "AUTH open x")
	c.Do("PUBLISH", monitor.HelloChannel, hello)
	for range 5 {
		if got := <-heard; !strings.HasPrefix(got, "SENTINEL PROVE SCRAM default") {
			t.Fatalf("a stranger hears %q", got)
		}
	}
	say(c, "AUTH secret")
	c.Do("PUBLISH", monitor.HelloChannel, hello)
	testenv.Eventually(t, patience, "the password is shown", func() bool { return <-heard == "AUTH secret" })
}

// TestOpenStrangerGetsNoLink has a sentinel dial an unknown peer that requires no password. The sentinel's default user
// needs no password either, but may not open a Raft link. The peer must not get such a link by being dialled, since it
// could not get one by dialling.
func TestOpenStrangerGetsNoLink(t *testing.T) {
	t.Parallel()
	port, heard := stock(t, "+PONG")
	s := start(t, "user default on nopass -@all +ping +sentinel|master", "user peer on >secret +@all &*",
		"sentinel sentinel-user peer", "sentinel sentinel-pass secret", "user open on nopass +publish &*",
		"sentinel monitor m 127.0.0.1 1 2")
	c := s.client()
	say(c, "AUTH open x")
	c.Do("PUBLISH", monitor.HelloChannel, fmt.Sprintf("127.0.0.1,%d,%s,0,m,127.0.0.1,1,0", port, otherID))
	for range 5 {
		if got := <-heard; !strings.HasPrefix(got, "SENTINEL PROVE SCRAM peer") {
			t.Fatalf("a stranger hears %q", got)
		}
	}
}

// TestGroupWithSecret checks that two sentinels form a group if they share a password, or are midway through
// introducing one.
func TestGroupWithSecret(t *testing.T) {
	t.Parallel()
	const required, known = "requirepass secret", "sentinel sentinel-pass secret"
	const voter = "requirepass other\nsentinel sentinel-user peer\n" + known +
		"\nuser peer on >secret &* +ping +publish +client +sentinel|is-master-down-by-addr"
	for name, lines := range map[string][2]string{
		"their user may vote":      {voter, voter},
		"both require it":          {required, required},
		"one requires it":          {required, known},
		"both only know it":        {known, known},
		"they know different ones": {known, "sentinel sentinel-pass other"},
		"one does not know it":     {known, ""},
		"its user is not there":    {known + "\nsentinel sentinel-user peer", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pair(t, lines[0], lines[1])
		})
	}
}

// pair starts two sentinels with the configuration lines first and second, introduces them to each other, and waits for
// their group to form.
func pair(t *testing.T, first, second string) (a, b *subject) {
	t.Helper()
	return pairOn(t, [2]int{testenv.Port(t), testenv.Port(t)}, first, second)
}

func pairOn(t *testing.T, ports [2]int, first, second string) (a, b *subject) {
	t.Helper()
	primary := newInstance(t, 0)
	both := fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2\nsentinel bootstrap-expect 2\nuser open on nopass +@all &*",
		primary.port)
	a, b = startOn(t, vfs.OS{}, ports[0], first, both), startOn(t, vfs.OS{}, ports[1], second, both)
	clients := map[*subject]client{a: a.client(), b: b.client()}
	testenv.Eventually(t, patience, "they form a group", func() bool {
		formed := true
		for s, other := range map[*subject]*subject{a: b, b: a} {
			c := clients[s]
			say(c, "AUTH open x")
			c.Do("PUBLISH", monitor.HelloChannel,
				fmt.Sprintf("127.0.0.1,%d,%s,0,m,127.0.0.1,%d,0", other.port, other.MyID(), primary.port))
			formed = formed && strings.HasPrefix(say(c, "SENTINEL CKQUORUM m"), "OK 2 usable")
		}
		return formed
	})
	return a, b
}

func TestPasswordIsSetAtRunTime(t *testing.T) {
	t.Parallel()
	s := start(t, "requirepass former", "user limited on nopass +sentinel")
	c := s.client()
	for _, step := range []struct{ say, want string }{
		{"AUTH limited x", "OK"}, {"SENTINEL CONFIG SET requirepass mine", "NOPERM"},
		{"AUTH former", "OK"}, {"SENTINEL CONFIG SET requirepass latter", "OK"}, {"SENTINEL CONFIG GET requirepass", "[]"},
		{"AUTH former", "WRONGPASS"}, {"AUTH latter", "OK"},
	} {
		if got := say(c, step.say); !strings.HasPrefix(got, step.want) {
			t.Errorf("%s: %s, want %s", step.say, got, step.want)
		}
	}
	if text, err := os.ReadFile(s.file); err != nil || strings.Contains(string(text), "former") ||
		!strings.Contains(string(text), "latter") {
		t.Errorf("the file has %s (%v)", text, err)
	}
}
