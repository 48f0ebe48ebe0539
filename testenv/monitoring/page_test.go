//go:build e2e

package monitoring

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"valkey/testenv"
	"valkey/testenv/browser"
	"valkey/testenv/ha"
)

var screenshots = flag.String("screenshots", "", "folder for pictures of the page")

// tab is the page in a browser.
type tab struct {
	*testing.T
	ctx context.Context
}

func (b tab) do(actions ...chromedp.Action[chromedp.Void]) {
	b.Helper()
	if err := chromedp.Do(b.ctx, actions...); err != nil {
		b.Fatal(err)
	}
}

// eval is the value of an expression, as text.
func (b tab) eval(expression string) string {
	b.Helper()
	text, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("String("+expression+")"))
	if err != nil {
		b.Fatalf("%s: %v", expression, err)
	}
	return text
}

// text is what the visible elements that match a selector say, a line each.
func (b tab) text(selector string) string {
	b.Helper()
	return b.eval(fmt.Sprintf(`[...document.querySelectorAll(%q)].filter(e => e.checkVisibility())`+
		`.map(e => e.textContent).join("\n")`, selector))
}

// shows waits until the elements that match a selector contain all texts.
func (b tab) shows(selector string, texts ...string) {
	b.Helper()
	got, ok := "", false
	defer func() {
		if !ok {
			b.Logf("%s showed %q, on the page %.600q", selector, got, b.eval("document.body.innerText"))
		}
	}()
	testenv.Eventually(b, patience, fmt.Sprintf("%s shows %q", selector, texts), func() bool {
		got = b.text(selector)
		ok = !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(got, text) })
		return ok
	})
}

// advisesNoForce checks that the page does not mention FORCE, even in collapsed sections.
func (b tab) advisesNoForce() {
	b.Helper()
	if text := b.eval("document.body.textContent"); strings.Contains(text, "FORCE") {
		b.Errorf("beside a healthy primary, the page says %q", text)
	}
}

// prefer sets the colour scheme of the system.
func (b tab) prefer(scheme string) {
	b.Helper()
	if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
	}); err != nil {
		b.Fatal(err)
	}
}

// look checks that the page is no wider than the window, and saves a screenshot if -screenshots is set.
func (b tab) look(name string) {
	b.Helper()
	if b.eval("document.documentElement.scrollWidth > innerWidth") != "false" {
		b.Errorf("%s: the page is wider than the window", name)
	}
	if *screenshots != "" {
		write(b.T, filepath.Join(*screenshots, name+".png"), string(must(chromedp.Run(b.ctx, chromedp.CaptureScreenshot()))))
	}
}

func TestPage(t *testing.T) {
	t.Parallel()
	ctx, stop, err := browser.Start(t.Context())
	if errors.Is(err, browser.ErrMissing) {
		t.Skip("SKIPPED:", err)
	} else if err != nil {
		t.Fatal(err)
	}
	console, complaints := chromedp.Console(ctx), make(chan []string)
	go func() { // ends with the browser
		var all []string
		for m, err := range console {
			// Requests fail where the test kills a sentinel, or asks for a name that it does not watch.
			if err == nil && !strings.HasPrefix(m.Text, "Failed to load resource") {
				all = append(all, m.Text)
			}
		}
		complaints <- all
	}()
	t.Run("failover", func(t *testing.T) { pageOfFailover(tab{t, ctx}) })
	t.Run("risks", func(t *testing.T) { pageOfRisks(tab{t, ctx}) })
	t.Run("archive", func(t *testing.T) { pageOfArchive(tab{t, ctx}) })
	t.Run("move", func(t *testing.T) { pageOfMove(tab{t, ctx}) })
	t.Run("200 primaries", func(t *testing.T) { pageOfMany(tab{t, ctx}) })
	t.Run("shards", func(t *testing.T) { pageOfShards(tab{t, ctx}) })
	stop()
	for _, text := range <-complaints { // These are JavaScript exceptions and violations of the content security policy.
		t.Error("the browser says:", text)
	}
}

func pageOfRisks(b tab) {
	f, primary := startFleet(b.T, true)
	sentinel := f.Sentinels[0]
	set := ha.Record(must(ha.Ask(sentinel, patience, "SENTINEL", "PRIMARY", ha.Name)))["sync-set"]
	b.do(chromedp.EmulateViewport(1200, 1000), chromedp.Navigate(sentinel.URL("/")))
	b.shows("#decisions", "issues the in-sync set #")
	if text := b.text("main"); strings.Contains(text, strings.Split(set, ".")[1]) {
		b.Errorf("an id is not folded: %s", text)
	}
	testenv.Eventually(b, patience, "a stranded front port shows", func() bool {
		do(b.T, primary, "QUIT", "STRANDED", 6400)
		return strings.Contains(b.text("main"), "Reaches no sentinel")
	})
	b.shows("#heading, #answers", "At risk", "1 of 1 known front port may not follow a failover")
	do(b.T, sentinel, "SENTINEL", "SET", ha.Name, "quorum", 3)
	b.shows("#verdict, #answers", "would not survive the loss of a machine", "Without 127.0.0.1:", "Remedy: ")
	b.look("at-risk")
	b.do(chromedp.Click(chromedp.CSS("#ids")))
	b.shows("#decisions", set)
}

