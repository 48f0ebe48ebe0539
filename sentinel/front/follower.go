package front

import (
	"context"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"valkey/sentinel/link"
)

// route is where clients go, until it ends.
type route struct {
	primary string          // host:port; "" while none is known
	why     string          // no primary is known
	ctx     context.Context // ends when another route takes its place
	end     context.CancelFunc

	support       atomic.Pointer[support]   // It is nil until a dispatcher has asked the primary.
	refusedLinkAt atomic.Pointer[time.Time] // It is nil unless the primary has refused a link.
}

// The questions of one round, by their number on a link. A stock or older sentinel that drives a failover has the old
// primary in its record, so the address has a question of its own. That is asked before and after the epoch, to show
// that the two belong together.
const (
	askLogin = iota
	askBefore
	askEpoch
	askAfter
)

// source is the connection to one sentinel.
type source struct {
	Address
	dialled [2]bool // by link.Role: the connection is up, or being made
	up      bool    // the one for commands is up
	askedAt time.Time
	asking  bool // a round has no answer yet
	again   bool // an event has come since that round began

	before  string // the answers of the round so far
	epoch   uint64
	refusal string
}

// follower keeps the route by asking every sentinel: periodically, and at once when one announces a new primary. One
// goroutine runs it; any may read the route.
type follower struct {
	options *Options
	log     zerolog.Logger
	moved   func(old *route) // is called after a route has been replaced
	links   *link.Links
	sources []source // the index is the number of the link
	views   []view   // likewise
	route   atomic.Pointer[route]

	downAfter atomic.Int64 // A sentinel has last given this duration for a strict fleet, or it is 0.

	tlsTrouble      string // why the certificate files were unusable at the last dial
	hasWarnedOfWait bool
}

func newFollower(ctx context.Context, o *Options, moved func(old *route)) *follower {
	f := &follower{options: o, log: o.Log, moved: moved, links: link.New(link.Dialer{})}
	for _, a := range o.Sentinels {
		f.sources, f.views = append(f.sources, source{Address: a}), append(f.views, view{trouble: unasked})
	}
	f.publish(ctx)
	return f
}

// run follows the sentinels until ctx ends.
func (f *follower) run(ctx context.Context) {
	defer f.links.Close()
	ticks := time.NewTicker(askPeriod)
	defer ticks.Stop()
	for f.tend(); ; f.publish(ctx) {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
			f.tend()
		case e := <-f.links.Events():
			if f.links.Take(e) {
				f.take(e)
			}
		}
	}
}

// tend makes the missing connections, gives up silent ones, and asks on the others.
func (f *follower) tend() {
	for n := range f.sources {
		s := &f.sources[n]
		if s.asking && time.Since(s.askedAt) > answerMax {
			f.lose(n, "does not answer")
		}
		if !s.dialled[link.Commands] {
			f.dial(n, link.Commands)
		}
		// A sentinel that refuses the subscription is merely polled, so that is tried only once for each connection.
		if s.up && !s.dialled[link.PubSub] {
			f.dial(n, link.PubSub, append(f.login(), []string{"SUBSCRIBE", "+switch-master", "+promoted-slave"})...)
		}
		f.ask(n)
	}
}

func (f *follower) dial(n int, role link.Role, setup ...[]string) {
	s := &f.sources[n]
	s.dialled[role] = true
	f.renewTLS()
	f.links.Connect(link.Target{Link: uint64(n), Role: role, Host: s.Host, Port: s.Port, Setup: setup})
}

// renewTLS has the next connection use the certificates as they are now, and logs new trouble with them.
func (f *follower) renewTLS() {
	if f.options.TLS == nil {
		return
	}
	config, err := f.options.TLS()
	f.links.SetDialer(link.Dialer{TLS: config})
	f.tlsTrouble = reportTLS(f.log, f.tlsTrouble, err)
}

// login is the AUTH command, if there is a password.
func (f *follower) login() [][]string {
	switch o := f.options; {
	case o.Password == "":
		return nil
	case o.User == "":
		return [][]string{{"AUTH", o.Password}}
	default:
		return [][]string{{"AUTH", o.User, o.Password}}
	}
}

// lose closes the connections to a sentinel; tend makes them again.
func (f *follower) lose(n int, why string) {
	f.links.Disconnect(uint64(n), link.Commands)
	f.links.Disconnect(uint64(n), link.PubSub)
	f.sources[n] = source{Address: f.sources[n].Address}
	f.note(n, why)
}

// note records how a sentinel's last question went, and logs a change.
func (f *follower) note(n int, trouble string) {
	v, at := &f.views[n], f.sources[n].String()
	if trouble != "" && (v.trouble == "" || v.trouble == unasked) {
		f.log.Warn().Str("sentinel", at).Str("cause", trouble).Msg("A sentinel does not name the primary")
	} else if trouble == "" && v.trouble != "" {
		f.log.Info().Str("sentinel", at).Msg("A sentinel names the primary")
	}
	v.trouble = trouble
}

