package primary

import (
	"slices"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
	"valkey/server/persist"
	"valkey/server/primary/core"
	"valkey/server/repl"
	"valkey/server/strict/barrier"
)

// Options are what a Primary needs.
type Options struct {
	Config   *configs.Config
	Engine   *engine.Engine
	Storage  *persist.Storage
	FS       vfs.FS
	Log      *shell.Log
	Wake     func()       // has the first loop tick soon; from any goroutine
	Pause    *shell.Pause // where a test stops the process, when a copy has been sent
	Awaited  func() bool  // whether clients wait for a full sync, which is not delayed then
	LacksSet func() bool  // It reports whether the server is a strict primary that has been given no set.
	Users    Users
	Sessions Sessions
}

// Primary is the server as those see it who copy it. The engine lock guards it; all methods want that.
type Primary struct {
	Options
	core    core.Primary
	history *repl.History
	aside   *repl.Aside // It is nil until the server has made receipts.

	copies       map[*core.Copy]*transfer // that go straight to replicas, until they are written
	reservations map[uint64]*reservation  // by the client that gets the snapshot
	// reservationTime is how long the stream is kept for a replica whose snapshot has been sent, or broken off.
	reservationTime time.Duration

	sent          atomic.Uint64 // bytes, to replicas
	nextSecondMs  clock.Instant
	sparesUntilMs clock.Instant // See sparesReceipts. It is 0 until the first full sync has been put off.
	quiet         bool          // see Feed
	usersDue      bool          // see AnnounceUsers
	asideDue      bool          // Messages have been sealed that the replicas were not told to pull.
	progress      bool          // a replica, or the append-only file, has got further
	grownTo       int64         // where the stream ended at the last look
	inFile        int64         // where the append-only file was
	ended         int64         // how many snapshots were over
}

// Open makes a zero Primary ready.
func (p *Primary) Open(o Options) {
	p.Options = o
	p.history = o.Engine.History
	p.reservationTime = reservationTime
	p.copies, p.reservations = make(map[*core.Copy]*transfer), make(map[uint64]*reservation)
}

// Feed ends a batch: what that has added to the stream goes out, and what is due is done. It returns when it has to run
// next. quiet says that the stream must not grow without need.
func (p *Primary) Feed(nowMs clock.Instant, quiet bool) (nextMs clock.Instant) {
	e, h := p.Engine, p.history
	p.quiet = quiet
	if nowMs >= p.nextSecondMs {
		p.nextSecondMs = nowMs + 1000
		p.second()
		h.Age()
		if p.aside != nil {
			p.aside.Age()
		}
	}
	if n := p.Storage.Jobs.Ended(); n != p.ended {
		p.ended = n
		p.step(core.Idle{})
	}
	if p.mayAsk() && e.Repl.TakeAcksWanted() { // else once it may
		p.Ask()
	}
	if p.usersDue {
		p.sendUsers()
	}
	if hasMessages, hasGrown := p.seal(), h.TakeGrown(); hasMessages || hasGrown || p.asideDue {
		p.asideDue = false
		p.pull()
	}
	h.Trim()
	p.lookAfterCopies()
	if at := p.Storage.Durable(); at != p.inFile {
		p.inFile, p.progress = at, true
	}
	if p.progress {
		p.progress = false
		e.Repl.RefreshGoodReplicas()
		e.CheckReplicaWaits()
	}
	return p.nextSecondMs
}

// pull has every replica's connection look for what is new in the stream.
func (p *Primary) pull() {
	for _, cl := range slices.Backward(p.Engine.Repl.Replicas()) { // one may be closed on the way
		f := followerOf(cl)
		if f.reader == nil {
			continue
		}
		if f.reader.Offset() < p.grownTo { // what this batch has added, nobody has had a chance to take
			p.Engine.Front.CheckOutput(cl)
		}
		if cl.CloseASAP {
			p.releaseReservation(cl.ID)
		}
		f.conn.Pull()
	}
	p.grownTo = p.history.Offset()
}

func (p *Primary) second() {
	for _, cl := range p.Engine.Repl.Replicas() {
		f := followerOf(cl)
		switch {
		case f.piece != nil:
			f.CopyAt, f.CopyWaits = f.piece.Offset(), f.piece.Waits()
		case f.file != nil:
			f.CopyAt, f.CopyWaits = int64(f.Taken()), true
		}
		f.Received = f.conn.NetIn()
		f.CopyBeside = f.State == session.ReplicaLoads &&
			slices.ContainsFunc(p.Engine.Repl.Replicas(), func(other *session.Client) bool { return other.ID == f.RDBClient })
	}
	p.step(core.Second{})
	p.expireReservations()
	p.renegotiate()
	p.Engine.CheckReplicaWaits() // the append-only file may have been switched off
}

// world is what the core is told of the server.
func (p *Primary) world() core.World {
	c := p.Config
	e := p.Engine
	s := p.Storage
	w := core.World{
		Saving: s.Running(persist.Save), Copying: s.Running(persist.Sync), Busy: s.Running() || e.Busy(),
		Replica: e.States.Any(state.Replica), Loading: s.Loading(),
		Keys: s.Keys(), Bytes: int64(e.Store.Used()), SlowSave: c.RdbKeySaveDelay != 0,
		Diskless: c.ReplDisklessSync, DelaySeconds: c.ReplDisklessSyncDelay, Enough: c.ReplDisklessSyncMaxReplicas,
		Timeout: c.ReplTimeout, PingPeriod: c.ReplPingReplicaPeriod,
		SavePoints: len(c.Save) > 0, Persistent: len(c.Save) > 0 || e.Effects.AOF() != nil, RemoveFiles: c.RdbDelSyncFiles,
		FileCodec: s.FileCodec(),
		Backlog:   p.history.Active(), BacklogTTL: c.ReplBacklogTtl, Quiet: p.quiet,
	}
	if p.Awaited() {
		w.DelaySeconds = 0
	}
	if c.MinSyncReplicas > 0 || p.history.RecordText() != "" {
		w.BacklogTTL = 0 // The position lives in the history, and a server that has left strict mode needs it to return.
	}
	if c.MinSyncReplicas > 0 && !barrier.Of(&e.Parts).Serves() {
		w.DelaySeconds = 0 // clients may be waiting for this replica
	}
	return w
}

