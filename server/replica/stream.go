package replica

import (
	"errors"
	"slices"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
	"valkey/server/strict/barrier"
	"valkey/store"
)

// begin creates the client that executes the stream.
func (f *primaryLink) begin(l *link.Link) error {
	return f.locked(func() error {
		r, e := f.r, f.r.Engine
		cl := &session.Client{Replays: true}
		cl.Link = &primaryConn{conn: l.Conn(), client: cl, wake: f.wake, ahead: &f.ahead, killed: f.noteDown}
		f.down, f.receipts = false, receiptsUnknown
		r.Sessions.BeginLink()
		e.Front.Connect(cl)
		e.Stats.Connections--                 // This is not a connection that the server has accepted.
		cl.User, cl.Authenticated = nil, true // The primary's commands bypass ACLs.
		cl.DB, cl.LastCommand = max(r.history.DB(), 0), r.lastCommand
		f.client = cl
		// A partial resync has no snapshot from which to learn that the primary is Redis, so ask the link.
		e.FromRedis = e.FromRedis || l.IsRedis()
		offer := l.Offer()
		r.Users.Linked(offer.Key, offer.Shares)
		f.live, f.awaitsUsers = false, offer.Shares && r.Config.ReplicateAcl
		f.noteApplied()
		f.idle = max(f.idle, r.history.StrictIdle())
		f.noteSource()
		f.renegotiate()
		if f.answer.Goal != 0 {
			f.beginCatchUp()
		}
		defer e.Observers.Announce(observe.Announcement{Kind: observe.LinkUp})
		return f.step(core.Streams{})
	})
}

// renegotiate closes the link if the codecs that it offered differ from those that repl-compression allows now, since a
// stream cannot switch codecs. The next link resumes. A link in a full sync finishes that first.
func (f *primaryLink) renegotiate() {
	if f.client != nil && !slices.Equal(f.codecs, f.r.Config.ReplCompression.Codecs()) {
		f.r.Log.Info().Msg("Closing the link to the primary, as repl-compression has changed")
		f.r.Engine.Front.Kill(f.client)
	}
}

// noteApplied tells the link the offset to acknowledge.
func (f *primaryLink) noteApplied() {
	if !f.core.Legacy() {
		f.link.SetApplied(f.r.history.Offset())
	}
}

// noteSource records in the replication history which primary the stream comes from, and when data last arrived from
// it.
func (f *primaryLink) noteSource() {
	f.r.history.SetSource(repl.Source{Primary: f.fingerprint, Heard: f.r.Engine.Wall().Seconds(), Idle: f.idle})
}

// errLinkKilled means that the link's client was closed locally, as by CLIENT KILL.
var errLinkKilled = errors.New("the link was closed by CLIENT KILL")

// execute runs a batch of the stream, and applies any messages with the primary's ACL users between its commands.
func (f *primaryLink) execute(l *link.Link, b *link.Batch) error {
	if len(b.Commands) == 0 {
		return f.caughtUp(l)
	}
	f.r.input.Add(int64(b.Received))
	if b.Waited {
		f.gathered.work = 0
	}
	for cmds, raw := b.Commands, b.Raw; ; {
		n, size := beforeUsers(cmds)
		part := link.Batch{Raw: raw[:size], Commands: cmds[:n], Pending: len(raw) - size + b.Pending}
		if err := f.executeCommands(l, &part); err != nil || n == len(cmds) {
			return err
		}
		message := cmds[n]
		cmds, raw = cmds[n+1:], raw[size+message.Size:]
		if err := f.takeUsers(l, message, len(raw)+b.Pending); err != nil {
			return err
		}
	}
}