func pageOfFailover(b tab) {
	f, old := startFleet(b.T, false)
	sentinel := f.Sentinels[0]
	b.prefer("light")
	b.do(chromedp.EmulateViewport(1200, 860), chromedp.Navigate(sentinel.URL("/")))
	b.shows("#verdict", "The primary is up", "No archive is known")
	b.shows("#answers", "No front port is known", "Ready to fail over", "3 of 3 sentinels", "2 of 2 replicas")
	b.shows(".primary", old.Addr)
	b.shows(".replicas", without(f.Servers, old)[0].Addr, without(f.Servers, old)[1].Addr, "lag ")
	b.shows(".sentinels", append(f.SentinelAddrs(), "leader")...)
	b.shows("#live", "Live")
	b.look("healthy")

	f.Crash(b.T, old)
	next := successor(b.T, f, old)
	b.shows(".primary", next.Addr)
	b.shows("#timeline", "Completed", "Reported down", "Quorum agrees", "New primary confirmed", next.Addr, " ms")
	b.shows(".evidence", next.Addr+" priority 100")
	b.shows(".replicas .bad", old.Addr, "Not answering")
	b.shows("#heading, #answers", "Degraded", "1 of 2 replicas")
	b.shows("#problems", old.Addr+" cannot be reached", "Remedy: ")
	// The sentinel makes a remark of that after some seconds, which the page shows once the server is back.
	await(b.T, sentinel.URL("/history/"+ha.Name), 200, `"problem":"the replica `+old.Addr+" cannot be reached")
	b.look("failed-over")
	if err := f.Start(old); err != nil {
		b.Fatal(err)
	}

	// The replicas are paused below, so the coordinated failover has to wait for them, and the test has time to see it on
	// the page.
	primary := f.Settle(b.T)
	b.shows("#heading, #timeline", "Healthy", "Quorum agrees")
	b.shows("#decisions", "The replica "+old.Addr+" cannot be reached")
	if dated := `^(\d{4}-\d\d-\d\d [\d:.]+\n?)+$`; !regexp.MustCompile(dated).MatchString(b.text("time")) {
		b.Errorf("times lack their date: %s", b.text("time"))
	}
	b.look("recovered")
	replicas := without(f.Servers, primary)
	for _, n := range replicas {
		do(b.T, n, "CLIENT", "PAUSE", 600_000, "WRITE")
	}
	do(b.T, primary, "SET", "key", "value")
	target := without(replicas, old)[0] // the sentinels may not know yet that the old primary has the data again
	b.prefer("dark")
	do(b.T, sentinel, "SENTINEL", "FAILOVER", ha.Name, "COORDINATED", "TO", "127.0.0.1",
		strings.TrimPrefix(target.Addr, "127.0.0.1:"))
	b.shows("main", "A failover to "+target.Addr+" is under way", "Promoting the replica")
	began := b.text(".step-now .ms")
	testenv.Eventually(b, patience, "the clock runs", func() bool { return b.text(".step-now .ms") != began })
	b.look("failing-over")
	for _, n := range replicas {
		do(b.T, n, "CLIENT", "UNPAUSE")
	}
	b.shows("#heading", "Healthy")

	do(b.T, sentinel, "SENTINEL", "PAUSE", ha.Name, 3600, "<b>kernel</b> upgrade")
	b.shows("#answers", "paused by an operator, and resume in 60 min")
	b.shows("#problems", "<b>kernel</b> upgrade", "SENTINEL RESUME")
	b.shows("#heading", "Paused")
	want(b.T, sentinel.URL("/quorum/"+ha.Name), 503, "paused")
	want(b.T, sentinel.URL("/metrics"), 200, `redis_sentinel_failover_paused{master_name="mymaster"} 1`)
	b.look("paused")
	do(b.T, sentinel, "SENTINEL", "RESUME", ha.Name)
	do(b.T, sentinel, "SENTINEL", "SET", ha.Name, "crash-after-milliseconds", 200)
	b.shows("main", "Ready to fail over", "Crash after200 ms")

	f.Crash(b.T, without(f.Servers, target)...)
	b.shows("#answers", "No failover is possible: no replica can be promoted.")
	b.shows("#problems", "Remedy: repair one.")
	b.advisesNoForce()
	b.look("unprotected")

	f.Crash(b.T, f.Sentinels[1:]...)
	b.shows("#answers", "No failover is possible: no leader")
	b.advisesNoForce()
	b.shows("#banner", "may be out of date")
	want(b.T, sentinel.URL("/quorum/"+ha.Name), 503, "NOQUORUM")
	want(b.T, sentinel.URL("/ready"), 503, "no contact with a majority")
	b.look("cut-off")
	b.do(chromedp.EmulateViewport(390, 1200))
	b.look("phone")
	f.Crash(b.T, sentinel)
	b.shows("#banner", "cannot be read")
}

