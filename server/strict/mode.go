package strict

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/protocol/syncset"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/persist"
	"valkey/server/repl"
	"valkey/server/strict/barrier"
	"valkey/server/strict/core"
)

// Link is a replica's link to its primary. On a primary its methods do nothing.
type Link interface {
	// Introduce tells the primary that this replica has entered strict mode under the given run id.
	Introduce(run string)
	// Detach closes the link, and waits for pause before reconnecting. IsDetached is true meanwhile, and Attach ends
	// the wait.
	Detach(pause time.Duration)
	IsDetached() bool
	Attach()
}

// Options are what a Mode needs.
type Options struct {
	Config  *configs.Config
	Engine  *engine.Engine
	Storage *persist.Storage
	FS      vfs.FS
	Log     *shell.Log
	RunID   string
	// Link is this server's link to its primary.
	Link Link
	// Promote makes a replica a primary, and calls Mode.Promoted.
	Promote func()
	// Reconfigured is called after a CONFIG SET of min-sync-replicas.
	Reconfigured func()
	// Running returns the front port session whose command is being executed. It needs no lock.
	Running func() Running
	// IsStarved reports whether the process gets almost no CPU time. It needs no lock.
	IsStarved func() bool
	// IsDiskFull reports whether the AOF is about to find its disk full.
	IsDiskFull func() bool
	// GuardMemory is [shell.Headroom.Guard].
	GuardMemory func(ctx context.Context, release func())
}

// Mode is strict mode in one server, whether it is on or off. Callers of its methods must hold the engine lock.
type Mode struct {
	Options
	rules   *core.Server
	history *repl.History
	barrier *barrier.Barrier

	on bool
	// asked is true once any sentinel has sent an order.
	asked bool
	// now is when the current batch began, by sinceBoot. It is updated only while the mode is on.
	now     time.Duration
	verdict core.Verdict
	// refusal is the last logged reason for refusing commands, or nil if the server has served since.
	refusal error
	// ended is the in-sync set that the server led when it last became a replica, or zero.
	ended  syncset.Number
	naming core.Naming

	presence  core.Presence
	lastWrite core.LastWrite

	diagnosis atomic.Pointer[diagnosis]
	// illnessWarningAt is the earliest time at which the log may name an illness again.
	illnessWarningAt time.Duration

	retainer retainer

	beats beats
	// answers is nil unless the server is a replica that follows a stream in strict mode.
	answers *answers
	// slowRequest is the session whose command caused the previous primary to be replaced, or ""; see TakeSlowRequest.
	slowRequest string

	// unsynced is the end offset of an in-sync set's record that is withheld from the replicas until the AOF has fsynced
	// it, or 0.
	unsynced int64
	// insists is set if that record stays withheld even while the disk cannot take it.
	insists bool
}

// Open initializes a zero Mode.
func (m *Mode) Open(o Options) error {
	m.Options = o
	m.history = o.Engine.History
	m.retainer.Options = &m.Options
	m.beats.running, m.beats.isStarved = o.Running, o.IsStarved
	m.beats.activities = o.Engine.Activities
	m.barrier = barrier.Attach(o.Engine)
	m.history.SetHolder(repl.Holder{Run: o.RunID, Data: repl.NewID()})
	m.rules = core.New(core.Identity(m.history.Holder()), 0)
	m.presence = core.Started(sinceBoot() - m.filesAge())
	if o.Config.Replicaof.Host != "" {
		m.rules.Follow()
		if o.Config.MinSyncReplicas > 0 {
			m.naming.Start(sinceBoot())
		}
	}
	engine.Register[replication.Beats](o.Engine, m)
	o.Config.OnChange(m.reconfigure, "min-sync-replicas", "sync-serve-alone", "repl-diskless-load")
	return m.configure()
}

func (m *Mode) reconfigure() error {
	if m.Config.ClusterEnabled && m.on != (m.Config.MinSyncReplicas > 0) {
		return errClusterMode
	}
	m.Reconfigured()
	return m.configure()
}

// configure applies min-sync-replicas, which switches the mode on or off.
func (m *Mode) configure() error {
	n := int(m.Config.MinSyncReplicas)
	if err := m.Config.CheckStrict(); err != nil {
		return err
	}
	if n > 0 && unix.ClockGettime(unix.CLOCK_BOOTTIME, new(unix.Timespec)) != nil {
		return errNoClock
	}
	m.rules.SetMin(n)
	m.rules.SetServesAlone(m.Config.SyncServeAlone)
	m.beats.exchange(m.rules, sinceBoot())
	if m.on && n == 0 {
		m.barrier.Disable()
		m.Unlinked()
		m.history.Keep(repl.KeepNothing)
		m.history.SetUnled(false)
		m.Log.Info().Msg("Strict mode is off: acknowledged writes may be lost in a failover")
	}
	if !m.on && n > 0 {
		m.Storage.NoteStrict()
		m.Link.Introduce(m.history.Holder().Run)
	}
	m.on = n > 0
	m.Begin()
	return nil
}