// executeCommands runs the commands of b, in several holds of the engine lock of about holdMax each.
func (f *primaryLink) executeCommands(l *link.Link, b *link.Batch) error {
	for at, done := 0, 0; at < len(b.Commands); {
		var blocked, ack bool
		var v syncAck
		var began time.Time
		if f.catchUp != nil {
			began = time.Now()
		}
		if err := f.batch(func() error {
			if f.r.Engine.ClosedForMemory(f.client) {
				return store.ErrNoMemory
			}
			if f.client == nil || f.client.CloseASAP {
				return errLinkKilled
			}
			f.ahead = int64(len(f.held) + len(b.Raw) - done + b.Pending)
			f.r.Engine.Front.PubSub.IsMuted = f.catchUp != nil
			n, size := f.holdAll(b.Commands[at:], b.Raw[done:])
			f.r.Engine.Front.PubSub.IsMuted = false
			if f.client == nil { // CLUSTER SETSLOT in the stream has given the server another primary
				return errReplaced
			}
			if f.r.beginsRepair() {
				return errDiverged
			}
			at, done = at+n, done+size
			f.ahead = int64(len(f.held) + len(b.Raw) - done + b.Pending)
			blocked = f.client.Block != nil && !f.r.Engine.Waiting.StreamBusy()
			if ack, f.ackWanted = f.ackWanted, false; ack {
				f.fileWanted = f.r.history.Offset()
			}
			f.noteApplied()
			v = f.syncAck()
			return nil
		}); err != nil {
			return err
		}
		if err := f.sendSyncAck(l, v); err != nil {
			return err
		}
		if ack {
			l.Acknowledge() // Acknowledge only now that f.batch has committed the AOF.
		}
		if f.catchUp != nil {
			if err := f.stepCatchUp(l, began); err != nil {
				return err
			}
		}
		if blocked {
			if err := f.waitForClient(); err != nil {
				return err
			}
		}
	}
	return nil
}

// caughtUp marks the link as up once the replica has executed all that was buffered, and starts the acknowledgements.
func (f *primaryLink) caughtUp(l *link.Link) error {
	if f.catchUp != nil {
		return nil
	}
	var v syncAck
	err := f.locked(func() error {
		f.live, f.wantsFullSync = true, false
		if f.awaitsUsers { // The primary may send its users only after the first acknowledgement.
			return nil
		}
		f.r.downMs, v = 0, f.syncAck()
		f.r.Engine.SetState(state.Stale, false)
		barrier.Of(&f.r.Engine.Parts).CaughtUp()
		return f.step(core.CaughtUp{})
	})
	if err != nil {
		return err
	}
	l.Live()
	return f.sendSyncAck(l, v)
}

// syncAck is an acknowledgement that a strict replica is about to send, as a member of an in-sync set.
type syncAck struct {
	// run is the replica's run id. If it is empty, nothing is sent.
	run    string
	offset int64
	lease  time.Duration
	// synced is set if offset may be acknowledged only once the AOF holds it.
	synced bool
}

func (f *primaryLink) syncAck() syncAck {
	if f.core.Legacy() || f.awaitsUsers || f.catchUp != nil {
		return syncAck{}
	}
	v := syncAck{offset: f.r.history.Offset(), synced: f.r.Storage.KeepsAll()}
	v.run, v.lease = f.r.Strict.Grant(f.link)
	if v.synced && f.r.Storage.Appender.Durable() < 0 { // The AOF is still waiting for its first base file.
		v.offset = 0
	}
	return v
}

// sendSyncAck sends v. It is called after the AOF commit, without the engine lock.
func (f *primaryLink) sendSyncAck(l *link.Link, v syncAck) error {
	if v.run == "" {
		return nil
	}
	if v.synced && f.r.Storage.Appender.Synced() < v.offset {
		v.offset = 0
	}
	return l.SendSyncAck(v.run, v.offset, v.lease)
}

// holdMax is how long the stream may hold the engine lock at a time.
const holdMax = 300 * time.Microsecond

// holdAll runs cmds for about holdMax, and handles the out-of-band messages among them, which record the session
// requests that have run. It returns how many of cmds it has consumed, and their size in bytes.
func (f *primaryLink) holdAll(cmds []link.Command, raw []byte) (n, size int) {
	e := f.r.Engine
	start := e.Front.Monotonic()
	for {
		for ; n < len(cmds) && isOutOfBand(cmds[n].Argv); n++ {
			f.takeOutOfBand(cmds[n].Argv)
			size += cmds[n].Size
		}
		if e.StepStream() {
			return n, size
		}
		ran, ranSize := f.hold(cmds[n:], raw[size:], start)
		n, size = n+ran, size+ranSize
		if n == len(cmds) || !isOutOfBand(cmds[n].Argv) || f.client == nil || f.client.CloseASAP ||
			e.Front.Duration(start) >= holdMax {
			return n, size
		}
	}
}

