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
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/protocol/syncset"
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
	Config  *configs.Config
	Engine  *engine.Engine
	Storage *persist.Storage
	FS      vfs.FS
	Log     *shell.Log
	// Wake makes the first loop tick soon. Any goroutine may call it.
	Wake func()
	// Pause lets a test stop the process right after a snapshot has been sent.
	Pause *shell.Pause
	// Awaited reports whether clients are waiting for a full sync, which then skips repl-diskless-sync-delay.
	Awaited func() bool
	// LacksSet reports whether the server is a strict primary that has not been given an in-sync set.
	LacksSet func() bool
	// LacksSpare reports whether the server is a strict primary whose in-sync set cannot do without any member.
	LacksSpare func() bool
	// Leads reports whether the server is a strict primary that has an in-sync set.
	Leads func() bool
	// Committed returns the offset that all members of that set have, or 0.
	Committed func() int64
	// AcceptedSet returns the number of the in-sync set that the server waits to lead, or zero.
	AcceptedSet func() syncset.Number
	Users       Users
	Sessions    Sessions
}

// Primary serves this server's replicas. All methods need the engine lock.
type Primary struct {
	Options
	Archivers Archivers

	core    core.Primary
	history *repl.History
	// outOfBand is the log of messages that tell the replicas which session requests have run (receipts). It is nil until
	// the server has made a receipt.
	outOfBand *repl.OutOfBandLog

	// copies holds the diskless snapshots that are still being written.
	copies map[*core.Copy]*transfer
	// reservations keep the stream in the backlog for dual-channel replicas that have yet to request it. The key is the
	// client id of the connection that gets the snapshot.
	reservations map[uint64]*reservation
	// reservationTime is how long the stream is kept for a dual-channel replica after its snapshot connection has closed.
	reservationTime time.Duration

	// sent is the total bytes sent to replicas.
	sent         atomic.Uint64
	nextSecondMs clock.Instant
	// sparesUntilMs is when full syncs stop being delayed to protect the replicas' records of session requests; see
	// sparesReceipts. It is 0 until the first full sync has been delayed.
	sparesUntilMs clock.Instant
	// quiet is the value last passed to Feed. While it is set, the stream must not grow without need.
	quiet bool
	// usersDue is set when the users have to be sent at the end of the batch; see AnnounceUsers.
	usersDue bool
	// outOfBandDue is set when new receipt messages (see repl.OutOfBandLog) are ready, but the replicas' connections have
	// not been told to pull them.
	outOfBandDue bool
	// progress is set when a replica or the AOF has advanced, so that WAIT and WAITAOF need checking.
	progress bool
	// grownTo is the stream's offset at the last call of pull.
	grownTo int64
	// inFile is the replication offset that the AOF had made durable at the last Feed.
	inFile int64
	// ended is the count of finished snapshots at the last Feed.
	ended int64
}

// Open initializes a zero Primary.
func (p *Primary) Open(o Options) {
	p.Options = o
	p.history = o.Engine.History
	p.Archivers.open(p)
	p.reservationTime = reservationTime
	p.copies, p.reservations = make(map[*core.Copy]*transfer), make(map[uint64]*reservation)
}

// Feed ends a batch: it sends what the batch has added to the stream, and does the periodic work that is due. It
// returns when it has to run next. quiet suppresses the periodic PING, so that the stream does not grow without need.
func (p *Primary) Feed(nowMs clock.Instant, quiet bool) (nextMs clock.Instant) {
	e, h := p.Engine, p.history
	p.quiet = quiet
	if nowMs >= p.nextSecondMs {
		p.nextSecondMs = nowMs + 1000
		p.second()
		h.Age()
		if p.outOfBand != nil {
			p.outOfBand.Age()
		}
	}
	if n := p.Storage.Scheduler.Jobs.Ended(); n != p.ended {
		p.ended = n
		p.step(core.Idle{})
	}
	if p.mayAsk() && e.Repl.TakeAcksWanted() { // If GETACK is not allowed now, the request stays pending.
		p.Ask()
	}
	if p.usersDue {
		p.sendUsers()
	}
	if hasMessages, hasGrown := p.seal(), h.TakeGrown(); hasMessages || hasGrown || p.outOfBandDue {
		p.outOfBandDue = false
		p.pull()
	}
	h.Trim()
	p.lookAfterCopies()
	if at := p.Storage.Appender.Durable(); at != p.inFile {
		p.inFile, p.progress = at, true
	}
	if p.progress {
		p.progress = false
		e.Repl.RefreshGoodReplicas()
		e.CheckReplicaWaits()
	}
	if stampMs := p.Archivers.feed(nowMs); stampMs != 0 {
		return min(stampMs, p.nextSecondMs)
	}
	return p.nextSecondMs
}

