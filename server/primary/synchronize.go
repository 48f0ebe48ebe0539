package primary

import (
	"fmt"
	"strings"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/primary/core"
	"valkey/server/repl"
	"valkey/server/snapshot"
)

// Synchronize implements PSYNC and SYNC: the replica resumes from the backlog if it can, and otherwise gets a full
// sync.
func (p *Primary) Synchronize(cl *session.Client, y engine.Sync) error {
	conn, ok := cl.Link.(*netloop.Conn)
	if !ok {
		return engine.ErrSyntax
	}
	if err := p.mayFollow(cl, y); err != nil {
		return err
	}
	if cl.Replica.Archiver != nil {
		return p.Archivers.synchronize(cl, conn, y)
	}
	p.Log.Info().Str("replica", name(cl)).Msg("A replica asks to synchronize")
	if y.WrongOffset != nil {
		// Matched by Valkey's tests: the whole text.
		p.Log.Warn().Msgf("Replica %s asks for synchronization but with a wrong offset", name(cl))
		return y.WrongOffset
	}
	if p.Config.ReplDisableTcpNodelay {
		conn.SetNoDelay(false)
	}
	cl.Replica.OldSync = y.Old
	if !y.Old {
		if reply, offset, ok := p.resumption(cl, y); ok {
			p.resume(p.newFollower(cl, conn), reply, offset)
			return nil
		}
		if p.sparesReceipts(cl.Replica) {
			return errAwaitsSuccessor
		}
		if !p.AcceptedSet().IsZero() { // A snapshot without that set could look older than the replica's data.
			return errAwaitsLease
		}
		if p.hasNoSnapshotFor(cl.Replica) {
			p.Log.Warn().Err(snapshot.ErrFieldDeadlines).Str("replica", name(cl)).Msg("A replica cannot get a full sync")
			return errFieldDeadlines
		}
		if !strings.HasPrefix(y.ID, "?") {
			p.Engine.Stats.PartialSyncsRefused++
		}
		if cl.Replica.DualChannel {
			p.Log.Info().Str("replica", name(cl)).
				Msg("A replica needs a full sync, and will get its snapshot over a second connection")
			cl.W.Simple("DUALCHANNELSYNC")
			return nil
		}
	}
	p.copyTo(p.newFollower(cl, conn))
	return nil
}

// hasNoSnapshotFor reports whether r reads only an RDB version that cannot hold the present data.
func (p *Primary) hasNoSnapshotFor(r *session.Replica) bool {
	return !r.NoData && snapshot.CheckVersion(p.Engine.Store, core.VersionFor(r.EOF, r.Version)) != nil
}

// spareReceiptsMs is how long a primary without an in-sync set delays a full sync that would erase a replica's
// receipts: its records of which session requests have run.
const spareReceiptsMs = 10_000

// sparesReceipts reports whether a replica's full sync has to wait, because it would erase the replica's receipts:
// records of which session requests have run. A restarted strict-mode primary may have uncommitted writes but no
// receipts for them, and the sentinels are about to replace it with a replica that has the receipts.
func (p *Primary) sparesReceipts(r *session.Replica) bool {
	if !r.HasReceipts || !p.LacksSet() {
		return false
	}
	now := p.Engine.Now()
	if p.sparesUntilMs == 0 {
		p.sparesUntilMs = now + spareReceiptsMs
	}
	return now < p.sparesUntilMs
}

// mayFollow returns the error for a client that cannot replicate from this server now, or nil.
func (p *Primary) mayFollow(cl *session.Client, y engine.Sync) error {
	r := cl.Replica
	switch {
	case p.Engine.States.Any(state.Stale) && !(y.Old && r.RDBOnly && r.TakesStale):
		return errNoPrimaryLink
	case cl.OutputBytes() > 0:
		return errPendingOutput
	case (r.NoData || r.NoFunctions) && !r.EOF:
		return errFilterNeedsEOF
	case r.WouldIgnoreMap() && p.Storage.HasSlotMap():
		return errNotShard
	}
	return nil
}

// resumption returns the reply that accepts a partial resync, and the wire offset from which the stream follows. ok is
// false if the replica needs a full sync.
func (p *Primary) resumption(cl *session.Client, y engine.Sync) (reply string, offset int64, ok bool) {
	h, r := p.history, cl.Replica
	rewindRange, mayRewind := repl.ParseRewindRange(r.RewindRange)
	r.RewindRange = "" // The second PSYNC of a dual-channel sync is about the snapshot.
	if mayRewind && h.Can(y.ID, y.Offset) != repl.Continue {
		if j, found := h.Junction(rewindRange, p.AcceptedSet()); found && p.mayBeginAt(r, j.End+1) {
			return "+REWIND " + h.ID() + " " + j.String(), j.End + 1, true
		}
	}
	reply = "+CONTINUE"
	if r.PSync2 {
		reply += " " + h.ID()
	}
	return reply, y.Offset, p.goesOn(cl, y)
}

