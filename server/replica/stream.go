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

// begin makes the client that executes the stream.
func (f *primaryLink) begin(l *link.Link) error {
	return f.locked(func() error {
		r, e := f.r, f.r.Engine
		cl := &session.Client{Replays: true}
		cl.Link = &primaryConn{conn: l.Conn(), client: cl, wake: f.wake, ahead: &f.ahead, killed: f.noteDown}
		f.down, f.receipts = false, receiptsUnknown
		e.Front.Connect(cl)
		e.Stats.Connections--                 // nobody connected to this server
		cl.User, cl.Authenticated = nil, true // it may do everything
		cl.DB, cl.LastCommand = max(r.history.DB(), 0), r.lastCommand
		f.client = cl
		e.FromRedis = e.FromRedis || l.IsRedis() // A stream that resumes brings no snapshot to tell that.
		offer := l.Offer()
		r.Users.Linked(offer.Key, offer.Shares)
		f.live, f.awaitsUsers = false, offer.Shares && r.Config.ReplicateAcl
		f.noteApplied()
		f.noteSource()
		f.renegotiate()
		defer e.Observers.Announce(observe.Announcement{Kind: observe.LinkUp})
		return f.step(core.Streams{})
	})
}

// renegotiate closes a link that has offered other codecs than repl-compression allows by now: a stream cannot change
// its codec. The next link resumes. One that is in a full sync finishes that first.
func (f *primaryLink) renegotiate() {
	if f.client != nil && !slices.Equal(f.codecs, f.r.Config.ReplCompression.Codecs()) {
		f.r.Log.Info().Msg("Closing the link to the primary, as repl-compression has changed")
		f.r.Engine.Front.Kill(f.client)
	}
}

// noteApplied says what is to be acknowledged.
func (f *primaryLink) noteApplied() {
	if !f.core.Legacy() {
		f.link.SetApplied(f.r.history.Offset())
	}
}

// noteSource says from whom the history is, up to its end.
func (f *primaryLink) noteSource() {
	f.r.history.SetSource(repl.Source{Primary: f.fingerprint, Heard: f.r.Engine.Wall().Seconds(), Idle: f.idle})
}

// errLinkKilled means that somebody has closed the link with CLIENT KILL.
var errLinkKilled = errors.New("the link was closed by CLIENT KILL")

// execute takes a batch: commands of the stream, and messages with the primary's users between them.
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

// executeCommands runs commands of the stream. It holds the lock for a bounded time, again and again.
func (f *primaryLink) executeCommands(l *link.Link, b *link.Batch) error {
	for at, done := 0, 0; at < len(b.Commands); {
		var blocked, ack bool
		var v syncAck
		if err := f.batch(func() error {
			if f.r.Engine.ClosedForMemory(f.client) {
				return store.ErrNoMemory
			}
			if f.client == nil || f.client.CloseASAP {
				return errLinkKilled
			}
			f.ahead = int64(len(f.held) + len(b.Raw) - done + b.Pending)
			n, size := f.holdAll(b.Commands[at:], b.Raw[done:])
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
			l.Acknowledge() // after the commit
		}
		if blocked {
			if err := f.waitForClient(); err != nil {
				return err
			}
		}
	}
	return nil
}

// caughtUp: the data is the primary's.
func (f *primaryLink) caughtUp(l *link.Link) error {
	var v syncAck
	err := f.locked(func() error {
		f.live = true
		if f.awaitsUsers { // which the primary may send only after the first acknowledgement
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

// syncAck is what a replica in strict mode is about to acknowledge as a member of a set.
type syncAck struct {
	run    string // empty: nothing
	offset int64
	lease  time.Duration
	synced bool // it counts only once the append-only file holds it
}

func (f *primaryLink) syncAck() syncAck {
	if f.core.Legacy() || f.awaitsUsers {
		return syncAck{}
	}
	v := syncAck{offset: f.r.history.Offset(), synced: f.r.Storage.KeepsAll()}
	v.run, v.lease = f.r.Strict.Grant(f.link)
	if v.synced && f.r.Storage.Durable() < 0 { // the log waits for its first base
		v.offset = 0
	}
	return v
}

// sendSyncAck sends the acknowledgement, after the commit and without the lock.
func (f *primaryLink) sendSyncAck(l *link.Link, v syncAck) error {
	if v.run == "" {
		return nil
	}
	if v.synced && f.r.Storage.Synced() < v.offset {
		v.offset = 0
	}
	return l.SendSyncAck(v.run, v.offset, v.lease)
}

// holdMax is how long a batch keeps others from the data.
const holdMax = 300 * time.Microsecond

// holdAll runs commands for a while, and takes the messages about kept sessions between them. It returns the number and
// the size of both.
func (f *primaryLink) holdAll(cmds []link.Command, raw []byte) (n, size int) {
	e := f.r.Engine
	start := e.Front.Monotonic()
	for {
		for ; n < len(cmds) && isAside(cmds[n].Argv); n++ {
			f.takeAside(cmds[n].Argv)
			size += cmds[n].Size
		}
		if e.StepStream() {
			return n, size
		}
		ran, ranSize := f.hold(cmds[n:], raw[size:], start)
		n, size = n+ran, size+ranSize
		if n == len(cmds) || !isAside(cmds[n].Argv) || f.client == nil || f.client.CloseASAP ||
			e.Front.Duration(start) >= holdMax {
			return n, size
		}
	}
}

// hold runs commands up to the next such message, for a while from start on, and adds what they were to the history. It
// returns their number and size. One that has to wait is not among them: the engine runs it when the wait is over, and
// it is counted then.
func (f *primaryLink) hold(cmds []link.Command, raw []byte, start int64) (n, size int) {
	e, cl := f.r.Engine, f.client
	whole := 0 // bytes of raw up to the end of a command outside of transactions, or of a transaction
	for n < len(cmds) && !isAside(cmds[n].Argv) && cl.Block == nil && !cl.CloseASAP && f.client != nil {
		if n > 0 && e.Front.Duration(start) >= holdMax {
			break
		}
		ahead := cmds[n:min(len(cmds), n+engine.PrepareWindow)]
		f.window = f.window[:0]
		for i := 0; i < len(ahead) && !isAside(ahead[i].Argv); i++ {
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
			cl.W.Buf = cl.W.Buf[:0] // a primary wants no replies
			if f.waited = cl.Block != nil; f.waited || cl.CloseASAP || f.client == nil {
				break
			}
			n++
			size += ahead[i].Size
			f.idle += int64(ahead[i].Size)
			if !idle {
				f.idle = 0
			} else if argv := ahead[i].Argv; len(argv) == 2 && command.IsToken(argv[0], "PING") {
				before := len(f.held) + size - ahead[i].Size // executed, and not yet in the history
				f.r.history.ReadRecord(string(argv[1]), f.r.history.Offset()+int64(before))
			}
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

// keepsAlive reports whether a command of a primary's stream has no effect on data.
func keepsAlive(argv [][]byte) bool {
	return len(argv) == 0 || repl.ChangesNothing(argv[0])
}

// record adds executed bytes to the history, but those of a transaction only once it is whole: a link that breaks in
// the middle of one goes on before it.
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

// heldKept is the largest buffer that is kept for the next transaction that comes in parts.
const heldKept = 64 << 10

// waitForClient waits until the client's command has run: a pause held it back.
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