func (m *Mode) data() core.Data {
	return core.Data{Last: m.history.Record(), Offset: m.history.Offset()}
}

// holdings is like [Mode.data], but adds the fields needed to judge whether a full sync could lose writes. One of them
// needs a count of the keys, which is too slow for every batch.
func (m *Mode) holdings() core.Data {
	d := m.data()
	d.Ancestry = m.history.Ancestry()
	d.Idle = m.history.Source().Idle
	d.Empty, d.Pristine = m.Storage.Empty(), m.Storage.Pristine()
	if m.history.Voided() && !d.Empty {
		d.Damaged, d.Noted = true, m.history.Noted()
	}
	return d
}

func (m *Mode) following() bool { return m.rules.State() == syncset.Following }

// Begin checks the lease and updates the barrier. It must run after a batch's requests have been read, and before they
// are executed.
func (m *Mode) Begin() {
	switch {
	case m.on:
		m.now = sinceBoot()
		m.rules.Turn(m.sent(), m.now)
		m.readDisk()
		m.beats.exchange(m.rules, m.now)
		m.judge()
		m.commit()
	case m.data().Promised() && !m.following() && !m.Storage.Loading():
		// An in-sync set without members marks the end of strict mode in the stream.
		m.record(syncset.Set{Number: m.history.Record().Number})
	}
}

// sent returns the offset up to which replicas should acknowledge the stream, or 0 while it is withheld from them.
func (m *Mode) sent() int64 {
	if m.unsynced > 0 {
		return 0
	}
	return m.history.Offset()
}

// judge updates the barrier, which admits or holds back commands. On a primary it says whether the server may serve
// data; on a replica, whether clients may be taking it for the primary.
func (m *Mode) judge() {
	m.history.SetUnled(!m.following() && m.rules.State() != syncset.Leading)
	illness := m.diagnose()
	if m.following() {
		if m.Storage.Loading() {
			m.naming.Loading(m.now)
		}
		m.barrier.Named(m.naming.Current(m.now))
		return
	}
	m.verdict = m.rules.Admit(m.now)
	a := barrier.Access{HasSet: m.rules.State() == syncset.Leading, Serves: m.verdict == core.Serve}
	a.Illness, a.Covered = illness, m.rules.AwaitsSuccessor(m.now)
	a.ReadOnly = m.rules.IsReadOnly(m.now)
	if !a.Serves {
		if why, lasting := m.obstacle(); lasting || m.verdict == core.Refuse {
			a.Refusal, a.Fenced = m.forClients(why), m.data().Promised()
		}
	}
	m.barrier.Enable(a)
	m.tell(a)
}

// tell logs when the server begins to refuse commands, when the reason changes, and when it serves again.
func (m *Mode) tell(a barrier.Access) {
	switch {
	case a.Refusal != nil && a.Refusal != m.refusal && !m.Storage.Loading(): //nolint:errorlint // constants
		m.refusal = a.Refusal
		m.Log.Warn().Str("reason", a.Refusal.Error()).Msg("Strict mode refuses commands on data")
	case a.Serves && m.refusal != nil:
		m.refusal = nil
		m.Log.Info().Msg("Strict mode serves commands on data")
	}
}

// obstacle returns why a primary does not serve. lasting means that it needs an operator, so commands are refused at
// once instead of waiting.
func (m *Mode) obstacle() (why error, lasting bool) {
	state, needed := m.rules.State(), int(m.Config.MinSyncReplicas)
	switch {
	case state == syncset.Leading && len(m.history.Record().Replicas()) < m.rules.ReplicasNeeded():
		return errSmallSet, false
	case m.rules.IsAlone(), m.insists && m.unsynced > 0:
		return errNoDisk, false
	case state == syncset.Leading:
		return errNoLease, false
	case !m.asked:
		return errNoSentinel, true
	case state == syncset.Idle && m.strictReplicas() < needed:
		// If the data comes from an in-sync set, this is probably a new primary whose replicas are still reconnecting.
		return errFewReplicas, !m.data().Promised()
	default:
		return engine.ErrNoSet, false
	}
}