func pageOfMany(b tab) {
	const token = "a-long-secret"
	server, replica := testenv.Start(b, "--repl-diskless-sync-delay", "0"), testenv.Start(b)
	testenv.Follow(b, replica.Client(b), server.Addr)
	testenv.Linked(b, replica.Client(b))
	names := slices.Clone(hostileNames)
	for len(names) < 199 {
		names = append(names, fmt.Sprint("orders-", len(names)))
	}
	lone := strings.Replace(testenv.Start(b).Addr, ":", " ", 1)
	address := startWatcher(b.T, server.Addr, names, "http-token "+token, "sentinel monitor sessions "+lone+" 1")
	await(b.T, "http://"+address+"/", 401, "http-token")
	b.prefer("light")
	b.do(chromedp.EmulateViewport(1400, 860), chromedp.Navigate("http://anyone:"+token+"@"+address+"/"))
	b.shows("#tally", "200 primaries, 1 in trouble")
	b.shows("#overview tbody:first-child", "No failover is possible: no replica is known.", "sessions", "Unprotected")
	b.shows("#overview th", "would survive the loss of a server. No archive is known.199 primaries")
	b.look("overview")
	if n := b.eval(`document.querySelectorAll("#overview img").length`); n != "0" {
		b.Errorf("names have made %s elements", n)
	}
	b.do(chromedp.Click(chromedp.CSS("#overview a")))
	b.shows("#list li:first-child", "sessions", "unprotected")
	b.shows("#answers", "No failover is possible")
	b.shows("#live", "Live")
	b.look("many")

	// chromedp types the slash even though the page has handled that key as a shortcut, hence the backspace.
	b.do(chromedp.KeyEvent("/"), chromedp.KeyEvent(kb.Backspace), chromedp.KeyEvent("orders-15"+kb.Enter))
	b.shows("#tally", "11 of 200 match")
	b.shows("h1", "orders-15")
	b.do(chromedp.KeyEvent(kb.ArrowDown), chromedp.KeyEvent(kb.ArrowDown))
	b.shows("h1", "orders-151")
	b.do(chromedp.KeyEvent(kb.End))
	// Which row is last depends on the primaries' states.
	b.shows(`#list:focus li:last-child[aria-selected="true"]`, "orders-15")
	b.do(chromedp.KeyEvent("/"), chromedp.KeyEvent(kb.Backspace))
	b.shows("#tally", "200 primaries")

	light := b.eval("getComputedStyle(document.body).backgroundColor")
	b.prefer("dark")
	if b.eval("getComputedStyle(document.body).backgroundColor") == light {
		b.Error("dark looks like light")
	}
	shown := map[string]string{`"},{\`: `"},{\\`, "\u202egnp.exe": `\u202egnp.exe`, "\xff": `\xff`, `\xff`: `\\xff`}
	for _, name := range hostileNames {
		text := cmp.Or(shown[name], name)
		b.eval(fmt.Sprintf(`[...document.querySelectorAll("#list .name")].find(e => e.textContent === %q).click()`, text))
		testenv.Eventually(b, patience, "the heading is "+text, func() bool { return b.text("h1") == text })
	}
	b.look("hostile")
	if n := b.eval(`document.querySelectorAll(".columns img").length`); n != "0" {
		b.Errorf("names have made %s elements", n)
	}
	b.do(chromedp.Click(chromedp.CSS("#theme")))
	if b.eval("getComputedStyle(document.body).backgroundColor") != light {
		b.Error("the button does not override the system's scheme")
	}
	b.eval(`location.hash = "no-such-name"`)
	b.shows("#empty", "does not watch that primary")
	b.do(chromedp.Click(chromedp.CSS("#all")))
	b.shows("#overview", "orders-198")
}

func pageOfShards(b tab) {
	c := ha.StartStrictCluster(b.T, ha.Options{HTTP: true}, 2)
	b.do(chromedp.EmulateViewport(1200, 860), chromedp.Navigate(c.Shards[0].Sentinels[0].URL("/")))
	b.shows("#clusters", "2 shards", "All 16,384 slots are served", "0–8191", "8192–16383", c.Shards[1].Name())
	b.look("shards")
}
