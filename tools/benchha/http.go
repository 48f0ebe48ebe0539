package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/chromedp/chromedp"

	"valkey/testenv"
	"valkey/testenv/browser"
	"valkey/testenv/ha"
)

const (
	httpRoundsMax = 8
	scrapeClients = 10_000
	scrapes       = 100
)

// measureHTTP measures how soon the HTTP endpoints show a failover, and how much a metrics scrape delays clients. Only
// our programs serve HTTP.
func measureHTTP(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder
	s := &side{name: "ours", figures: map[string][]float64{}}
	if s.fleet, err = ha.Create(dir, ha.Options{
		Servers: o.ours, Sentinels: o.ours, DownAfter: o.downAfter, HTTP: true, Lines: "maxclients 11000\n",
	}); err != nil {
		return err
	}
	defer s.fleet.Kill(syscall.SIGKILL, s.fleet.All()...) //nolint:errcheck // the figures are taken
	if err := s.fleet.Start(s.fleet.All()...); err != nil {
		return err
	}
	if err := errors.Join(s.scrapes(ctx), s.switches(ctx, min(o.rounds, httpRoundsMax))); err != nil {
		return err
	}
	report("http", []*side{s})
	return nil
}

// switches kills the primary rounds times while a browser, if one is installed, shows the first sentinel's page.
func (s *side) switches(ctx context.Context, rounds int) error {
	tab, stop, err := browser.Start(ctx)
	if errors.Is(err, browser.ErrMissing) {
		fmt.Println("SKIPPED the page:", err)
	} else if err != nil {
		return err
	} else {
		defer stop()
		if _, err := s.healthy(ctx); err != nil {
			return err
		}
		if err := chromedp.Do(tab, chromedp.Navigate(s.fleet.Sentinels[0].URL("/"))); err != nil {
			return err
		}
	}
	for range rounds {
		if err := s.switchOnce(ctx, tab); err != nil {
			return err
		}
	}
	return nil
}

// awaitPage is JavaScript that sets window.switched to a promise of the time of the first frame that shows another
// primary.
const awaitPage = `window.switched = new Promise(resolve => {
	const shown = () => document.querySelector(".primary .address").textContent, old = shown();
	new MutationObserver(() => shown() !== old && requestAnimationFrame(() => resolve(Date.now())))
		.observe(document.body, {subtree: true, childList: true});
}), 0`

// switchOnce kills the primary, and measures how long after the first sentinel's "+switch-master" the /primary endpoint
// and the page show the new one. Figures may be negative: the replica is promoted before that event, and the sentinel
// that runs the failover names it before the event too. tab is nil without a browser.
func (s *side) switchOnce(ctx, tab context.Context) error {
	f := s.fleet
	old, err := s.healthy(ctx)
	if err != nil {
		return err
	}
	events, err := testenv.Dial(f.Sentinels[0].Addr)
	if err != nil {
		return err
	}
	defer events.Close()
	if _, err := events.Call("SUBSCRIBE", "+switch-master"); err != nil {
		return err
	}
	if tab != nil {
		if _, err := chromedp.Run(tab, chromedp.Evaluate[int](awaitPage)); err != nil {
			return err
		}
	}
	if err := f.Kill(syscall.SIGKILL, old); err != nil {
		return err
	}
	var promoted time.Time
	var polling sync.WaitGroup
	polling.Go(func() { promoted = awaitPrimary(ctx, f, old) })
	_, err = events.ReadWithin(failoverMax)
	switched := time.Now()
	polling.Wait()
	if err != nil || promoted.IsZero() {
		return errors.Join(errors.New("there is no new primary"), err)
	}
	s.add("1 /primary after the event, ms", ms(promoted.Sub(switched)))
	if tab != nil {
		within, cancel := context.WithTimeout(tab, failoverMax)
		defer cancel()
		shownMs, err := chromedp.Run(within, chromedp.Evaluate[int64]("switched", chromedp.EvalAwaitPromise))
		if err != nil {
			return err
		}
		s.add("2 page after the event, ms", float64(shownMs-switched.UnixMilli()))
	}
	return f.Start(old)
}

// awaitPrimary returns the time at which a server other than old first answers /primary with 200, or the zero time if
// none does.
func awaitPrimary(ctx context.Context, f *ha.Fleet, old *ha.Node) time.Time {
	passes := func(n *ha.Node) bool {
		if n == old {
			return false
		}
		status, _ := ha.Get(n.URL("/primary"))
		return status == http.StatusOK
	}
	if await(ctx, watchEvery, testenv.Until(func() bool { return slices.ContainsFunc(f.Servers, passes) })) != nil {
		return time.Time{}
	}
	return time.Now()
}

var lockSeconds = regexp.MustCompile(`(?m)^redis_scrape_lock_seconds (.*)$`)

// scrapes fetches /metrics repeatedly from a primary with many clients and statistics of many commands. It records the
// lock time that the server reports, and what a client sees: the slowest PING during each scrape and, for comparison,
// during an INFO.
func (s *side) scrapes(ctx context.Context) error {
	primary, err := s.healthy(ctx)
	if err != nil {
		return err
	}
	clients := make([]*testenv.Client, scrapeClients)
	for i := range clients {
		if clients[i], err = testenv.Dial(primary.Addr); err != nil {
			return err
		}
		defer clients[i].Close()
		if _, err := clients[i].Call("PING"); err != nil {
			return err
		}
	}
	for name := range strings.FieldsSeq(`GET STRLEN INCR DECR TTL PTTL TYPE EXISTS DEL UNLINK PERSIST TOUCH DUMP GETDEL
		MGET LLEN LPOP RPOP SCARD SPOP SMEMBERS SUNION SINTER SDIFF HLEN HKEYS HVALS HGETALL ZCARD ZPOPMIN ZPOPMAX XLEN
		PFCOUNT BITCOUNT EXPIRETIME ECHO SORT KEYS GETEX HRANDFIELD`) {
		if _, err := clients[0].Call(name, "key"); err != nil {
			return err
		}
	}
	for range scrapes {
		var body string
		var failed error
		during, err := slowestPing(clients[0], func() { _, body = ha.Get(primary.URL("/metrics")) })
		duringInfo, err2 := slowestPing(clients[0], func() { _, failed = clients[1].Call("INFO", "everything") })
		m := lockSeconds.FindStringSubmatch(body)
		if err := errors.Join(err, err2, failed, testenv.Pause(ctx, 20*time.Millisecond)); err != nil || m == nil {
			return fmt.Errorf("the scrape gives %.100q: %w", body, err)
		}
		seconds, _ := strconv.ParseFloat(m[1], 64)
		s.add("3 lock per scrape, µs", seconds*1e6)
		s.add("4 slowest PING in a scrape, µs", 1e3*ms(during))
		s.add("5 slowest PING in an INFO, µs", 1e3*ms(duringInfo))
	}
	return nil
}

// slowestPing sends one PING after the other while work runs, and returns the slowest round trip.
func slowestPing(c *testenv.Client, work func()) (slowest time.Duration, err error) {
	done := make(chan struct{})
	go func() { // The goroutine ends with work, and is awaited below.
		defer close(done)
		work()
	}()
	for {
		began := time.Now()
		_, failed := c.Call("PING")
		slowest, err = max(slowest, time.Since(began)), cmp.Or(err, failed)
		select {
		case <-done:
			return slowest, err
		default:
		}
	}
}