func (m *Mode) strictReplicas() (n int) {
	for _, cl := range m.Engine.Repl.Replicas() {
		if cl.Replica.Run != "" {
			n++
		}
	}
	return n
}

// renewalPoll is how often a primary whose short lease has lapsed polls for a late answer to its heartbeats. It must
// poll because those answers wake no event loop.
const renewalPoll = time.Millisecond

var wireProbe = resp.AppendCommand(nil, "PING")

// Step runs at the end of a batch, before the stream is sent. It starts leading an in-sync set that is due, appends the
// PINGs that renew the lease, and releases committed replies. It returns when it must run next, or 0. handingOver means
// that a FAILOVER is waiting for its target.
func (m *Mode) Step(nowMs clock.Instant, handingOver bool) (nextMs clock.Instant) {
	m.notePresence()
	m.retainer.expire(m.now)
	if m.unsynced > 0 {
		m.sendSynced()
	}
	if !m.on || m.following() {
		return 0
	}
	wait := m.lead()
	if m.rules.State() == syncset.Leading {
		wait = m.probe(handingOver)
	}
	m.requestSync()
	if m.verdict == core.Wait && m.rules.Leased(m.now) {
		wait = min(wait, renewalPoll)
	}
	if m.verdict == core.Refuse || m.hasLostOnlyDisk() {
		m.barrier.GiveUp()
	}
	m.keepUncommitted()
	m.barrier.Release()
	if wait == 0 {
		return 0
	}
	return nowMs.Add(wait) + 1
}

// probe appends a probe, a PING whose acknowledgement renews the lease, if one is due. It returns the time until the
// next.
func (m *Mode) probe(handingOver bool) (wait time.Duration) {
	wait = m.rules.NextProbe(m.now)
	if handingOver {
		wait = m.rules.NextProbeInHandOver(m.now)
	}
	if wait > 0 {
		return wait
	}
	m.closeSuperseded()
	m.history.Append(effects.AnyDB, wireProbe)
	m.rules.Probed(m.history.Offset(), m.now)
	return core.ProbePeriod
}

// keepUncommitted makes the backlog keep the part of the stream that an in-sync replica may lack. Until a new primary
// has a committed offset, it keeps what it kept as a replica. Write throttling bounds that amount, except while the
// primary refuses commands: published messages then bypass the throttle, so nothing extra is kept.
func (m *Mode) keepUncommitted() {
	if m.verdict == core.Refuse && m.rules.State() == syncset.Leading {
		m.history.Keep(repl.KeepNothing)
	} else if committed := m.rules.Committed(); committed > 0 {
		m.history.Keep(committed)
	}
}

// lead starts leading the in-sync set that the server has accepted from a sentinel, by appending the set's record to
// the replication stream. If leases that the server has granted are still running, it returns the time left instead.
func (m *Mode) lead() (wait time.Duration) {
	x, wait, ok := m.rules.Due(m.now)
	if !ok || wait > 0 {
		return wait
	}
	insists := m.Config.Appendonly && m.rules.SyncsRecord(m.data())
	withholds := insists || m.Storage.KeepsAll()
	if m.rules.State() != syncset.Leading && withholds && m.Storage.Appender.Durable() < 0 {
		return 0 // The AOF has no base file yet, so a restart would load older files that lack the in-sync set's record.
	}
	if insists && m.rules.IsAlone() && !m.canSync() {
		return 0 // The record could not leave, so the new set would serve not even reads.
	}
	if withholds {
		m.history.Withhold(true)
	}
	m.record(x)
	m.recorded()
	m.retainer.follow(m.now)
	if withholds {
		m.unsynced, m.insists = m.history.Offset(), insists
	}
	m.rules.Lead(m.history.Offset(), m.now)
	m.Log.Info().Str("set", x.Number.String()).Str("members", members(x)).Msg("Strict mode leads a new set")
	m.judge()
	return 0
}

// record appends a description of the in-sync set x to the replication stream, and creates the backlog if there is
// none.
func (m *Mode) record(x syncset.Set) {
	h := m.history
	if !h.Active() {
		h.Renew()
		h.Activate()
	}
	h.AppendRecord(x)
}

