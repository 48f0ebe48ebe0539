package sentinels_test

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
	"valkey/testenv"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

func TestAddresses(t *testing.T) {
	for list, ok := range map[string]bool{"a:1": true, "a:1,[::1]:2": true, "a": false, "": false, "a:1,": false,
		"a:port": false} {
		if _, err := sentinels.New(list, "", "", client.Local()); (err == nil) != ok {
			t.Errorf("%q: %v", list, err)
		}
	}
}

// TestSentinelsAreAsked finds the primary through a list whose first sentinel is unreachable, and checks the output of
// topology, status and history.
func TestSentinelsAreAsked(t *testing.T) {
	server := testenv.Start(t)
	host, port, _ := strings.Cut(server.Addr, ":")
	sentinel := testenv.Ours.StartSentinel(t, "sentinel monitor here "+host+" "+port+" 1")
	g, err := sentinels.New("127.0.0.1:1,"+sentinel.Addr, "", "", client.Local())
	if err != nil {
		t.Fatal(err)
	}
	if h, p, err := g.Primary(); err != nil || h != host || p == 0 {
		t.Errorf("the primary is at %s:%d, %v", h, p, err)
	}
	for view, want := range map[string]string{"topology": server.Addr, "status": "voter", "history": "starts watching"} {
		var text strings.Builder
		testenv.Eventually(t, 10*time.Second, view+" shows "+want, func() bool {
			text.Reset()
			err = g.View(&text, []string{view}, false)
			return err == nil && strings.Contains(text.String(), want)
		})
	}
	stranger, _ := sentinels.New(sentinel.Addr, "nobody", "", client.Local())
	if _, _, err := stranger.Primary(); err == nil || !strings.Contains(err.Error(), "nobody") {
		t.Errorf("an unknown name: %v", err)
	}
}

// TestViewsSayWhenNoFailoverIsPossible kills the replica, and then two of three sentinels. The survivor has
// consistent-reads on, so without a majority it answers only through SENTINEL LOCAL.
func TestViewsSayWhenNoFailoverIsPossible(t *testing.T) {
	primary := testenv.Start(t, "--repl-diskless-sync-delay", "0")
	host, port, _ := strings.Cut(primary.Addr, ":")
	replica := testenv.Start(t, "--replicaof", host, port, "--replica-announced", "no")
	var all []*testenv.Server
	for range 3 {
		all = append(all, testenv.Ours.StartSentinel(t, "sentinel monitor m "+host+" "+port+" 2",
			"sentinel consistent-reads yes"))
	}
	g, err := sentinels.New(all[0].Addr+",127.0.0.1:1", "", "", client.Local())
	if err != nil {
		t.Fatal(err)
	}
	await := func(view string, wantErr error, pattern string) {
		t.Helper()
		testenv.Eventually(t, 30*time.Second, view+" shows "+pattern, func() bool {
			var text strings.Builder
			err := g.View(&text, strings.Fields(view), false)
			return errors.Is(err, wantErr) && regexp.MustCompile(pattern).MatchString(text.String())
		})
	}
	await("status --check", nil, "3 voters, 2 must agree(?s:.*)a failover is possible")
	replica.Kill()
	await("status --check", sentinels.ErrNoFailover, "m: no failover is possible: .*replica")
	all[1].Kill()
	all[2].Kill()
	await("topology", nil, `(?s)(sentinel [^\n]*not answering.*){2}m: no failover is possible: NOQUORUM`)
	await("status --check", sentinels.ErrNoFailover, "NOQUORUM")
	await("status", nil, "no failover is possible")
	if err := g.View(io.Discard, []string{"status", "--chek"}, false); err == nil {
		t.Error("a mistyped option passes for a successful check")
	}
}

// TestOneOfOursAmongStockSentinels checks a fleet in which only the first of Valkey's sentinels has been replaced by
// ours. The migration must be able to continue from there.
func TestOneOfOursAmongStockSentinels(t *testing.T) {
	primary := testenv.Start(t, "--repl-diskless-sync-delay", "0")
	host, port, _ := strings.Cut(primary.Addr, ":")
	testenv.Start(t, "--replicaof", host, port)
	lines := []string{"sentinel monitor m " + host + " " + port + " 2"}
	for _, id := range []string{strings.Repeat("a", 40), strings.Repeat("b", 40)} {
		lines = append(lines, "sentinel known-sentinel m "+strings.Replace(stock(t, id, host, port), ":", " ", 1)+" "+id)
	}
	ours := testenv.Ours.StartSentinel(t, lines...)
	g, err := sentinels.New(ours.Addr, "", "", client.Local())
	if err != nil {
		t.Fatal(err)
	}
	want := regexp.MustCompile(`in no group.*\nm: warning: .*\[among-stock]\na failover is possible`)
	testenv.Eventually(t, 30*time.Second, "the check passes with a warning", func() bool {
		var text strings.Builder
		return g.View(&text, []string{"status", "--check"}, false) == nil && want.MatchString(text.String())
	})
	if verdict := do(t, ours, "SENTINEL", "CKQUORUM", "m"); !strings.HasSuffix(verdict, sentinels.AmongStock) {
		t.Errorf("CKQUORUM speaks of votes where there are none: %s", verdict)
	}
}

