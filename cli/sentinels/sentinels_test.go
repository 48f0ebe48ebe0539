package sentinels_test

import (
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/cli/client"
	"valkey/cli/sentinels"
	"valkey/testenv"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

func TestAddresses(t *testing.T) {
	for list, ok := range map[string]bool{"a:1": true, "a:1,[::1]:2": true, "a": false, "": false, "a:1,": false,
		"a:port": false} {
		if _, err := sentinels.New(list, "", client.Local()); (err == nil) != ok {
			t.Errorf("%q: %v", list, err)
		}
	}
}

// TestSentinelsAreAsked follows a primary through a sentinel behind one that is not there, and looks at the views.
func TestSentinelsAreAsked(t *testing.T) {
	server := testenv.Start(t)
	host, port, _ := strings.Cut(server.Addr, ":")
	sentinel := testenv.Ours.StartSentinel(t, "sentinel monitor here "+host+" "+port+" 1")
	g, err := sentinels.New("127.0.0.1:1,"+sentinel.Addr, "", client.Local())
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
	stranger, _ := sentinels.New(sentinel.Addr, "nobody", client.Local())
	if _, _, err := stranger.Primary(); err == nil || !strings.Contains(err.Error(), "nobody") {
		t.Errorf("an unknown name: %v", err)
	}
}

// TestViewsSayWhenNoFailoverIsPossible kills the replica, and then two of three sentinels. The survivor has
// consistent-reads, so it gives its view only as LOCAL.
func TestViewsSayWhenNoFailoverIsPossible(t *testing.T) {
	primary := testenv.Start(t, "--repl-diskless-sync-delay", "0")
	host, port, _ := strings.Cut(primary.Addr, ":")
	replica := testenv.Start(t, "--replicaof", host, port)
	var all []*testenv.Server
	for range 3 {
		all = append(all, testenv.Ours.StartSentinel(t, "sentinel monitor m "+host+" "+port+" 2",
			"sentinel consistent-reads yes"))
	}
	g, err := sentinels.New(all[0].Addr+",127.0.0.1:1", "", client.Local())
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