// Obey carries out a sentinel's order, and returns the report that answers it. If mayLead is false the role must not
// change now, and an order to lead is ignored.
func (m *Mode) Obey(o syncset.Order, mayLead bool) syncset.Report {
	m.rename()
	m.asked = true
	m.rules.Hinted(o, sinceBoot())
	if o.Verb == syncset.Named && m.on {
		m.naming.Named(sinceBoot())
	} else if o.Verb == syncset.Ask {
		m.naming.Unnamed()
	}
	if o.Verb == syncset.Lead || o.Verb == syncset.Detach {
		m.noteSlowRequest()
	}
	if choice, ok := m.rules.TakeChoice(o, m.data()); ok {
		m.record(choice)
		m.presence.Reset(sinceBoot())
		m.Log.Info().Str("claim", choice.Number.String()).Msg("An operator has chosen this server's data with FORCE")
	}
	if (mayLead || o.Verb != syncset.Lead) && m.rules.Obey(o, m.data()) {
		m.Promote()
		m.lead()
	}
	if o.Verb == syncset.Renew {
		m.history.SetHolder(repl.Holder(m.rules.Identity()))
	}
	if m.rules.Detaches(o, m.data()) {
		m.Link.Detach(syncset.DetachFor)
	} else if o.Verb == syncset.Attach {
		m.Link.Attach()
	}
	m.Begin()
	report := m.dated(m.rules.Report(m.holdings(), m.now))
	report.Detached = m.Link.IsDetached()
	return report
}

// rename updates the server's identity in m.rules from the replication history. The identity is the run id and the data
// id; it changes when a data id is loaded from the files, and after a loss of data.
func (m *Mode) rename() {
	if id := core.Identity(m.history.Holder()); id != m.rules.Identity() {
		m.rules.Rename(id)
	}
}

// Following is called when the server becomes a replica, or switches to another primary.
func (m *Mode) Following() {
	m.ended = syncset.Number{}
	if m.rules.State() == syncset.Leading {
		m.ended = m.history.Record().Number
	}
	if m.on && !m.following() {
		m.naming.Named(sinceBoot())
	}
	m.rules.Follow()
	m.barrier.Demote()
	m.Begin()
}

// Promoted is called when a replica has become a primary.
func (m *Mode) Promoted() {
	m.rules.Promote()
	m.Begin()
}

// Release is called in a planned failover, when the old primary confirms that it has stopped leading the in-sync set
// whose number is in ended. This server then need not wait for the leases that it granted to expire.
func (m *Mode) Release(ended syncset.Number) {
	if !ended.IsZero() {
		m.rules.Release(ended, m.data())
	}
}

// LacksSet reports whether the server is a primary in strict mode that has been given no in-sync set.
func (m *Mode) LacksSet() bool { return m.on && m.rules.State() == syncset.Idle }

// Leads reports whether the server is a primary in strict mode that has an in-sync set.
func (m *Mode) Leads() bool { return m.on && m.rules.State() == syncset.Leading }

// Committed returns the offset that all members of the set that the server leads have, or 0.
func (m *Mode) Committed() int64 {
	if !m.Leads() {
		return 0
	}
	return m.rules.Committed()
}

// LacksSpare reports whether the server is a primary in strict mode whose in-sync set cannot do without any member.
func (m *Mode) LacksSpare() bool {
	return m.on && !m.following() && len(m.history.Record().Replicas()) <= int(m.Config.MinSyncReplicas)
}

// Awaited reports whether the server has accepted an in-sync set, but does not lead it yet.
func (m *Mode) Awaited() bool { return m.rules.State() == syncset.Waiting }

// AcceptedSet returns the number of the in-sync set that the server waits to lead, or zero.
func (m *Mode) AcceptedSet() syncset.Number {
	x, _, _ := m.rules.Due(m.now)
	return x.Number
}

// Acknowledged is called when replica cl has acknowledged an offset. That may advance the committed offset and renew
// the lease.
func (m *Mode) Acknowledged(cl *session.Client) {
	r := cl.Replica
	if !m.on || r.SyncOffset > m.history.Offset() {
		return
	}
	m.rules.Acknowledged(r.Run, r.SyncOffset, r.SyncLease)
	m.rules.Measure(r.Run, r.SyncOffset, m.now)
	m.commit()
	if m.verdict != core.Serve {
		m.judge()
	}
}

// HandOverAck returns the offset that replica cl counts as having reached in a FAILOVER. With an in-sync set it is the
// committed offset, so that no reply is still waiting for its commit when the role changes. It is -1 if cl is not in
// that set.
func (m *Mode) HandOverAck(cl *session.Client) int64 {
	switch {
	case m.rules.State() != syncset.Leading:
		return cl.Replica.AckOffset
	case m.history.Record().Index(cl.Replica.Run) < 0:
		return -1
	default:
		return m.rules.Committed()
	}
}
