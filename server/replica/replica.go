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
	"valkey/internal/clock"
	"valkey/internal/names"
	"valkey/protocol/syncset"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/persist"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
)

// Options are what a Replica needs.
type Options struct {
	// Context ends when the server stops.
	Context context.Context
	Config  *configs.Config
	Engine  *engine.Engine
	Storage *persist.Storage
	Log     *shell.Log
	// Version is the version of Valkey that this server is compatible with.
	Version string

	// Certificates returns the TLS configuration for connections to primaries, or nil for plain TCP.
	Certificates func() *tls.Config
	// Names has the last known addresses of possible primaries.
	Names *names.Book
	// DropReplicas disconnects this server's replicas. It is called when the replication id changes.
	DropReplicas func()
	// Pause lets a test stop the process in a dual-channel sync, just before the stream is requested.
	Pause *shell.Pause
	// EndBatch does the server's end-of-batch work. It is called under the engine lock.
	EndBatch func()
	Strict   Strict
	Sessions Sessions
	Users    Users
}

// Strict holds the hooks through which a replica takes part in strict mode (replication that loses no acknowledged
// write).
type Strict interface {
	// Grant is called when the replica has executed something from its primary. It returns the run id with which to
	// acknowledge that progress as a member of an in-sync set, and the lease that this acknowledgement grants the primary.
	// run is "" if no such acknowledgement is to be sent.
	Grant(from *link.Link) (run string, lease time.Duration)
	// Unlinked is called when the connection to the primary has ended.
	Unlinked()
	// Examine returns an error if a snapshot with the given in-sync set record, ancestry and offset must not replace the
	// data. stay is how long the link should then remain open.
	Examine(record, ancestry string, offset int64) (stay time.Duration, err error)
	// Ended returns the number of the in-sync set that the server led until it became a replica, or zero.
	Ended() syncset.Number
}

// Replica is the server's role as a replica, across changes of its primary. Its methods need the engine lock unless
// they say otherwise.
type Replica struct {
	Options
	history *repl.History
	limits  link.Limits

	primary *primaryLink // nil on a primary
	running sync.WaitGroup
	repairs core.Repairs
	packets core.PacketSize
	// unloadable is why the latest full sync's snapshot could not be loaded. It is empty after a successful load, and on a
	// primary.
	unloadable string

	// lastCommand is the stream's last command, kept across reconnects for CLIENT LIST.
	lastCommand string
	// downMs is when the stream ended. It is 0 while the link is up, or if it never was.
	downMs clock.Instant
	// discarded is the total bytes of history that full syncs have discarded; see noteDiscarded.
	discarded int64
	// reservePeak is the peak size, on an earlier connection, of the buffer that holds the replication stream during a
	// dual-channel sync.
	reservePeak int64
	// lastSyncMs is the duration of the latest full sync. It is reset to -1 when a primary becomes a replica.
	lastSyncMs int64
	// input is the total bytes received from primaries.
	input atomic.Int64
}

// Open makes a zero Replica ready. The server starts as a primary.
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

// setLimits copies the directives that a link reads without the engine lock. As in Valkey, the hard output limit for
// replicas also limits what a replica buffers in a dual-channel sync.
func (r *Replica) setLimits() {
	r.limits.Timeout.Store(r.Config.ReplTimeout * int64(time.Second))
	r.limits.Reserve.Store(r.Config.ClientOutputBufferLimit[configs.OutputReplica].Hard)
}

