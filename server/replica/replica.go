package replica

import (
	"context"
	"crypto/tls"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/frontend/syncset"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/persist"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
)

// Options are what a Replica needs.
type Options struct {
	Context context.Context // of the server
	Config  *configs.Config
	Engine  *engine.Engine
	Storage *persist.Storage
	Log     *shell.Log
	Version string // of Valkey that this server is compatible with

	Certificates func() *tls.Config // for connections to primaries; nil is without TLS
	DropReplicas func()             // closes the links of those who copy this server: its history is another one
	Pause        *shell.Pause       // where a test stops the process, before a stream is asked for
	EndBatch     func()             // It does what follows from a batch's changes, under the engine lock.
	Strict       Strict
	Sessions     Sessions
	Users        Users
}

// Strict is what a replica asks of strict mode.
type Strict interface {
	// Grant is told that the replica has taken something from its primary. It returns the run id under which that is
	// acknowledged as a member of a set, or "" if it is not, and the lease that the acknowledgement grants.
	Grant(from *link.Link) (run string, lease time.Duration)
	// Unlinked is told that the replica takes nothing more from that link.
	Unlinked()
	// Examine says why a copy with a record, an ancestry and an offset must not replace the data, and for how long the
	// link should then stay open.
	Examine(record, ancestry string, offset int64) (stay time.Duration, err error)
	// Ended is the set that the server led until it became a replica, or zero.
	Ended() syncset.Number
}

// Replica is the server as the replica of primaries, one after the other. The engine lock guards it; methods want that
// unless they say otherwise.
type Replica struct {
	Options
	history *repl.History
	limits  link.Limits

	primary *primaryLink // nil on a primary
	running sync.WaitGroup
	repairs core.Repairs
	// unloadable is why the latest copy could not be loaded; it is empty once one has been, or on a primary.
	unloadable string

	lastCommand string        // of the stream, for CLIENT LIST
	downMs      clock.Instant // since when there has been no stream; 0 while there is one, or never was
	discarded   int64         // bytes of the history that copies have replaced; see noteDiscarded
	reservePeak int64         // of the links before
	lastSyncMs  int64         // see engine.PrimaryLink; it begins again when a primary becomes a replica
	input       atomic.Int64  // bytes from primaries
}

// Open makes a zero Replica ready: the server is a primary.
func (r *Replica) Open(o Options) {
	r.Options, r.history = o, o.Engine.History
	r.setLimits()
	r.Config.OnChange(func() error { r.setLimits(); return nil }, "repl-timeout", "client-output-buffer-limit")
	r.Config.OnChange(r.renegotiate, "repl-compression")
}

func (r *Replica) renegotiate() error {
	if r.primary != nil {
		r.primary.renegotiate()
	}
	return nil
}

// setLimits follows the directives that a link asks for without the lock. As in Valkey, who limits what replicas may
// leave with a primary limits what they take.
func (r *Replica) setLimits() {
	r.limits.Timeout.Store(r.Config.ReplTimeout * int64(time.Second))
	r.limits.Reserve.Store(r.Config.ClientOutputBufferLimit[configs.OutputReplica].Hard)
}

// Follow makes the server a replica of another primary than now. handover is for a primary that hands its role to the
// other: it hears whether that takes it. Begin has to come next.
func (r *Replica) Follow(address configs.HostPort, handover func(accepted bool)) {
	resumes := true // whoever took over may have our own history, and then lacks nothing
	if old := r.primary; old != nil {
		old.leave()
		resumes = old.core.Resumes()
	} else {
		r.lastSyncMs = -1
	}
	r.Config.Replicaof = address
	r.Engine.SetState(state.Replica|state.Stale, true)
	r.Log.SetRole('S')
	f := &primaryLink{r: r, address: address, handover: handover, wake: make(chan struct{}, 1)}
	f.core, f.fingerprint = core.New(f.name(), resumes), repl.Fingerprint(f.name())
	f.ctx, f.cancel = context.WithCancel(r.Context)
	r.primary = f
}

// Begin connects to the primary.
func (r *Replica) Begin() { r.running.Go(r.primary.run) } // the Replica's, see Wait; ends with the link's ctx

// Detach ends the stream from the primary, and connects again after a pause. The offset stands still from now until
// then. Without a stream it does nothing.
func (r *Replica) Detach(pause time.Duration) {
	if r.primary == nil || r.primary.client == nil {
		return
	}
	r.Log.Info().Msg("Leaving the primary's stream while the sentinels choose its successor")
	r.Follow(r.primary.address, nil)
	f := r.primary
	r.running.Go(func() { // the Replica's, see Wait; ends with the link's ctx
		select {
		case <-f.ctx.Done():
		case <-time.After(pause):
			f.run()
		}
	})
}

// BeginLoaded connects to it at the start, when the server has loaded what it had. Data that came from this
// primary is guarded as it was before the restart.
func (r *Replica) BeginLoaded() {
	f, from := r.primary, r.history.Source()
	f.core = core.New(f.name(), r.history.Active())
	if from.Primary == f.fingerprint {
		f.core, f.idle = core.Restarted(f.name()), from.Idle
	}
	r.Begin()
}

// Readdress is Follow and Begin for the same primary at a new address. The data stays guarded against its copies.
func (r *Replica) Readdress(address configs.HostPort) {
	old := r.primary
	r.Follow(address, nil)
	if old != nil && old.core.Resumes() && r.history.Source().Primary == old.fingerprint {
		f, source := r.primary, r.history.Source()
		f.core = core.Restarted(f.name())
		f.idle = old.idle
		source.Primary = f.fingerprint
		r.history.SetSource(source)
	}
	r.Begin()
}

