//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/keep"
	"valkey/testenv"
)

// keptSession acts as a front port for one session.
type keptSession struct {
	t       *testing.T
	conn    *testenv.Client
	frames  keep.Decoder
	sent    int
	replies []byte
}

// openSession begins a new session, or resumes one from its state.
func openSession(t *testing.T, s *testenv.Server, state []byte) *keptSession {
	t.Helper()
	k := &keptSession{t: t, conn: s.Client(t)}
	if state == nil {
		k.greet(testenv.AppendCommand(nil, keep.Command, keep.Version, keep.New))
	} else {
		k.greet(testenv.AppendCommand(nil, keep.Command, keep.Version, keep.Resume))
		k.greet(state)
	}
	return k
}

// greet sends a handshake request and reads its answer. It reads no byte beyond the answer, since frames follow it.
func (k *keptSession) greet(request []byte) {
	k.t.Helper()
	k.write(request)
	var answer []byte
	for !bytes.HasSuffix(answer, []byte("\n")) {
		answer = append(answer, k.read(1)...)
	}
	if string(answer) != keep.OK {
		k.t.Fatalf("%q gets %q", request, answer)
	}
}

func (k *keptSession) write(b []byte) {
	k.t.Helper()
	if err := k.conn.Send(b); err != nil {
		k.t.Fatal(err)
	}
}

func (k *keptSession) read(most int) []byte {
	k.t.Helper()
	b := make([]byte, most)
	_ = k.conn.Conn().SetReadDeadline(time.Now().Add(deadline)) // If this fails, the read fails too.
	n, err := k.conn.Conn().Read(b)
	if err != nil {
		k.t.Fatalf("after %q: %v", k.replies, err)
	}
	return b[:n]
}

func (k *keptSession) decodeUntil(done func() bool) {
	k.t.Helper()
	for !done() {
		data, err := k.frames.Decode(k.read(1 << 12))
		if err != nil {
			k.t.Fatal(err)
		}
		k.replies = append(k.replies, data...)
	}
}

// do sends requests that are separated by semicolons, and returns their replies.
func (k *keptSession) do(requests string) string {
	k.t.Helper()
	wire := strings.ReplaceAll(requests, "; ", "\r\n") + "\r\n"
	k.write([]byte(wire))
	k.sent += len(wire)
	k.replies = nil
	k.decodeUntil(func() bool { return k.frames.Progress.Taken == uint64(k.sent) })
	return string(k.replies)
}

// handedOver waits until the server hands the session over, and returns the session's state.
func (k *keptSession) handedOver() []byte {
	k.t.Helper()
	k.decodeUntil(func() bool { return k.frames.Progress.Flags.Has(keep.Moved) })
	k.conn.Close()
	return k.frames.State.Script()
}

// startPair starts a primary and its replica, both with these arguments.
func startPair(t *testing.T, args ...string) (primary, replica *testenv.Server) {
	t.Helper()
	args = append(args, "--repl-diskless-sync-delay", "0")
	primary, replica = testenv.Start(t, args...), testenv.Start(t, args...)
	testenv.Follow(t, replica.Client(t), primary.Addr)
	testenv.Linked(t, replica.Client(t))
	return primary, replica
}

// failOverPair makes a primary hand over to its only replica.
func failOverPair(t *testing.T, primary *testenv.Server) {
	t.Helper()
	c := primary.Client(t)
	testenv.Eventually(t, deadline, "the failover begins", func() bool { return fmt.Sprint(c.Do("FAILOVER")) == "OK" })
	testenv.Eventually(t, deadline, "the failover ends", func() bool {
		return strings.Contains(fmt.Sprint(c.Do("INFO", "replication")), "no-failover")
	})
	testenv.Linked(t, c)
}