// stock starts a fake Valkey sentinel that watches the primary m, and returns its address.
func stock(t *testing.T, id, host, port string) string {
	return fake(t, map[string]string{
		"PING":          "+PONG",
		"SENTINEL MYID": "+" + id,
		"SENTINEL MASTER M": "*10\r\n+name\r\n+m\r\n+ip\r\n+" + host + "\r\n+port\r\n+" + port +
			"\r\n+flags\r\n+master\r\n+quorum\r\n+2",
	})
}

// fake starts a fake sentinel, and returns its address. answers maps commands, in upper case, to their replies.
func fake(t *testing.T, answers map[string]string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	serve := func(conn net.Conn) { // serve runs until the client disconnects.
		defer conn.Close()
		in := resp.NewReader(bufio.NewReader(conn))
		for v, err := in.Read(); err == nil; v, err = in.Read() {
			var words []string
			for _, e := range v.Elems {
				words = append(words, strings.ToUpper(e.Str))
			}
			_, _ = io.WriteString(conn, cmp.Or(answers[strings.Join(words, " ")], "-ERR unknown subcommand")+"\r\n")
		}
	}
	go func() { // The goroutine ends when the listener is closed.
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go serve(conn)
		}
	}()
	return l.Addr().String()
}

func TestPrimaryIsTheMajoritys(t *testing.T) {
	const (
		inContact = "*4\r\n+voters\r\n:3\r\n+in-contact\r\n+yes"
		cutOff    = "*4\r\n+voters\r\n:3\r\n+in-contact\r\n+no"
		behind    = "*6\r\n+voters\r\n:3\r\n+in-contact\r\n+yes\r\n+behind\r\n+yes"
	)
	names := func(host, epoch, status, peerFlags string) string {
		return fake(t, map[string]string{
			"PING": "+PONG", "SENTINEL QUORUM STATUS": status,
			"SENTINEL GET-MASTER-ADDR-BY-NAME M": "*2\r\n+" + host + "\r\n+6379",
			"SENTINEL MASTER M":                  "*2\r\n+config-epoch\r\n+" + epoch,
			"SENTINEL SENTINELS M":               "*1\r\n*2\r\n+flags\r\n+" + peerFlags,
		})
	}
	for name, list := range map[string][]string{
		"one is cut off":         {names("old", "1", cutOff, ""), names("new", "1", inContact, ""), "127.0.0.1:1"},
		"one is behind":          {names("old", "1", behind, ""), names("new", "1", inContact, "")},
		"a stock one is cut off": {names("old", "1", "", "s_down"), names("new", "1", "", "sentinel")},
		"none has a majority":    {names("old", "1", cutOff, ""), names("new", "2", cutOff, "")},
		"none tells its epoch": {
			names("old", "", "", "s_down"), names("new", "", "", "s_down"), names("new", "", "", "s_down"),
		},
	} {
		g, err := sentinels.New(strings.Join(list, ","), "m", "", client.Local())
		if err != nil {
			t.Fatal(err)
		}
		if host, _, err := g.Primary(); host != "new" {
			t.Errorf("%s: the primary is %q, %v", name, host, err)
		}
	}
}

// TestPrimaryDoesNotWaitForASilentSentinel checks that Primary returns while its connection to the silent sentinel is
// still open.
func TestPrimaryDoesNotWaitForASilentSentinel(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	answering := fake(t, map[string]string{
		"PING": "+PONG", "SENTINEL SENTINELS M": "*0", "SENTINEL GET-MASTER-ADDR-BY-NAME M": "*2\r\n+host\r\n+6379",
	})
	g, _ := sentinels.New(silent.Addr().String()+","+answering, "m", "", client.Local())
	if host, _, err := g.Primary(); host != "host" {
		t.Fatalf("the primary is %q, %v", host, err)
	}
	conn, err := silent.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	in := resp.NewReader(conn)
	_, _ = in.Read() // This is the PING.
	_, _ = io.WriteString(conn, "+PONG\r\n")
	if _, err := in.Read(); err != nil {
		t.Errorf("the silent sentinel was waited for until its timeout: %v", err)
	}
}

func TestTopologyOutlastsASilentPrimary(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	address := silent.Addr().String()
	sentinel := testenv.Ours.StartSentinel(t, "sentinel monitor m "+strings.Replace(address, ":", " ", 1)+" 1")
	g, _ := sentinels.New(sentinel.Addr, "", "", client.Local())
	var text strings.Builder
	if err := g.View(&text, []string{"topology"}, false); err != nil || !strings.Contains(text.String(), address) {
		t.Errorf("topology shows %q, %v", &text, err)
	}
}

