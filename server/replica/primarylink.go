package replica

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/backoff"
	"valkey/internal/clock"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
)

// primaryLink is the state of replicating one primary, across reconnects, from one REPLICAOF to the next. The engine
// lock guards its fields.
type primaryLink struct {
	r       *Replica
	core    *core.Replica
	address configs.HostPort
	// ctx ends when the server stops following this primary.
	ctx    context.Context
	cancel context.CancelFunc
	// handover is set in a FAILOVER, and is called with whether the new primary has agreed to take over. It is nil once
	// that has answered.
	handover func(accepted bool)
	// retry is the delay before the next connection attempt.
	retry time.Duration
	// refusals counts the consecutive snapshots that held data which this server cannot represent.
	refusals int

	// fingerprint is the repl.Fingerprint of address.
	fingerprint uint64

	link            *link.Link
	hasSmallPackets bool
	// forks is set if the primary that has last answered PSYNC is a Redis or a stock Valkey.
	forks bool
	// codecs lists the compression codecs that were offered on link.
	codecs []string
	// answer is the primary's reply to PSYNC.
	answer link.Answer
	// copyBytes is the size of the snapshot being received, or 0 if it is unknown.
	copyBytes int64
	// copied counts the bytes of the full sync's snapshot received so far.
	copied atomic.Int64
	// discards is how many bytes of this server's history the snapshot lacks.
	discards int64
	// accepted is set once the snapshot's header has passed examine, so that it will replace the data.
	accepted bool
	// leftMs is when the replica's rules (package core) last refused the primary's PSYNC reply or snapshot.
	leftMs clock.Instant

	// pause is nil unless the link was made by Detach. It dials once that has ended.
	pause    context.Context
	endPause context.CancelFunc

	// client executes the stream. It is nil while there is no stream.
	client *session.Client
	// down is set when the latest stream has ended, at Replica.downMs.
	down bool
	// ahead is the number of bytes received from the primary but not yet added to this server's replication history.
	ahead int64
	// held holds the executed bytes of a transaction whose EXEC has not come yet. They are counted in the field ahead.
	held []byte
	// waited is set if the next command was blocked by a pause or a long task. The engine runs it when the wait ends, so
	// it must not be executed again.
	waited bool
	// idle is the number of bytes at the end of the replication history that change no data, such as PINGs.
	idle      int64
	ackWanted bool
	// fileWanted is the offset of the last REPLCONF GETACK, to acknowledge again once the AOF has reached it; 0 for none.
	fileWanted int64
	gathered   gathered
	window     []engine.Prepared
	// wake signals that the blocked client may continue. It has capacity 1, so pending signals are merged.
	wake chan struct{}

	// live is set once the stream that was buffered during the full sync has been executed.
	live bool
	// awaitsUsers is set until the primary's ACL users have arrived. Until then the link is not up, and sends no
	// strict-mode acknowledgement.
	awaitsUsers bool
	receipts    receipting

	// catchUp is nil unless the latest stream is a catch-up that has not reached its goal. Only the link's goroutine
	// changes it, which therefore reads it without the lock.
	catchUp *core.CatchUp
	// wantsFullSync is set from a catch-up that was too slow until the link is up. Only the link's goroutine uses it.
	wantsFullSync bool
}

// run connects to the primary again and again, until the server stops following it.
func (f *primaryLink) run() {
	for {
		err := f.connection()
		var retry time.Duration
		replaced := f.locked(func() error {
			_ = f.disconnect(err) // Its error could only end the connection, which is over already.
			retry = max(f.retry, f.pauseAfter(err))
			return nil
		})
		if replaced != nil || f.ctx.Err() != nil {
			return
		}
		f.r.Log.Info().Err(err).Str("primary", f.name()).Int64("retry_ms", retry.Milliseconds()).
			Msg("The link to the primary is down")
		select {
		case <-f.ctx.Done():
			return
		case <-time.After(retry):
		}
	}
}

// The longest pause before retrying a full sync whose snapshot could not be loaded. It is shorter in strict mode, where
// writes may be waiting for this replica.
const (
	refusedPauseMax       = time.Minute
	strictRefusedPauseMax = 8 * time.Second
)

