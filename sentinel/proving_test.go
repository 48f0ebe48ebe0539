package sentinel_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/sentinel/link"
	"valkey/sentinel/monitor"
	"valkey/testenv"
)

const otherID = "0123456789012345678901234567890123456789"

// dial opens a connection to a sentinel, for the test's time.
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

// ask gives the one line that a command is answered with.
func ask(t *testing.T, conn net.Conn, words string) string {
	t.Helper()
	line, err := link.Ask(conn, strings.Fields(words)...)
	if err != nil {
		t.Fatal(err)
	}
	return line
}

// TestProve logs another sentinel in by a proof: it may say what sentinels say, no more, and its link is sealed.
func TestProve(t *testing.T) {
	t.Parallel()
	s := start(t, "requirepass secret")
	conn := s.dial()
	if got := ask(t, conn, "SENTINEL QUORUM LINK"); !strings.HasPrefix(got, "-NOAUTH") {
		t.Errorf("who proves nothing has a link: %s", got)
	}
	_, err := link.Prove(conn, "default", "wrong", otherID, "")
	if err == nil || !strings.Contains(err.Error(), "WRONGPASS") {
		t.Errorf("with a wrong password: %v", err)
	}
	if _, err := link.Prove(conn, "default", "secret", s.MyID(), ""); err == nil {
		t.Error("a sentinel takes its own proof, which somebody may have passed on")
	}
	if _, err := link.Prove(conn, "default", "secret", otherID, otherID[1:]+"x"); err == nil {
		t.Error("a sentinel that was not wanted is proved to")
	}
	seal, err := link.Prove(conn, "default", "secret", otherID, s.MyID())
	if err != nil {
		t.Fatal(err)
	}
	for _, words := range []string{"SENTINEL CONFIG GET *", "SENTINEL QUORUM FORCE-NEW-GROUP", "AUTH secret", "ACL LIST"} {
		if got := ask(t, conn, words); !strings.HasPrefix(got, "-NOPERM") {
			t.Errorf("%s: %s", words, got)
		}
	}
	if got := ask(t, conn, "SENTINEL QUORUM LINK"); got != "+OK" {
		t.Fatal(got)
	}
	if _, err := seal.Conn(conn).Write([]byte("garbage that is no greeting at all, and long enough\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	if n, err := conn.Read(make([]byte, 1)); err == nil {
		t.Errorf("garbage was answered with %d bytes", n)
	}
}

// TestProvedUserWithoutVote gives no link to a user that could not have voted either.
func TestProvedUserWithoutVote(t *testing.T) {
	t.Parallel()
	s := start(t, "requirepass other", "user reader on >secret +ping +sentinel|master")
	conn := s.dial()
	if _, err := link.Prove(conn, "reader", "secret", otherID, ""); err != nil {
		t.Fatal(err)
	}
	if got := ask(t, conn, "SENTINEL QUORUM LINK"); !strings.HasPrefix(got, "-NOPERM") {
		t.Error(got)
	}
}

// TestLinkByPassword has a sentinel of the version before, which shows the password, get its link.
func TestLinkByPassword(t *testing.T) {
	t.Parallel()
	conn := start(t, "requirepass secret").dial()
	if got := ask(t, conn, "AUTH secret") + ask(t, conn, "SENTINEL QUORUM LINK"); got != "+OK+OK" {
		t.Error(got)
	}
}

// stock is a sentinel of Valkey's as far as logging in goes. It has one answer, and keeps what it hears.
func stock(t *testing.T, answer string) (port int, heard <-chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	words := make(chan string, 1000) // more than is said in the test's time
	go func() {                      // until the listener is closed
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() { // until the sentinel ends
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
					_, _ = io.WriteString(conn, answer+"\r\n")
				}
			}()
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, words
}

// TestPasswordIsShownToNobodyUnknown names an address to a sentinel. Only when someone who has shown the password does
// so is it shown there.
func TestPasswordIsShownToNobodyUnknown(t *testing.T) {
	t.Parallel()
	port, heard := stock(t, "-NOAUTH Authentication required.")
	s := start(t, "requirepass secret", "user open on nopass +@all &*", "sentinel monitor m 127.0.0.1 1 2")
	hello := fmt.Sprintf("127.0.0.1,%d,%s,0,m,127.0.0.1,1,0", port, otherID)
	c := s.client()
	say(c, "AUTH open x")
	c.Do("PUBLISH", monitor.HelloChannel, hello)
	for range 5 {
		if got := <-heard; !strings.HasPrefix(got, "SENTINEL PROVE default ") {
			t.Fatalf("a stranger hears %q", got)
		}
	}
	say(c, "AUTH secret")
	c.Do("PUBLISH", monitor.HelloChannel, hello)
	testenv.Eventually(t, patience, "the password is shown", func() bool { return <-heard == "AUTH secret" })
}

// TestOpenStrangerGetsNoLink has a sentinel dial one that wants no password. Its own default user needs none either,
// but may have no link: the stranger must not get by being dialled what it could not get by dialling.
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
		if got := <-heard; !strings.HasPrefix(got, "SENTINEL PROVE peer ") {
			t.Fatalf("a stranger hears %q", got)
		}
	}
}

// TestGroupWithSecret has two sentinels form a group that share a password, or are on their way to one.
func TestGroupWithSecret(t *testing.T) {
	t.Parallel()
	const required, known = "requirepass secret", "sentinel sentinel-pass secret"
	const voter = "requirepass other\nsentinel sentinel-user peer\n" + known +
		"\nuser peer on >secret &* +ping +publish +client +sentinel|is-master-down-by-addr"
	for name, lines := range map[string][2]string{
		"their user may vote":   {voter, voter},
		"both require it":       {required, required},
		"one requires it":       {required, known},
		"both only know it":     {known, known},
		"one does not know it":  {known, ""},
		"its user is not there": {known + "\nsentinel sentinel-user peer", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pair(t, lines[0], lines[1])
		})
	}
}

// pair starts two sentinels with these lines, tells them of each other, and waits for their group.
func pair(t *testing.T, first, second string) {
	t.Helper()
	primary := newInstance(t, 0)
	both := fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 2\nsentinel bootstrap-expect 2\nuser open on nopass +@all &*",
		primary.port)
	a, b := start(t, first, both), start(t, second, both)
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
}
