package replica

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
)

// primaryLink is the work of following one primary, from a REPLICAOF to the next. The engine lock guards its fields.
type primaryLink struct {
	r        *Replica
	core     *core.Replica
	address  configs.HostPort
	ctx      context.Context // until there is another primary
	cancel   context.CancelFunc
	handover func(accepted bool) // the primary is asked to take over first; nil once it has answered
	retry    time.Duration       // until the next try
	refusals int                 // copies in a row that held what this server cannot represent

	fingerprint uint64 // of the address

	link      *link.Link
	codecs    []string      // that it has offered
	answer    link.Answer   // what the primary decided
	copyBytes int64         // of the copy that is under way; 0 if nobody knows
	copied    atomic.Int64  // bytes of it, counted as they come
	discards  int64         // bytes of the history that it lacks
	accepted  bool          // its head has been examined, and it will replace the data
	leftMs    clock.Instant // when the core last turned the primary down

	client     *session.Client // executes the stream; nil unless that is followed
	down       bool            // the latest stream has ended, at Replica.downMs
	ahead      int64           // bytes received and not yet part of the history
	held       []byte          // of them, those of a transaction whose EXEC is to come
	waited     bool            // the next command waited for a pause or a task: it has run, or is about to
	idle       int64           // bytes at the end of the history in which the primary only kept the link alive
	ackWanted  bool
	fileWanted int64 // up to where the primary waits for the append-only file; 0 when it does not
	gathered   gathered
	window     []engine.Prepared
	wake       chan struct{} // holds one signal that the client may go on; more are the same signal

	live        bool // all that came before the replica could take it has been executed
	awaitsUsers bool // the primary's users have yet to come; until then the link is not up, and acknowledges for no set
	receipts    receipting
}

// run follows the primary until there is another one.
func (f *primaryLink) run() {
	for {
		err := f.connection()
		var retry time.Duration
		replaced := f.locked(func() error {
			_ = f.disconnect(err) // which is about a connection that is over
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

// The longest pause between two copies that are refused for their content. In strict mode writes may be waiting.
const (
	refusedPauseMax       = time.Minute
	strictRefusedPauseMax = 8 * time.Second
)

// pauseAfter returns the least pause after a connection that ended with an error. A copy refused for its content
// costs the primary a snapshot, and the next will be refused as well until an operator acts, so the pause doubles.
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
	return min(time.Second<<min(f.refusals-1, 8), longest)
}

// connection is the life of one connection.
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
		err = f.answered(answer)
	}
	if err == nil && answer.Verdict == link.DualChannel { // the copy comes over a second connection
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
		if b, err = l.Next(); err == nil {
			err = f.execute(l, b)
		}
	}
	return err
}

// errReplaced ends a link whose primary is no longer the server's.
var errReplaced = errors.New("the server follows another primary now")

// locked runs a function under the engine lock, unless the server has turned to another primary.
func (f *primaryLink) locked(do func() error) (err error) {
	f.r.Storage.Locked(func() {
		if f.r.primary != f {
			err = errReplaced
			return
		}
		err = do()
	})
	return err
}

// step has the core decide, and does what it says. An error ends the connection.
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

// dial connects, from bind-source-addr where that is set, and over TLS with tls-replication.
func (f *primaryLink) dial() (*link.Link, error) {
	r := f.r
	var source string
	var secured *tls.Config
	if err := f.locked(func() error {
		source, secured = r.Config.BindSourceAddr, r.Certificates()
		return f.step(core.Dialing{})
	}); err != nil {
		return nil, err
	}
	// Matched by Valkey's tests: the whole text.
	r.Log.Info().Msg("Connecting to PRIMARY " + f.name())
	return link.Dial(f.ctx, link.Options{
		Dial: func(ctx context.Context) (net.Conn, error) {
			return shell.Dial(ctx, net.JoinHostPort(f.address.Host, strconv.FormatInt(f.address.Port, 10)), source, nil)
		},
		Secure:  func(ctx context.Context, c net.Conn) (net.Conn, error) { return shell.Secure(ctx, c, secured) },
		Note:    func(text string) { r.Log.Line(session.LogNotice, text) },
		Durable: f.durable,
		Paired:  r.Pause.Here,
		Lend:    r.Engine.Lend,
		Limits:  &r.limits,
	})
}

// introduce is what the primary is told of this server.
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
			who.Port = c.TlsPort // what it would be reached by if it were the primary
		}
		if c.StrictCluster() {
			me := routing.Of(&r.Engine.Parts).View().Myself
			who.ShardNode = link.ShardNode(me.ID, c.ClusterAnnounceIp, me.BusPort)
		} else if v := routing.View(&r.Engine.Parts); v != nil {
			who.NodeID = v.Myself.ID
		}
		if f.core.Resumes() {
			who.ID, who.Offset = r.history.ID(), r.history.Offset()
		}
		return f.step(core.Met{})
	})
	return who, err
}