// Follow makes the server a replica of address, and ends the link to any earlier primary. Begin must be called next.
// handover is nil except in a FAILOVER, where it is called with whether the new primary has agreed to take over.
func (r *Replica) Follow(address configs.HostPort, handover func(accepted bool)) {
	resumes := true // A former primary tries PSYNC too: its successor may have its whole history.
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

// Begin starts the goroutine that connects to the primary. That goroutine ends with the link's ctx, and [Replica.Wait]
// waits for it.
func (r *Replica) Begin() { r.running.Go(r.primary.run) }

// Detach ends the stream from the primary, and reconnects after pause. The replication offset does not change in
// between. If there is no stream, it does nothing.
func (r *Replica) Detach(pause time.Duration) {
	if r.primary == nil || r.primary.client == nil {
		return
	}
	r.Log.Info().Msg("Leaving the primary's stream while the sentinels choose its successor")
	r.Follow(r.primary.address, nil)
	f := r.primary
	f.pause, f.endPause = context.WithTimeout(f.ctx, pause)
	r.running.Go(func() { // Wait waits for this goroutine, which ends with the link's ctx.
		<-f.pause.Done()
		if f.ctx.Err() == nil {
			f.run()
		}
	})
}

// IsDetached reports whether the pause of [Replica.Detach] still lasts.
func (r *Replica) IsDetached() bool {
	return r.primary != nil && r.primary.pause != nil && r.primary.pause.Err() == nil
}

// Attach ends that pause early.
func (r *Replica) Attach() {
	if r.IsDetached() {
		r.primary.endPause()
	}
}

// BeginLoaded is like Begin, for use at startup once the server has loaded its data. If that data came from the same
// primary, the replica refuses a full sync that would lose it, as it did before the restart.
func (r *Replica) BeginLoaded() {
	f, from := r.primary, r.history.Source()
	f.core = core.New(f.name(), r.history.Active())
	if from.Primary == f.fingerprint {
		f.core, f.idle = core.Restarted(f.name()), from.Idle
	}
	r.Begin()
}

// Readdress is like Follow and then Begin, for the same primary at a new address. The replica still refuses a full sync
// if that primary has lost its data.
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

// Leave stops replicating, which makes the server a primary. It reports whether the server was a replica.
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

// Wait blocks until all link goroutines have ended. It is called after the server's context has ended, and takes no
// lock.
func (r *Replica) Wait() { r.running.Wait() }

// On reports whether the server is a replica.
func (r *Replica) On() bool { return r.primary != nil }

// Primary returns the address of the server's primary, or "" if it has none.
func (r *Replica) Primary() string {
	if r.primary == nil {
		return ""
	}
	return r.primary.name()
}

// Lacks reports whether the stream is still up, and has not been executed up to offset, which counts from 1 as in
// PSYNC.
func (r *Replica) Lacks(offset int64) bool {
	return r.primary != nil && r.primary.client != nil && r.history.Offset()+1 < offset
}

// SendAck handles the primary's REPLCONF GETACK. The answer is sent once the commands before it have been executed.
func (r *Replica) SendAck() {
	if r.primary != nil {
		r.primary.ackWanted = true
	}
}

// Acknowledge asks the replication link to send the primary an acknowledgement of the executed offset soon.
func (r *Replica) Acknowledge() {
	if f := r.primary; f != nil && f.client != nil {
		f.link.Acknowledge()
	}
}

// CopyVerdict reports whether a full sync on the current connection has been accepted. While the replica withholds its
// data from a primary that has lost it, refusedMs is when it last refused a full sync; otherwise it is 0.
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

// Introduce tells the primary that the replica has entered strict mode. A replication link that is opened later
// announces that without this call.
func (r *Replica) Introduce(run string) {
	if f := r.primary; f != nil && f.link != nil {
		f.link.Introduce(run)
	}
}

// Synced takes the offset up to which the AOF is durable. Once that covers the primary's last REPLCONF GETACK, it sends
// another acknowledgement.
func (r *Replica) Synced(durable int64) {
	if f := r.primary; f != nil && f.fileWanted > 0 && durable >= f.fileWanted && f.link != nil {
		f.fileWanted = 0
		f.link.Acknowledge()
	}
}

// Traffic returns the total bytes received from primaries, and the bytes of this server's history that full syncs have
// discarded.
func (r *Replica) Traffic() (input uint64, discarded int64) {
	return uint64(r.input.Load()), r.discarded
}

// Relapses reports whether the server needs one full sync after another; see [core.Replica.Relapses].
func (r *Replica) Relapses() bool { return r.primary != nil && r.primary.core.Relapses(r.now()) }

// Unlogged reports whether the server follows a stream of which strict mode lets it acknowledge nothing, because its
// AOF is still waiting for its first base file.
func (r *Replica) Unlogged() bool {
	return r.primary != nil && r.primary.client != nil && r.Storage.KeepsAll() && r.Storage.Appender.Durable() < 0
}

// Link returns the status of the link to the primary, for INFO and ROLE. It returns nil on a primary.
func (r *Replica) Link() *engine.PrimaryLink {
	f := r.primary
	if f == nil {
		return nil
	}
	state, downMs := f.core.State(), r.downMs
	// The link was killed, which its goroutine has not noticed yet.
	if state == core.Connected && f.client != nil && f.down {
		state = core.Connect
	} else if state == core.Connected && f.link.HungUp() {
		// The primary has hung up, which the link's goroutine has not noticed yet.
		state, downMs = core.Connect, r.Engine.Now()
	}
	p := &engine.PrimaryLink{
		Host: f.address.Host, Port: f.address.Port, State: string(state), Up: state == core.Connected,
		DownMs: downMs, Offset: 1, ReadOffset: 1,
		Syncing: state == core.Sync, SyncTotal: f.copyBytes, SyncRead: f.copied.Load(), LastSyncMs: r.lastSyncMs,
		Unloadable: r.unloadable, FailedSyncs: f.core.FailedSyncs(r.now()),
	}
	if c := f.catchUp; c != nil && p.Syncing {
		p.CatchesUp, p.SyncTotal = true, c.Goal-c.From
		p.SyncRead = min(r.history.Offset(), c.Goal) - c.From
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

// reserve returns how many bytes of the stream are buffered while a dual-channel sync loads its snapshot, and the peak
// of that number in the latest such sync.
func (r *Replica) reserve() (held, peak int64) {
	if r.primary.link != nil {
		held, peak = r.primary.link.Reserve()
	}
	if peak == 0 {
		peak = r.reservePeak
	}
	return held, peak
}

// own collects the server state and settings that the core decides by.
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
