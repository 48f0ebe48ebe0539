//go:build e2e

package ha_test

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// keptFleet is a fleet behind a front port that keeps sessions.
type keptFleet struct {
	*ha.Fleet
	t     *testing.T
	front *ha.Node
}

func startKept(t *testing.T, strict bool, lines string) keptFleet {
	t.Helper()
	f := ha.Start(t, ha.Options{
		Strict: strict,
		Lines:  "user app on >secret ~* &* +@all\n" + lines,
	})
	httpPort, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	front := startFront(t, "", "--keep-sessions", "--name", ha.Name, "--sentinels", strings.Join(f.SentinelAddrs(), ","),
		"--wait-milliseconds", fmt.Sprint(testenv.Patience.Milliseconds()), "--http-port", httpPort)
	front.HTTP = "127.0.0.1:" + httpPort
	says(t, front, "PONG", "PING")
	return keptFleet{f, t, front}
}

// failOver runs a planned failover, and returns the new primary once the fleet is healthy.
func (f keptFleet) failOver() (primary *ha.Node) {
	f.t.Helper()
	old := f.Settle(f.t)
	says(f.t, f.Sentinels[0], "OK", "SENTINEL", "FAILOVER", ha.Name)
	testenv.Eventually(f.t, time.Minute, "another server leads", func() bool {
		primary = f.Settle(f.t)
		return primary != old
	})
	return primary
}

// talk is a connection on which a test follows a script.
type talk struct {
	*testenv.Client
	t *testing.T
}

func (f keptFleet) connect(script ...string) talk {
	f.t.Helper()
	c := talk{testenv.Connect(f.t, f.front.Addr), f.t}
	c.play(script...)
	return c
}

// play runs lines of the form "request => part of the reply", in which either side may be empty.
func (c talk) play(script ...string) {
	c.t.Helper()
	for _, line := range script {
		request, want, _ := strings.Cut(line, "=> ")
		if request != "" {
			_ = c.Send([]byte(request + "\r\n")) // If this fails, the read fails too.
		}
		if want == "" {
			continue
		}
		reply, err := c.Read()
		if timeout, _ := errors.AsType[net.Error](err); err != nil && (timeout == nil || !timeout.Timeout()) {
			reply = "CLOSED"
		}
		if !strings.Contains(fmt.Sprint(reply), want) {
			c.t.Errorf("%s: got %v, %v", line, reply, err)
		}
	}
}

// scanHalf reads one page of a scan. The returned function reads the rest, and counts the distinct elements of all
// pages.
func (c talk) scanHalf(command ...any) (finish func() int) {
	seen := map[string]bool{}
	scan := func(cursor string) string {
		page := c.Do(append(command, cursor, "COUNT", 250)...).([]any)
		for _, member := range page[1].([]any) {
			seen[fmt.Sprint(member)] = true
		}
		if _, err := strconv.ParseInt(fmt.Sprint(page[0]), 10, 32); err != nil {
			c.t.Errorf("a cursor needs more than 32 bits: %v", err)
		}
		return fmt.Sprint(page[0])
	}
	cursor := scan("0")
	return func() int {
		for cursor != "0" {
			cursor = scan(cursor)
		}
		return len(seen)
	}
}

// story is the script that a session plays before and after it is moved to a new primary.
type story struct{ before, after []string }

func lines(text string) []string { return strings.Split(text, "; ") }

func (f keptFleet) tell(stories []story, blocked int, event func()) {
	f.t.Helper()
	var talks []talk
	for _, s := range stories {
		talks = append(talks, f.connect(s.before...))
	}
	says(f.t, f.front, fmt.Sprintf("blocked_clients:%d\r", blocked), "INFO", "clients")
	event()
	for i, s := range stories {
		talks[i].play(s.after...)
	}
}

// idleStories are the scripts of sessions that must continue after any kind of failover.
var idleStories = []story{
	{
		lines("HELLO 3 AUTH app secret SETNAME me => proto 3; SELECT 2 => OK; CLIENT NO-TOUCH ON => OK"),
		lines("ACL WHOAMI => app; CLIENT GETNAME => me; CLIENT INFO => db=2; CLIENT INFO => flags=T; GET none => _"),
	},
	{lines("AUTH app secret => OK; RESET => RESET"), lines("ACL WHOAMI => default")},
	{lines("WATCH w => OK"), lines("MULTI => OK; SET w 1 => QUEUED; EXEC => *-1")},
	{lines("HELLO 3 => proto; CLIENT TRACKING ON => OK; GET cached => _"), lines("=> [invalidate _]; PING => PONG")},
	{lines("ACL SETUSER local on >pw +@all => OK; AUTH local pw => OK"), lines("=> CLOSED")},
}