const unasked = "has not answered yet"

// ask begins a round of questions, unless one is under way.
func (f *follower) ask(n int) {
	s := &f.sources[n]
	if !s.up || s.asking {
		return
	}
	s.asking = true
	s.again = false
	s.askedAt = time.Now()
	s.refusal = ""
	address := [][]string{{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", f.options.Name}}
	f.links.Send(uint64(n), askBefore, address)
	f.links.Send(uint64(n), askEpoch, [][]string{{"SENTINEL", "MASTER", f.options.Name}})
	f.links.Send(uint64(n), askAfter, address)
}

// take handles what a connection reports.
func (f *follower) take(e link.Event) {
	n := int(e.Link)
	switch s := &f.sources[n]; {
	case e.Role == link.PubSub && e.Kind == link.Down:
		s.dialled[link.PubSub] = strings.Contains(e.Text, "subscription is refused")
	case e.Role == link.PubSub:
		if e.Kind == link.Up || strings.Contains(e.Text, f.options.Name) {
			s.again = true
			f.ask(n)
		}
	case e.Kind == link.Down:
		f.lose(n, e.Text)
	case e.Kind == link.Up:
		s.up = true
		f.links.Send(e.Link, askLogin, f.login())
		f.ask(n)
	default:
		f.answered(n, e)
	}
}

// answered takes in the reply to one question.
func (f *follower) answered(n int, e link.Event) {
	s, address := &f.sources[n], ""
	why, refused := strings.CutPrefix(e.Text, "-")
	if refused && s.refusal == "" {
		s.refusal = why
	}
	if len(e.Items) == 2 {
		address = net.JoinHostPort(e.Items[0], e.Items[1])
	}
	switch e.Seq {
	case askLogin:
		if strings.HasPrefix(why, "WRONGPASS") { // not so the refusal of a sentinel that needs no password
			f.lose(n, why)
		}
		s.refusal = ""
	case askBefore:
		s.before = address
	case askEpoch:
		f.readRecord(s, e.Items)
	case askAfter:
		f.conclude(n, address)
	}
}

// readRecord takes the reply to "SENTINEL MASTER". Garbage counts as 0, so its epoch ranks last.
func (f *follower) readRecord(s *source, items []string) {
	number := func(field string) (n uint64) {
		for pair := range slices.Chunk(items, 2) {
			if len(pair) == 2 && pair[0] == field {
				n, _ = strconv.ParseUint(pair[1], 10, 64)
			}
		}
		return n
	}
	s.epoch = number("config-epoch")
	if !f.options.KeepSessions || number("min-sync-replicas") == 0 {
		return
	}
	downAfter := time.Duration(min(number("down-after-milliseconds"), math.MaxInt32)) * time.Millisecond
	f.downAfter.Store(int64(downAfter))
	if f.options.Wait <= downAfter && !f.hasWarnedOfWait {
		f.hasWarnedOfWait = true
		f.log.Warn().Stringer("wait", f.options.Wait).Stringer("down_after", downAfter).
			Msg("A failover may outlast --wait-milliseconds, and fail clients that wait for it. Raise that option")
	}
}

// conclude ends a round with the address that its last question got.
func (f *follower) conclude(n int, address string) {
	s, v := &f.sources[n], &f.views[n]
	switch s.asking = false; {
	case s.refusal != "":
		f.note(n, s.refusal)
	case address == "":
		f.note(n, "names no address")
	case address == s.before:
		f.note(n, "")
		v.primary = address
		v.epoch = s.epoch
		v.heardAt = time.Now()
	}
	if s.again {
		f.ask(n)
	}
}

// publish replaces the route if the views call for another.
func (f *follower) publish(ctx context.Context) {
	old, next := f.route.Load(), &route{}
	if old == nil {
		old = &route{end: func() {}}
	}
	if next.primary = choose(f.views, old.primary, time.Now()); next.primary == "" {
		var troubles []string
		for n, v := range f.views {
			troubles = append(troubles, "sentinel "+f.sources[n].String()+": "+v.trouble)
		}
		next.why = strings.Join(troubles, "; ")
	}
	if next.primary == old.primary && next.why == old.why {
		return
	}
	next.ctx, next.end = context.WithCancel(ctx)
	old.end() // first, so that two routes are never alive
	f.route.Store(next)
	if old.ctx != nil {
		f.moved(old)
	}
	if next.primary != "" {
		f.log.Warn().Str("primary", next.primary).Msg("Forwarding to a new primary")
	}
}