// pauseAfter returns the minimum pause after a connection that ended with err. An unloadable snapshot has cost the
// primary a full sync, and the next will fail as well until an operator acts, so the pause doubles each time.
func (f *primaryLink) pauseAfter(err error) time.Duration {
	if !errors.As(err, new(unloadableError)) || f.core.Returns() {
		f.refusals = 0
		return 0
	}
	f.refusals++
	longest := refusedPauseMax
	if f.r.Config.MinSyncReplicas > 0 {
		longest = strictRefusedPauseMax
	}
	return backoff.After(f.refusals-1, time.Second, longest)
}

// connection runs one connection to the primary: the handshake, a full sync if needed, and then the stream until an
// error ends it.
func (f *primaryLink) connection() error {
	l, err := f.dial()
	if err != nil {
		return err
	}
	defer l.Close()
	who, err := f.introduce(l)
	if err != nil {
		return err
	}
	answer, err := l.Ask(who)
	if err == nil {
		f.r.Storage.Hold(func() { f.forks = l.Offer().Key == "" }) // Only our servers make an offer.
		err = f.answered(answer)
	}
	if err == nil && answer.Verdict == link.DualChannel { // The snapshot comes over a second connection.
		if answer, err = l.AskBeside(); err == nil {
			err = f.answered(answer)
		}
	}
	if err == nil && answer.Verdict != link.Continue {
		err = f.copy(l)
	}
	if err == nil {
		err = f.begin(l)
	}
	for err == nil {
		var b *link.Batch
		if b, err = f.receive(l); err == nil {
			err = f.execute(l, b)
		}
		if err == nil && f.hasSmallPackets {
			err = f.locked(f.expireSmallPackets)
		}
	}
	return err
}

// errReplaced ends a link whose primary is no longer the server's.
var errReplaced = errors.New("the server follows another primary now")

// locked runs do under the engine lock. It returns errReplaced instead if the server no longer follows this primary.
func (f *primaryLink) locked(do func() error) (err error) {
	f.r.Storage.Appender.Locked(func() {
		if f.r.primary != f {
			err = errReplaced
			return
		}
		err = do()
	})
	return err
}

// step passes ev to the core, and carries out the actions that it returns. An error means that the connection must end.
func (f *primaryLink) step(ev core.Event) (err error) {
	for _, a := range f.core.Step(ev, f.r.own(), f.r.now()) {
		switch a := a.(type) {
		case core.Note:
			level := session.LogNotice
			if a.Warning {
				level = session.LogWarning
			}
			f.r.Log.Line(level, a.Text)
		case core.Resume:
			f.resume(a.ID)
		case core.Take:
			f.discards = a.Discards
		case core.Retry:
			f.retry = a.After
		case core.Leave:
			err, f.leftMs = errors.New(a.Why), f.r.Engine.Now()
		}
	}
	return err
}

// introduce records l as the current link, and returns what the handshake tells the primary about this server.
func (f *primaryLink) introduce(l *link.Link) (who link.Introduction, err error) {
	r, c := f.r, f.r.Config
	err = f.locked(func() error {
		f.link, f.codecs = l, c.ReplCompression.Codecs()
		who = link.Introduction{
			User: c.Primaryuser, Password: c.Primaryauth, Address: c.ReplicaAnnounceIp, Port: c.Port, Version: r.Version,
			Offset: link.NoOffset, DualChannel: c.DualChannelReplicationEnabled, Failover: f.handover != nil,
			Users: true, Receipts: !c.ElectingCluster(), HasReceipts: r.Sessions.HasTable(), Codecs: f.codecs,
		}
		if ended := r.Strict.Ended(); !ended.IsZero() {
			who.Ended = ended.String()
		}
		switch {
		case c.ReplicaAnnouncePort != 0:
			who.Port = c.ReplicaAnnouncePort
		case c.TlsReplication && c.TlsPort != 0:
			who.Port = c.TlsPort // Others would reach this server on that port if it were the primary.
		}
		if c.StrictCluster() {
			me := routing.Of(&r.Engine.Parts).View().Myself
			who.ShardNode = link.ShardNode(me.ID, c.ClusterAnnounceIp, me.BusPort)
		} else if v := routing.View(&r.Engine.Parts); v != nil {
			who.NodeID = v.Myself.ID
		}
		if f.core.Resumes() && !f.wantsFullSync {
			who.ID, who.Offset = r.history.ID(), r.history.Offset()
			who.CatchUp = c.MinSyncReplicas > 0
			if rewindRange, ok := r.history.RewindRange(); ok {
				who.RewindRange = rewindRange.String()
			}
		}
		return f.step(core.Met{})
	})
	return who, err
}