// Leave makes the server a primary. It reports whether it was none.
func (r *Replica) Leave() bool {
	if r.primary == nil {
		return false
	}
	r.primary.leave()
	r.primary, r.lastCommand = nil, ""
	r.unloadable = ""
	r.Config.Replicaof = configs.HostPort{}
	r.Engine.SetState(state.Replica|state.Stale, false)
	r.Log.SetRole('M')
	return true
}

// Wait waits until no goroutine is left, when the server's context has ended. It takes no lock.
func (r *Replica) Wait() { r.running.Wait() }

// On reports whether the server copies another one.
func (r *Replica) On() bool { return r.primary != nil }

// Primary is the address of the primary that is copied; empty when there is none.
func (r *Replica) Primary() string {
	if r.primary == nil {
		return ""
	}
	return r.primary.name()
}

// Lacks reports whether something before a wire offset has not been executed and may still come over the link.
func (r *Replica) Lacks(offset int64) bool {
	return r.primary != nil && r.primary.client != nil && r.history.Offset()+1 < offset
}

// SendAck is the primary's REPLCONF GETACK: it is answered when what came before it has been executed.
func (r *Replica) SendAck() {
	if r.primary != nil {
		r.primary.ackWanted = true
	}
}

// Acknowledge tells the primary soon what has been executed.
func (r *Replica) Acknowledge() {
	if f := r.primary; f != nil && f.client != nil {
		f.link.Acknowledge()
	}
}

// CopyVerdict reports whether a full copy on the present connection has been accepted. While the data is kept from a
// primary that has lost it, refusedMs is when a copy was last refused; otherwise it is 0.
func (r *Replica) CopyVerdict() (accepted bool, refusedMs clock.Instant) {
	f := r.primary
	switch {
	case f == nil:
		return false, 0
	case !f.accepted && f.core.Refuses() && f.core.KeepsFor(r.own(), r.now()) > 0:
		return false, f.leftMs
	}
	return f.accepted, 0
}

// Introduce tells the primary that the replica has entered strict mode. A link that is made later says so by itself.
func (r *Replica) Introduce(run string) {
	if f := r.primary; f != nil && f.link != nil {
		f.link.Introduce(run)
	}
}

// Synced has the primary told that the append-only file holds, by now, what it asked about.
func (r *Replica) Synced(durable int64) {
	if f := r.primary; f != nil && f.fileWanted > 0 && durable >= f.fileWanted && f.link != nil {
		f.fileWanted = 0
		f.link.Acknowledge()
	}
}

// Traffic is how many bytes came from primaries, and how many of the own history their copies lacked.
func (r *Replica) Traffic() (input uint64, discarded int64) {
	return uint64(r.input.Load()), r.discarded
}

// Link is how the server stands with its primary; nil on a primary.
func (r *Replica) Link() *engine.PrimaryLink {
	f := r.primary
	if f == nil {
		return nil
	}
	state, downMs := f.core.State(), r.downMs
	if state == core.Connected && f.client != nil && f.down { // its goroutine is about to say so
		state = core.Connect
	} else if state == core.Connected && f.link.HungUp() { // likewise
		state, downMs = core.Connect, r.Engine.Now()
	}
	p := &engine.PrimaryLink{
		Host: f.address.Host, Port: f.address.Port, State: string(state), Up: state == core.Connected,
		DownMs: downMs, Offset: 1, ReadOffset: 1,
		Syncing: state == core.Sync, SyncTotal: f.copyBytes, SyncRead: f.copied.Load(), LastSyncMs: r.lastSyncMs,
		Unloadable: r.unloadable,
	}
	if p.Up {
		p.Executed, p.Came = f.link.Progress()
	}
	if f.core.Refuses() {
		p.KeepsMs = f.core.KeepsFor(r.own(), r.now()).Milliseconds()
	}
	p.BufferBytes, p.BufferPeak = r.reserve()
	if p.Up || f.core.Resumes() {
		p.Offset, p.ReadOffset = r.history.Offset(), r.history.Offset()
	}
	if l := f.link; l != nil {
		p.SyncLastIOMs = l.HeardMs()
		if p.Up {
			p.LastIOMs = l.HeardMs()
			p.HasOffset = true
			p.ReadOffset += f.ahead
		}
	}
	return p
}

// Contact is a part of Link that costs no system call: whether the link is up, and when it last carried anything.
// ok is false on a primary.
func (r *Replica) Contact() (up bool, heardMs clock.Instant, ok bool) {
	f := r.primary
	if f == nil || f.core.State() != core.Connected || f.client != nil && f.down {
		return false, r.downMs, f != nil
	}
	return true, f.link.HeardMs(), true
}

// reserve is how much of the primary's stream waits for its copy to be loaded, and the most that the latest copy with a
// second connection had wait.
func (r *Replica) reserve() (held, peak int64) {
	if r.primary.link != nil {
		held, peak = r.primary.link.Reserve()
	}
	if peak == 0 {
		peak = r.reservePeak
	}
	return held, peak
}

// own is what the core is told of the server.
func (r *Replica) own() core.Own {
	second, _ := r.history.Second()
	strict := r.Config.MinSyncReplicas > 0
	return core.Own{
		ID: r.history.ID(), Second: second, Offset: r.history.Offset(), Idle: r.primary.idle, Empty: r.Storage.Keys() == 0,
		Keep: time.Duration(r.Config.ReplicaKeepDataSeconds) * time.Second, Heard: r.history.Source().Heard,
		Strict: strict, Promised: strict && len(r.history.Record().Members) > 0,
	}
}

func (r *Replica) now() time.Duration { return time.Duration(r.Engine.Front.Monotonic()) }

func (f *primaryLink) name() string {
	return f.address.Host + ":" + strconv.FormatInt(f.address.Port, 10)
}