// pull tells every replica's connection to send what is new in the stream, and enforces the output limits.
func (p *Primary) pull() {
	p.dropStragglers()
	// Backward, as a replica may be removed during the loop.
	for _, cl := range slices.Backward(p.Engine.Repl.Replicas()) {
		f := followerOf(cl)
		if f.reader == nil {
			continue
		}
		// Check the output limit only for replicas that lag by more than this batch, since no replica has had a chance to
		// read the batch.
		if f.reader.Offset() < p.grownTo {
			p.Engine.Front.CheckOutput(cl)
		}
		if f.reader.IsLost() {
			p.Log.Info().Str("replica", f.Name).Msg("Closing the link to a replica, as what it has missed is no longer retained")
			p.Engine.Front.Kill(cl)
			continue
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
	p.Engine.CheckReplicaWaits() // WAITAOF must notice if the AOF has been turned off.
}

// world collects the server state and settings that the core decides by.
func (p *Primary) world() core.World {
	c := p.Config
	e := p.Engine
	s := p.Storage
	w := core.World{
		Saving: s.Scheduler.Running(persist.Save), Copying: s.Scheduler.Running(persist.Sync),
		Busy:    s.Scheduler.Running() || e.Busy(),
		Replica: e.States.Any(state.Replica), Loading: s.Loading(),
		LacksSpare: p.LacksSpare(), MayOverlap: s.SnapshotsMayOverlap() && !e.Busy(),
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
		// Keep the backlog for good: the replication history holds the server's position under its last in-sync set. The
		// server needs that even after it has left strict mode, in order to re-enter it.
		w.BacklogTTL = 0
	}
	if c.MinSyncReplicas > 0 && !barrier.Of(&e.Parts).Serves() {
		w.DelaySeconds = 0 // Clients may be waiting for this replica to join the in-sync set.
	}
	return w
}

// step passes ev to the core, and carries out the actions that it returns.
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
		// rdb-del-sync-files orders this. If it fails, the next save replaces the file.
		_ = datafile.Remove(p.FS, p.Storage.DataFile(), datafile.Ordered)
	case core.FreeBacklog:
		// Without a backlog the offset is meaningless, so change the id: no replica may resume with the old one.
		p.history.Outgrow()
		p.history.Stop()
	}
}

var (
	wirePing   = resp.AppendCommand(nil, "PING")
	wireGetAck = resp.AppendCommand(nil, "REPLCONF", "GETACK", "*")
)

// Ask appends REPLCONF GETACK to the stream, which asks all replicas for their offsets.
func (p *Primary) Ask() { p.add(wireGetAck) }

// add appends wire, a command that changes no data, to the stream, unless strict mode forbids that. A replica appends
// nothing, since its offsets must match its primary's.
func (p *Primary) add(wire []byte) {
	if p.Engine.Changes.Allows(change.Message) {
		p.history.Append(effects.AnyDB, wire)
	}
}

// AskIfQuiet calls Ask, unless there is no replica or the stream must not grow.
func (p *Primary) AskIfQuiet() {
	if p.mayAsk() {
		p.Ask()
	}
}

func (p *Primary) mayAsk() bool {
	e := p.Engine
	return len(e.Repl.Replicas()) > 0 && e.Changes.Allows(change.Heartbeat)
}

// Acknowledged is called when the replica cl has acknowledged an offset.
func (p *Primary) Acknowledged(cl *session.Client) {
	if cl.Replica.Archiver != nil {
		p.Archivers.acknowledged(cl.Replica)
		return
	}
	p.progress = true
	f := followerOf(cl)
	if f == nil {
		return
	}
	if f.Streams() { // In strict mode every write is acknowledged, and the core would have nothing to decide.
		p.Engine.Repl.RefreshGoodReplicas()
		return
	}
	p.lookAfterCopy(f) // The replica may acknowledge its snapshot before Feed has noticed that it was sent.
	p.step(core.Acked{F: &f.Follower})
}

// Dropped is called when the replica cl has disconnected.
func (p *Primary) Dropped(cl *session.Client) {
	f := followerOf(cl)
	if f.Archiver != nil {
		p.Archivers.dropped(f)
		return
	}
	f.conn.SetSource(nil)
	if f.reader != nil && !p.postpone(cl.ID) {
		p.history.End(f.reader)
	}
	if r := f.outOfBandReader(); r != nil {
		p.outOfBand.End(r)
	}
	f.endCopy()
	p.step(core.Gone{F: &f.Follower})
}

// DropAll disconnects all replicas and archivers. They reconnect and send PSYNC again.
func (p *Primary) DropAll() {
	p.Archivers.dropAll()
	for _, cl := range slices.Clone(p.Engine.Repl.Replicas()) {
		p.Engine.Front.Kill(cl)
	}
	for id := range p.reservations {
		p.releaseReservation(id)
	}
}

// Traffic returns the total bytes sent to replicas.
func (p *Primary) Traffic() uint64 { return p.sent.Load() }

// Lagging reports whether some replica has not acknowledged the whole stream. A shutdown waits for such replicas.
func (p *Primary) Lagging() bool {
	return slices.ContainsFunc(p.Engine.Repl.Replicas(), func(cl *session.Client) bool {
		return cl.Replica.AckOffset != p.history.Offset()
	})
}

// TellLagging logs how far each replica is behind at shutdown.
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
			Int64("last_ack_s", seconds).Stringer("state", r.State).Msg("Lagging replica")
	}
	if n := len(p.Engine.Repl.Replicas()); n > 0 {
		// Matched by Valkey's tests: "N of M replicas are in sync".
		p.Log.Info().Msgf("%d of %d replicas are in sync at shutdown", n-lagging, n)
	}
}