// errLater ends a connection whose primary cannot serve a replica yet.
var errLater = errors.New("the primary asks to be tried again")

// answered handles the primary's reply to PSYNC.
func (f *primaryLink) answered(a link.Answer) error {
	return f.locked(func() error {
		if h := f.handover; h != nil {
			f.handover = nil
			h(a.Verdict != link.Legacy && a.Verdict != link.Later)
		}
		f.answer, f.copyBytes = a, 0
		f.catchUp = nil
		f.copied.Store(0)
		if a.Junction != "" {
			if err := f.rewind(a.Junction); err != nil {
				return err
			}
		}
		ev := core.Answered{Place: core.Position{ID: a.ID, Offset: a.Offset}, CatchesUp: a.Goal != 0}
		switch a.Verdict {
		case link.Continue:
			ev.Verdict = core.GoOn
		case link.FullSync:
			ev.Verdict = core.FullCopy
		case link.Legacy:
			ev.Verdict = core.OldCopy
		case link.Later:
			return errLater
		case link.DualChannel, link.Undecided: // The answer on the second connection follows.
			return nil
		}
		return f.step(ev)
	})
}

// resume continues the stream after a partial resync. id is the primary's new replication id, or empty if it is
// unchanged. A new id disconnects this server's replicas, so that they learn it.
func (f *primaryLink) resume(id string) {
	h := f.r.history
	if id != "" {
		h.Follow(id)
		f.r.DropReplicas()
	}
	if f.answer.Junction != "" { // The primary allows rewinding, so this server's replicas may do it too.
		h.Elect()
	}
	h.Activate()
	if h.Missed().Commands == 0 {
		f.r.unloadable = "" // No full sync is needed any more.
	}
	f.r.Log.Info().Msg("The primary resumes the stream from its backlog")
}

// leave stops following this primary for good.
func (f *primaryLink) leave() {
	f.cancel()
	if f.link != nil {
		f.link.HangUp() // Hang up before REPLICAOF replies, so that the old primary no longer lists this replica.
	}
	_ = f.disconnect(nil) // Its error could only end the connection, which is over already.
}

// noteDown records the time at which the replication stream ended, and tells the engine's observers. Further calls for
// the same stream do nothing.
func (f *primaryLink) noteDown() {
	if !f.down {
		f.down, f.r.downMs = true, f.r.Engine.Now()
		f.r.Engine.Observers.Announce(observe.Announcement{Kind: observe.LinkDown})
	}
}

// disconnect cleans up after a connection that ended with err. Executed commands stay, and those that were only
// received are dropped.
func (f *primaryLink) disconnect(err error) error {
	r := f.r
	r.Strict.Unlinked()
	var corrupt *link.StreamError
	lost := core.Lost{
		Corrupt:   errors.As(err, &corrupt) || errors.Is(err, errDiverged) || r.history.Halted(),
		MayReturn: errors.Is(err, errDiverged) && r.Config.MinSyncReplicas == 0 && r.history.Voided(),
		Silent:    errors.Is(err, link.ErrSilent),
		Forks:     f.forks,
	}
	if cl := f.client; cl != nil {
		f.client, lost.Followed = nil, true
		r.lastCommand = cl.LastCommand
		// A blocked command has run but is not counted in the offset, so resuming would repeat it.
		if f.waited && cl.Block == nil {
			lost.Corrupt, lost.MayReturn = true, false
			r.history.Renew()
		}
		r.Engine.Disconnect(cl)
		f.noteDown()
	}
	if r.Config.MinSyncReplicas > 0 {
		r.packets.Lost(lost, f.name(), r.history.Offset())
	}
	if f.link != nil {
		var held int64
		held, r.reservePeak = r.reserve()
		r.Engine.Stats.ReserveDropped += uint64(held / link.ReserveBlock)
		f.link = nil
	}
	f.ahead = 0
	f.held = nil
	f.waited = false
	f.fileWanted = 0
	f.copyBytes = 0
	f.accepted = false
	r.history.SetBehind(false)
	r.Engine.SetState(state.Stale, true)
	return f.step(lost)
}