// mayBeginAt reports whether r may get the stream from a wire offset on. Beyond the backlog that takes a catch-up: any
// other replica would pass for being in sync while it is far behind.
func (p *Primary) mayBeginAt(r *session.Replica, offset int64) bool {
	return offset >= p.history.First() || r.CatchesUp
}

// goesOn reports whether a replica can resume with a partial resync. If it cannot, goesOn logs why.
func (p *Primary) goesOn(cl *session.Client, y engine.Sync) bool {
	h, log := p.history, p.Log
	second, upTo := h.Second()
	verdict := h.Can(y.ID, y.Offset)
	if verdict == repl.Continue && !p.mayBeginAt(cl.Replica, y.Offset) {
		verdict = repl.OutsideBacklog
	}
	switch verdict {
	case repl.Continue:
		return true
	case repl.OtherHistory:
		if strings.HasPrefix(y.ID, "?") {
			log.Info().Str("replica", name(cl)).Msg("A replica asks for a full sync")
		} else {
			log.Info().Str("replica_id", y.ID).Str("current_id", h.ID()).Str("previous_id", second).
				Msg("A full sync is needed: the replica follows a history that this server does not know")
		}
	case repl.BeyondSecond:
		log.Info().Int64("replica_offset", y.Offset).Int64("left_at", upTo).
			Msg("A full sync is needed: the replica has more of the previous history than this server")
	case repl.NoBacklog:
		// Matched by Valkey's tests: the text up to the colon.
		log.Info().Str("history", y.ID).Int64("offset", y.Offset).
			Msgf("Unable to partial resync with replica %s for lack of backlog: no backlog is kept", name(cl))
	case repl.OutsideBacklog:
		// Matched by Valkey's tests: the text up to the colon.
		log.Info().Str("history", y.ID).Int64("offset", y.Offset).Int64("backlog_from", h.First()).
			Int64("backlog_to", h.First()+h.Len()).
			Msgf("Unable to partial resync with replica %s for lack of backlog: its offset is outside the backlog", name(cl))
		if y.Offset > h.Offset() {
			log.Warn().Str("replica", name(cl)).Int64("replica_offset", y.Offset).Int64("primary_offset", h.Offset()).
				Msg("A replica is ahead of this primary")
		}
	}
	return false
}

// resume accepts a partial resync from offset, which counts from 1 as on the wire. No SELECT is needed, since the
// replica knows which database is selected there.
func (p *Primary) resume(f *follower, reply string, offset int64) {
	catchesUp := offset < p.history.First()
	if catchesUp {
		f.outlet.Say(fmt.Sprintf("+CATCHUP %d\r\n", p.history.Offset()))
	}
	f.outlet.Say(reply + "\r\n")
	f.reader = p.history.Read(offset - 1)
	p.feedStream(f)
	f.conn.Pull()
	state := session.ReplicaOnline
	if p.joined(f.RDBClient) || catchesUp {
		state = session.ReplicaLoads
	}
	p.Engine.Repl.Add(f.client, state)
	p.Engine.Stats.PartialSyncs++
	p.step(core.Resumed{F: &f.Follower})
	p.Log.Info().Str("replica", f.Name).Int64("bytes", p.history.Offset()+1-offset).Int64("offset", offset).
		Msg("A replica resumes from the backlog")
}

// copyTo begins a full sync for a replica.
func (p *Primary) copyTo(f *follower) {
	e, h := p.Engine, p.history
	e.Stats.FullSyncs++
	e.Repl.Add(f.client, session.ReplicaWaitStart)
	if len(e.Repl.Replicas()) == 1 && !h.Active() && !e.States.Any(state.Stale) {
		h.Outgrow()
		h.Activate()
		second, _ := h.Second()
		p.Log.Info().Str("current_id", h.ID()).Str("previous_id", second).Msg("Keeping a backlog from now on")
	}
	p.step(core.Asked{F: &f.Follower})
}

// stream starts sending the stream to a replica after its full sync, from the snapshot's offset on.
func (p *Primary) stream(f *follower) {
	if p.history.Offset() == 0 { // Make the offset non-zero, so that it shows that the replica is getting the stream.
		p.add(wirePing)
	}
	p.feedStream(f)
	f.conn.Pull()
}