// errLater ends a connection whose primary cannot serve a replica yet.
var errLater = errors.New("the primary asks to be tried again")

// answered takes the primary's verdict.
func (f *primaryLink) answered(a link.Answer) error {
	return f.locked(func() error {
		if h := f.handover; h != nil {
			f.handover = nil
			h(a.Verdict != link.Legacy && a.Verdict != link.Later)
		}
		f.answer, f.copyBytes = a, 0
		f.copied.Store(0)
		ev := core.Answered{Place: core.Position{ID: a.ID, Offset: a.Offset}}
		switch a.Verdict {
		case link.Continue:
			ev.Verdict = core.GoOn
		case link.FullSync:
			ev.Verdict = core.FullCopy
		case link.Legacy:
			ev.Verdict = core.OldCopy
		case link.Later:
			return errLater
		case link.DualChannel, link.Undecided: // another answer follows
			return nil
		}
		return f.step(ev)
	})
}

// resume takes up the stream where it was left. Those who copy this server have to hear of another id.
func (f *primaryLink) resume(id string) {
	h := f.r.history
	if id != "" {
		h.Follow(id)
		f.r.DropReplicas()
	}
	h.Activate()
	if h.Missed().Commands == 0 {
		f.r.unloadable = "" // no copy is needed any more
	}
	f.r.Log.Info().Msg("The primary resumes the stream from its backlog")
}

// leave ends the work for good.
func (f *primaryLink) leave() {
	f.cancel()
	if f.link != nil {
		f.link.HangUp() // before REPLICAOF replies: the old primary must not list this replica any more
	}
	_ = f.disconnect(nil) // which can tell nothing
}

// noteDown records when the stream has ended, the first time that it is told.
func (f *primaryLink) noteDown() {
	if !f.down {
		f.down, f.r.downMs = true, f.r.Engine.Now()
		f.r.Engine.Observers.Announce(observe.Announcement{Kind: observe.LinkDown})
	}
}

// disconnect puts down what belongs to a connection: what has been executed stays, what has not is forgotten.
func (f *primaryLink) disconnect(err error) error {
	r := f.r
	r.Strict.Unlinked()
	var corrupt *link.StreamError
	lost := core.Lost{
		Corrupt:   errors.As(err, &corrupt) || errors.Is(err, errDiverged) || r.history.Halted(),
		MayReturn: errors.Is(err, errDiverged) && r.Config.MinSyncReplicas == 0 && r.history.Voided(),
		Silent:    errors.Is(err, link.ErrSilent),
	}
	if cl := f.client; cl != nil {
		f.client, lost.Followed = nil, true
		r.lastCommand = cl.LastCommand
		if f.waited && cl.Block == nil { // a command has run that is in no offset
			lost.Corrupt, lost.MayReturn = true, false
			r.history.Renew()
		}
		r.Engine.Disconnect(cl)
		f.noteDown()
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