// step has the core decide, and does what it says.
func (p *Primary) step(ev core.Event) {
	for _, a := range p.core.Step(ev, p.world(), p.Engine.Now()) {
		p.do(a)
	}
	p.Engine.Repl.RefreshGoodReplicas()
}

func (p *Primary) do(a core.Action) {
	switch a := a.(type) {
	case core.Note:
		level := session.LogNotice
		if a.Warning {
			level = session.LogWarning
		}
		p.Log.Line(level, a.Text)
	case core.Start:
		p.start(a)
	case core.Await:
		p.await(shellOf(a.F), a.Copy)
	case core.Refuse:
		shellOf(a.F).say(lineSaveFailed)
	case core.SendFile:
		p.sendFile(shellOf(a.F))
	case core.Stream:
		p.stream(shellOf(a.F))
	case core.SignOfLife:
		shellOf(a.F).say("\n")
	case core.Drop:
		p.Engine.Front.Kill(shellOf(a.F).client)
	case core.Dismiss:
		client := shellOf(a.F).client
		client.CloseAfter = true
		client.Link.Notify()
	case core.Abort:
		p.abort(a.Copy)
	case core.Ping:
		p.add(wirePing)
	case core.RemoveFile:
		_ = p.FS.Remove(p.Storage.DataFile()) // the next one replaces it
	case core.FreeBacklog: // without one the offset means nothing, so nobody may come back with the old id
		p.history.Outgrow()
		p.history.Stop()
	}
}

var (
	wirePing   = resp.AppendCommand(nil, "PING")
	wireGetAck = resp.AppendCommand(nil, "REPLCONF", "GETACK", "*")
)

// Ask asks all replicas how far they are.
func (p *Primary) Ask() { p.add(wireGetAck) }

// add appends what changes no data to the stream, unless strict mode forbids that. A replica adds nothing: its offsets
// must stay those of its primary.
func (p *Primary) add(wire []byte) {
	if p.Engine.Changes.Allows(change.Message) {
		p.history.Append(effects.AnyDB, wire)
	}
}

// AskIfQuiet is Ask unless the stream must not grow.
func (p *Primary) AskIfQuiet() {
	if p.mayAsk() {
		p.Ask()
	}
}

func (p *Primary) mayAsk() bool {
	e := p.Engine
	return len(e.Repl.Replicas()) > 0 && e.Changes.Allows(change.Heartbeat)
}

// Acknowledged is told that a replica has said how far it is.
func (p *Primary) Acknowledged(cl *session.Client) {
	p.progress = true
	f := followerOf(cl)
	if f == nil {
		return
	}
	p.lookAfterCopy(f) // it may have seen the end before we did
	p.step(core.Acked{F: &f.Follower})
}

// Dropped is told that a replica is gone.
func (p *Primary) Dropped(cl *session.Client) {
	f := followerOf(cl)
	f.conn.SetSource(nil)
	if f.reader != nil && !p.postpone(cl.ID) {
		p.history.End(f.reader)
	}
	if r := f.asideReader(); r != nil {
		p.aside.End(r)
	}
	f.endCopy()
	p.step(core.Gone{F: &f.Follower})
}

// DropAll closes the links to all replicas. They come back and ask how to go on.
func (p *Primary) DropAll() {
	for _, cl := range slices.Clone(p.Engine.Repl.Replicas()) {
		p.Engine.Front.Kill(cl)
	}
	for id := range p.reservations {
		p.releaseReservation(id)
	}
}

// Traffic is how many bytes were sent to replicas.
func (p *Primary) Traffic() uint64 { return p.sent.Load() }

// Lagging reports whether a replica lacks something that it may still get before the server ends.
func (p *Primary) Lagging() bool {
	return slices.ContainsFunc(p.Engine.Repl.Replicas(), func(cl *session.Client) bool {
		return cl.Replica.AckOffset != p.history.Offset()
	})
}

// TellLagging logs what replicas lack when the server ends.
func (p *Primary) TellLagging() {
	lagging, nowMs := 0, p.Engine.Now()
	for _, cl := range p.Engine.Repl.Replicas() {
		r := cl.Replica
		if r.AckOffset == p.history.Offset() {
			continue
		}
		lagging++
		seconds := int64(0)
		if r.State == session.ReplicaOnline {
			seconds = nowMs.SecondsSince(r.AckMs)
		}
		// Matched by Valkey's tests: "Lagging replica".
		p.Log.Info().Str("replica", name(cl)).Int64("behind_bytes", p.history.Offset()-r.AckOffset).
			Int64("last_ack_s", int64(seconds)).Stringer("state", r.State).Msg("Lagging replica")
	}
	if n := len(p.Engine.Repl.Replicas()); n > 0 {
		// Matched by Valkey's tests: "N of M replicas are in sync".
		p.Log.Info().Msgf("%d of %d replicas are in sync at shutdown", n-lagging, n)
	}
}