func TestStateTakesTheClientsOwnWay(t *testing.T) {
	t.Parallel()
	type story struct{ before, after, want string }
	for name, setup := range map[string]struct {
		// renames holds pairs of old and new command names. A dash as the new name removes the command.
		renames string
		stories []story
	}{
		"without HELLO": {"HELLO -", []story{
			{"PING", "PING", "PONG"},
			{"AUTH wide pw; CLIENT SETNAME me", "CLIENT GETNAME", "me"},
		}},
		"without AUTH and CLIENT": {"AUTH - CLIENT -", []story{
			{"HELLO 3 AUTH wide pw SETNAME me", "ACL WHOAMI; GET none", "wide\r\n_"},
		}},
		"renamed": {"HELLO x-hi AUTH x-in SELECT x-db CLIENT x-me PSUBSCRIBE x-sub MULTI x-tx INCR x-up", []story{
			{"x-me SETNAME me; x-me NO-TOUCH ON", "x-me INFO", "name=me .* flags=T"},
			{"x-in wide pw; x-db 3", "x-me INFO", "db=3 .* user=wide"},
			{"x-hi 3 SETNAME me; x-sub n*", "x-me INFO", "name=me .* psub=1 .* resp=3"},
			{"x-tx; x-up n", "EXEC", ":1"},
		}},
		"denied": {"", []story{
			{"SELECT 2; AUTH wide pw; CLIENT NO-TOUCH ON; AUTH narrow pw", "CLIENT INFO", "flags=T .*db=2 .* user=narrow"},
			{"HELLO 3 AUTH wide pw; SUBSCRIBE c; AUTH narrow pw", "CLIENT INFO", " sub=1 .* user=narrow"},
			{
				"AUTH wide pw; SELECT 1; CLIENT NO-EVICT ON; " + strings.Repeat("AUTH narrow pw; ", 9) + "PING",
				"CLIENT INFO", "flags=e .*db=1 .* user=narrow",
			},
			{"AUTH fading pw; CLIENT SETINFO LIB-NAME x; ACL SETUSER fading -client", "PING", "PONG"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := strings.Fields("--user wide on >pw ~* &* +@all --user narrow on >pw &* +ping +client|info " +
				"--user fading on >pw +@all --user default on nopass ~* &* +@all -client|no-evict -client|setinfo")
			for pair := range slices.Chunk(strings.Fields(setup.renames), 2) {
				args = append(args, "--rename-command", pair[0], strings.TrimPrefix(pair[1], "-"))
			}
			primary, replica := startPair(t, args...)
			replica.Client(t).Do("ACL", "SETUSER", "fading", "-client")
			var sessions []*keptSession
			for _, s := range setup.stories {
				k := openSession(t, primary, nil)
				if replies := k.do(s.before); strings.Contains("\n"+replies, "\n-") {
					t.Fatalf("%s gets %q", s.before, replies)
				}
				sessions = append(sessions, k)
			}
			failOverPair(t, primary)
			for i, s := range setup.stories {
				state := sessions[i].handedOver()
				for _, secret := range regexp.MustCompile(`x-\w+`).FindAllString(string(state), -1) {
					if !strings.Contains(s.before, secret) {
						t.Errorf("the state after %s shows the name %s", s.before, secret)
					}
				}
				if got := openSession(t, replica, state).do(s.after); !regexp.MustCompile(s.want).MatchString(got) {
					t.Errorf("after %s, %s gets %q", s.before, s.after, got)
				}
			}
		})
	}
}

func TestStateOfRelease050NeedsNoHello(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--rename-command", "HELLO", "")
	_, answer := resumeSession(t, s, "HELLO 2 SETNAME \"\"\r\n", `{"id":99999999999999}`)
	begins(t, answer, "OK")
}

func TestRenamedWaitClosesASessionWhoseWritesMayBeLost(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--rename-command", "WAIT", "linger")
	c, answer := resumeSession(t, s, "", `{"id":99999999999999,"wrote":true}`)
	begins(t, answer, "OK")
	if err := c.Send([]byte("linger 0 0\r\nQUIT\r\n")); err != nil {
		t.Fatal(err)
	}
	frames, err := c.ReadAll()
	if replies, _ := new(keep.Decoder).Decode(frames); len(replies) > 0 {
		t.Errorf("got %q, %v", replies, err)
	}
}

// TestWaitOutlastsTwoFailovers resumes a session only after a second failover, so that it never saw the interim
// primary.
func TestWaitOutlastsTwoFailovers(t *testing.T) {
	t.Parallel()
	first, second := startPair(t)
	k := openSession(t, first, nil)
	k.do("SET k v")
	failOverPair(t, first)
	state := k.handedOver()
	failOverPair(t, second)
	if got := openSession(t, first, state).do("WAIT 1 0"); got != ":1\r\n" {
		t.Errorf("WAIT gets %q", got)
	}
}
