//go:build e2e

package monitoring

import (
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func startFront(t *testing.T, f *ha.Fleet) {
	t.Helper()
	testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-sentinel"), "front", "--name", ha.Name,
		"--sentinels", strings.Join(f.SentinelAddrs(), ","), "--port", must(testenv.FreePort())))
}

func startArchiver(t *testing.T, f *ha.Fleet) *testenv.Process {
	t.Helper()
	return testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-archive"), "run", "--sentinel", f.Sentinels[0].Addr,
		"--to", t.TempDir()))
}

func pageOfArchive(b tab) {
	f, old := startFleet(b.T, true)
	f.Crash(b.T, old) // The picture below has a failover.
	successor(b.T, f, old)
	if err := f.Start(old); err != nil {
		b.Fatal(err)
	}
	f.Settle(b.T)
	startFront(b.T, f)
	archiver := startArchiver(b.T, f)
	b.prefer("light")
	b.do(chromedp.EmulateViewport(1200, 1020), chromedp.Navigate(f.Sentinels[0].URL("/")))
	b.shows("#verdict .good", "Applications are served", "the data could be restored")
	b.look("archived") // This screenshot is the source of docs/guide/page.png.
	archiver.Kill()
	b.shows("#verdict .warn", "new writes are not archived")
	b.shows("#heading, #answers", "Archive at risk", "No archiver is connected", "Remedy: ")
	want(b.T, f.Sentinels[0].URL("/topology"), 200, `"state":"healthy"`)
	b.look("archiver-stopped")
}

// pageOfMove calls the first of four servers the old one.
func pageOfMove(b tab) {
	f := ha.Prepare(b.T, ha.Options{Size: 4, HTTP: true, Lines: "replica-priority 0\n"})
	old := f.Servers[0]
	if err := errors.Join(f.StartServers(b.Context()), f.Start(f.Sentinels...)); err != nil {
		b.Fatal(err)
	}
	host, port, _ := strings.Cut(old.Addr, ":")
	for _, s := range f.Sentinels {
		await(b.T, s.URL("/ready"), 200, "")
		do(b.T, s, "SENTINEL", "SET", ha.Name, "move-from", host, port)
	}
	b.do(chromedp.EmulateViewport(1200, 860), chromedp.Navigate(f.Sentinels[0].URL("/")))
	b.shows("#verdict .busy", "no protection until the cut-over")
	b.shows("#move", old.Addr, "follow: 3 of 3", "cut-over --dry-run")
	b.look("following")
	f.Crash(b.T, old)
	b.shows("#verdict .bad", "the old server is down")
	b.shows("#move", "cut-over --dead")
	b.do(chromedp.EmulateViewport(390, 1200))
	b.look("old-server-down")
}