func TestSessionsContinueThroughAPlannedFailover(t *testing.T) {
	t.Parallel()
	f := startKept(t, false, "")
	const sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	target := f.connect()
	id := fmt.Sprint(target.Do("CLIENT", "ID"))
	target.play("SUBSCRIBE __redis__:invalidate => subscribe")
	torn := f.connect("PING => PONG")
	_ = torn.Send([]byte("*2\r\n$4\r\nECHO\r\n$4\r\nto"))
	scanner := f.connect(`EVAL "for i = 1, 500 do redis.call('SADD', 'big', 'm' .. i) end" 0 => $-1`)
	finishScan := scanner.scanHalf("SSCAN", "big")
	finishScript := scanner.scanHalf("EVAL", "return redis.call('SSCAN', 'big', (ARGV[1] + 0) .. '', unpack(ARGV, 2))", 0)
	f.tell(append([]story{
		{lines("MULTI => OK; INCR n => QUEUED"), lines("INCR n => QUEUED; EXEC => [1 2]")},
		{lines("MULTI => OK; NONSENSE => ERR"), lines("EXEC => EXECABORT")},
		{lines("SCRIPT LOAD 'return 1' => " + sha), lines("EVALSHA " + sha + " 0 => 1")},
		{lines("BLPOP list 0; ECHO behind"), lines("=> [list x]; => behind")},
		{lines("XREAD BLOCK 0 STREAMS stream $"), lines("=> 5-5")},
		{lines("PSUBSCRIBE n* => psubscribe"), lines("=> [pmessage n* news x]; PING => pong")},
		{lines("SET k v => OK"), lines("WAIT 2 0 => 2")},
		{lines("CLIENT REPLY OFF; INCR quiet"), lines("INCR quiet; CLIENT REPLY ON => OK; GET quiet => 2")},
		{lines("CLIENT TRACKING ON REDIRECT " + id + " => OK"), lines("CLIENT GETREDIR => " + id)},
		{lines("SCRIPT DEBUG YES => OK"), lines("=> CLOSED")},
	}, idleStories...), 2, func() {
		direct := talk{testenv.Connect(t, f.failOver().Addr), t}
		direct.play("RPUSH list x => 1", "XADD stream 5-5 f v => 5-5", "PUBLISH news x")
	})
	target.play("=> [message __redis__:invalidate $-1]")
	torn.play("rn", "=> torn")
	if direct, scripted := finishScan(), finishScript(); direct != 500 || scripted != 500 {
		testenv.Lost(t, "of 500 members the scan has found %d, and the script's %d", direct, scripted)
	}
	f.connect("CLIENT KILL ID " + fmt.Sprint(torn.Do("CLIENT", "ID")) + " => 1")
	torn.play("=> CLOSED")
	status, text := ha.Get(f.front.URL("/metrics"))
	if !strings.Contains(text, "front_primary_changes_total 1\n") || !strings.Contains(text, "\nredis_up 1\n") {
		t.Errorf("the metrics: %d, %s", status, text)
	}
}

// TestSessionsWaitForTheReplicasOfANewPrimary sets min-replicas-to-write 2, so the moved sessions' writes must wait for
// both replicas, one of which connects only after the switch.
func TestSessionsWaitForTheReplicasOfANewPrimary(t *testing.T) {
	t.Parallel()
	f := startKept(t, false, "min-replicas-to-write 2\n")
	f.tell([]story{
		{lines("MULTI => OK; INCR n => QUEUED"), lines("EXEC => [1]")},
		{lines("BLPOP list 0"), lines("=> [list x]")},
	}, 1, func() {
		talk{testenv.Connect(t, f.failOver().Addr), t}.play("RPUSH list x => 1")
	})
}

func TestOnlyIdleSessionsOutliveACrash(t *testing.T) {
	t.Parallel()
	f := startKept(t, false, "")
	f.tell(append([]story{
		{lines("BLPOP list 0"), lines("=> CLOSED")},
		{lines("SUBSCRIBE news => subscribe"), lines("=> CLOSED")},
		{lines("SET k v => OK"), lines("PING => PONG; WAIT 1 0 => CLOSED")},
	}, idleStories...), 1, func() {
		primary, writer := f.Settle(t), f.connect("PING => PONG")
		impatient := f.connect("PING => PONG")
		says(t, primary, "OK", "CLIENT", "PAUSE", 60_000, "WRITE")
		writer.play("INCR unknown")
		says(t, primary, "cmd=incr", "CLIENT", "LIST")
		f.Crash(t, primary)
		writer.play("=> CLOSED")
		for _, c := range []talk{impatient, f.connect()} {
			c.play("INCR abandoned")
			c.Close()
		}
		f.connect("EXISTS unknown => 0")
	})
	f.connect("EXISTS abandoned => 0")
}