// TestEachPasswordGoesToItsOwner runs topology, which needs the servers' password to ask the primary for its replicas'
// lag.
func TestEachPasswordGoesToItsOwner(t *testing.T) {
	primary := testenv.Start(t, "--repl-diskless-sync-delay", "0")
	host, port, _ := strings.Cut(primary.Addr, ":")
	testenv.Start(t, "--replicaof", host, port, "--primaryauth", "of-servers")
	sentinel := testenv.Ours.StartSentinel(t, "sentinel monitor m "+host+" "+port+" 1", "sentinel auth-pass m of-servers")
	do(t, primary, "CONFIG", "SET", "requirepass", "of-servers")
	do(t, sentinel, "ACL", "SETUSER", "default", "resetpass", ">of-sentinels")
	login := client.Local()
	login.Password, login.Auth = "of-servers", true
	g, err := sentinels.New(sentinel.Addr, "", "of-sentinels", login)
	if err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, 30*time.Second, "topology shows a lag", func() bool {
		var text strings.Builder
		return g.View(&text, []string{"topology"}, false) == nil && strings.Contains(text.String(), "bytes behind")
	})
}

func TestTopologyShowsTheLagOfANamedReplica(t *testing.T) {
	t.Parallel()
	host, port, _ := strings.Cut(testenv.Start(t, "--repl-diskless-sync-delay", "0").Addr, ":")
	testenv.Start(t, "--replicaof", host, port, "--replica-announce-ip", "localhost")
	sentinel := testenv.Ours.StartSentinel(t, "sentinel resolve-hostnames yes", "sentinel monitor m "+host+" "+port+" 1")
	g, _ := sentinels.New(sentinel.Addr, "", "", client.Local())
	testenv.Eventually(t, 30*time.Second, "topology shows a lag beside an IP address", func() bool {
		var text strings.Builder
		err := g.View(&text, []string{"topology"}, false)
		return err == nil && strings.Contains(text.String(), "bytes behind") && !strings.Contains(text.String(), "localhost")
	})
}

// TestStatusShowsEverySentinelsProblems lists a healthy sentinel first, then one with a wrong password and a dead one.
func TestStatusShowsEverySentinelsProblems(t *testing.T) {
	host, port, _ := strings.Cut(testenv.Start(t, "--requirepass", "right").Addr, ":")
	watch := "sentinel monitor m " + host + " " + port + " 1"
	healthy := testenv.Ours.StartSentinel(t, watch, "sentinel auth-pass m right")
	lockedOut := testenv.Ours.StartSentinel(t, watch, "sentinel auth-pass m wrong")
	g, err := sentinels.New(healthy.Addr+","+lockedOut.Addr+",127.0.0.1:1", "", "", client.Local())
	if err != nil {
		t.Fatal(err)
	}
	want := regexp.MustCompile(`(?s)\nsentinel ` + lockedOut.Addr + `: m: [^\n]*auth-pass.*\nsentinel 127.0.0.1:1: `)
	testenv.Eventually(t, 30*time.Second, "status names both", func() bool {
		var text strings.Builder
		return g.View(&text, []string{"status"}, false) == nil && want.MatchString(text.String())
	})
}

func TestStatusAsksOnIfASentinelListsNothing(t *testing.T) {
	broken := fake(t, map[string]string{
		"PING": "+PONG", "SENTINEL QUORUM STATUS": "*2\r\n+voters\r\n+0", "SENTINEL LOCAL MASTERS": "?",
	})
	working := testenv.Ours.StartSentinel(t, "sentinel monitor m 127.0.0.1 1 1")
	g, err := sentinels.New(broken+","+working.Addr, "", "", client.Local())
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	if err := g.View(&text, []string{"status"}, false); err != nil || !strings.Contains(text.String(), "\nm: ") {
		t.Errorf("status ends with %v after:\n%s", err, &text)
	}
}

func TestStatusCountsManyPrimaries(t *testing.T) {
	host, port, _ := strings.Cut(testenv.Start(t).Addr, ":")
	lines := []string{"sentinel bootstrap-expect 1"}
	for _, name := range []string{"a", "b", "c", "d"} {
		lines = append(lines, "sentinel monitor "+name+" "+host+" "+port+" 1")
	}
	g, err := sentinels.New(testenv.Ours.StartSentinel(t, lines...).Addr, "", "", client.Local())
	if err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, 30*time.Second, "the member's row counts its primaries", func() bool {
		var text strings.Builder
		return g.View(&text, []string{"status"}, false) == nil &&
			regexp.MustCompile(`ms +4 primaries\n`).MatchString(text.String())
	})
}

// do sends one command that has to succeed, and returns the text of its reply.
func do(t *testing.T, s *testenv.Server, words ...string) string {
	t.Helper()
	target := client.Local()
	host, port, _ := strings.Cut(s.Addr, ":")
	target.Host, target.Port = host, options.Atoi(port)
	conn, err := client.Dial(&target)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	v, err := conn.Do(words...)
	if err != nil || v.IsError() {
		t.Fatalf("%v: %v %s", words, err, v.Str)
	}
	return v.Str
}