// hold runs cmds during one hold of the engine lock: up to the next out-of-band message, or until holdMax after start.
// It appends their bytes to the replication history, and returns their number and size. A command that blocks is not
// included: the engine runs it when the wait is over, and a later call counts it.
func (f *primaryLink) hold(cmds []link.Command, raw []byte, start int64) (n, size int) {
	e, cl := f.r.Engine, f.client
	whole := 0 // whole is the length of the prefix of raw that ends outside a transaction.
	for n < len(cmds) && !isOutOfBand(cmds[n].Argv) && cl.Block == nil && !cl.CloseASAP && f.client != nil {
		if n > 0 && e.Front.Duration(start) >= holdMax {
			break
		}
		ahead := cmds[n:min(len(cmds), n+engine.PrepareWindow)]
		f.window = f.window[:0]
		for i := 0; i < len(ahead) && !isOutOfBand(ahead[i].Argv); i++ {
			f.window = append(f.window, engine.Prepared{Client: cl, Argv: ahead[i].Argv, Size: ahead[i].Size})
		}
		e.Prepare(f.window)
		for i := range f.window {
			idle := keepsAlive(f.window[i].Argv)
			if f.receipts != receiptsCome {
				f.noteForeign(!idle)
			}
			if len(f.window[i].Argv) > 0 && !f.waited {
				f.r.history.SetAhead(len(f.held) + size)
				e.Execute(&f.window[i])
			}
			cl.W.Buf = cl.W.Buf[:0] // Replies to the primary are discarded.
			if f.waited = cl.Block != nil; f.waited || cl.CloseASAP || f.client == nil {
				break
			}
			n++
			size += ahead[i].Size
			f.noteExecuted(&ahead[i], idle, f.r.history.Offset()+int64(len(f.held)+size))
			if cl.Multi == nil {
				whole = size
			}
		}
	}
	f.r.history.SetBehind(f.waited)
	f.record(raw[:size], whole, cl.DB)
	f.noteSource()
	return n, size
}

// noteExecuted records what a command that ends at the offset end has done to the data. idle is its result of
// keepsAlive.
func (f *primaryLink) noteExecuted(cmd *link.Command, idle bool, end int64) {
	h, argv := f.r.history, cmd.Argv
	if !idle && !repl.IsInert(argv[0]) {
		h.SetChanged(end)
	}
	f.idle += int64(cmd.Size)
	// An open transaction is not in the history yet, so its bytes must not count as the history's idle end.
	if f.client.Multi != nil || !idle && !f.onlySelects(argv) {
		f.idle = 0
	}
	if idle && len(argv) == 2 && command.IsToken(argv[0], "PING") {
		h.ReadRecord(string(argv[1]), end-int64(cmd.Size))
	}
}

// keepsAlive reports whether a command of a primary's stream has no effect on data.
func keepsAlive(argv [][]byte) bool {
	return len(argv) == 0 || repl.ChangesNothing(argv[0])
}

// onlySelects reports whether a command is a SELECT that strict mode counts as idle, as the primary does. A new primary
// sends one before the first hello of a sentinel.
func (f *primaryLink) onlySelects(argv [][]byte) bool {
	return command.IsToken(argv[0], "SELECT") && f.r.history.RecordText() != ""
}

// record appends raw[:whole] to the history, and holds back the rest, which is an unfinished transaction. A link that
// breaks inside a transaction therefore resumes at its MULTI.
func (f *primaryLink) record(raw []byte, whole, db int) {
	if whole > 0 {
		f.r.history.AppendRaw(f.held, db)
		f.r.history.AppendRaw(raw[:whole], db)
		f.held = f.held[:0]
	}
	f.held = append(f.held, raw[whole:]...)
	if len(f.held) == 0 && cap(f.held) > heldKept {
		f.held = nil
	}
}

// heldKept is the largest capacity of primaryLink.held that is kept for reuse.
const heldKept = 64 << 10

// waitForClient blocks until the stream's current command, which a pause has held back, has run.
func (f *primaryLink) waitForClient() error {
	for waits := true; waits; {
		select {
		case <-f.ctx.Done():
			return errReplaced
		case <-f.wake:
		}
		if err := f.locked(func() error {
			if f.client == nil || f.client.CloseASAP {
				return errLinkKilled
			}
			waits = f.client.Block != nil
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}
