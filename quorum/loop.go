package quorum

import (
	"context"
	"slices"
	"sync"
	"time"

	"valkey/internal/backoff"
	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// loop is the state that Run's goroutine owns, apart from the Raft node.
type loop struct {
	g *Group
	// ctx ends when Run does.
	ctx context.Context
	// tasks tracks every goroutine that Run has started.
	tasks sync.WaitGroup
	links map[string]*link
	// probes holds the links to static peers whose myid is not known yet, by address.
	probes   map[string]*link
	incoming map[string]*accepted
	// accepted counts the incoming connections that are being served.
	accepted int
	// sending marks the peers to which a snapshot is being sent.
	sending map[string]bool
	// gone reports incoming connections that have ended.
	gone chan *accepted
	// receiving is the connection on which a snapshot is being received, or nil.
	receiving *accepted
	relinked  time.Duration
	// told is when each rate-limited event was last logged, by kind and peer.
	told     map[string]time.Duration
	versions versions
}

// Run runs the member until ctx ends. Links and files are closed when it returns. It may be called only once.
func (g *Group) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	l := &loop{
		g: g, ctx: ctx, links: map[string]*link{}, probes: map[string]*link{}, incoming: map[string]*accepted{},
		sending: map[string]bool{}, gone: make(chan *accepted), told: map[string]time.Duration{},
		versions: versions{spoken: map[string]spoken{}, legacy: map[string]time.Duration{}},
	}
	for _, id := range g.versions.Load().legacy {
		l.versions.legacy[id] = g.now()
	}
	l.spawn(l.write)
	l.spawn(l.keepLegacy)
	l.run()
	close(g.done)
	cancel()
	for len(g.arrived) > 0 {
		(<-g.arrived).conn.Close()
	}
	l.tasks.Wait()
	if len(g.legacyUnsaved) > 0 {
		g.saveLegacy()
	}
	return g.disk.close()
}

// spawn starts a goroutine that ends soon after ctx does; Run waits for it.
func (l *loop) spawn(f func()) { l.tasks.Go(f) }

// run is the event loop: it passes inputs to the node one at a time, and carries out the node's effects.
func (l *loop) run() {
	g := l.g
	ticks := g.opts.Ticks
	if ticks == nil {
		own := time.NewTicker(TickEvery)
		defer own.Stop()
		ticks = own.C
	}
	l.act()
	l.relink()
	l.reviewVersions()
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-ticks:
			for _, in := range g.told() {
				l.take(in)
			}
			for range ticksAtOnce {
				g.node.Step(g.now(), core.Tick{})
			}
			if now := g.now(); now-l.relinked >= relinkEvery {
				l.relinked = now
				l.relink()
				l.reviewVersions()
			}
		case in := <-g.inbox:
			l.take(in)
			l.drain()
		case <-g.written:
			g.node.Step(g.now(), core.Written{})
		case c := <-g.arrived:
			l.serve(c)
			continue
		case a := <-l.gone:
			l.ended(a)
		case f := <-g.calls:
			f()
			continue
		}
		l.act()
	}
}

// drain passes the other queued inputs to the node, so that one write and one round of messages serve them all.
func (l *loop) drain() {
	for range inboxMax {
		select {
		case in := <-l.g.inbox:
			l.take(in)
		default:
			return
		}
	}
}

func (l *loop) take(in core.Input) {
	if sent, ok := in.(core.SnapshotSent); ok {
		delete(l.sending, sent.ID)
	}
	l.g.node.Step(l.g.now(), in)
	if _, ok := in.(core.Saw); ok {
		l.relink()
	}
}

// act carries out the node's effects. The write goes first, so that the disk works while messages are encoded. That is
// safe because the node withholds any message that depends on the write until it is durable.
func (l *loop) act() {
	g := l.g
	e := g.node.Take()
	if len(e.Write) > 0 {
		g.writes <- e.Write // This never blocks, as the node has at most one write under way.
	}
	for _, s := range e.Sends {
		l.send(s)
	}
	if slices.ContainsFunc(e.Events, addsMembers) {
		l.relink() // Messages from the new members must be accepted from now on.
	}
	g.publish() // Publish before the callbacks, which may read the status.
	if e.Applied && g.opts.Applied != nil {
		g.opts.Applied()
	}
	for _, a := range e.Answers {
		a.Token.(*call).answer <- a
	}
	for _, ev := range e.Events {
		l.tell(ev)
	}
}

// addsMembers reports whether e means that this member has learned of new members.
func addsMembers(e core.Event) bool {
	return e.Kind == core.EventFormed || e.Kind == core.EventJoined || e.Kind == core.EventLearner
}

// write is the writer goroutine, the only one that waits for the log's disk. It retries a failed write, as a new file,
// for as long as it takes. Meanwhile no message that depends on the write is sent, and a leader steps down.
func (l *loop) write() {
	for {
		var batches []wire.Batch
		select {
		case <-l.ctx.Done():
			return
		case batches = <-l.g.writes:
		}
		err := l.g.disk.append(batches)
		for pause := retryFirst; err != nil; pause = backoff.Next(pause, retryFirst, retryMax) {
			l.g.probe.logError.Store(new(err))
			l.g.opts.Log.Error().Err(err).
				Msg("The log of the sentinels' group cannot be written; this one does not vote until it can")
			if !l.pause(pause) {
				return
			}
			err = l.g.disk.rewrite()
		}
		l.g.probe.logError.Store(nil)
		l.g.written <- struct{}{} // This never blocks: the loop receives it before the node begins another write.
	}
}

// pause sleeps for d. It returns false if Run ends first.
func (l *loop) pause(d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-l.ctx.Done():
		return false
	}
}
