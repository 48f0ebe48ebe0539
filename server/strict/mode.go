package strict

import (
	"time"

	"golang.org/x/sys/unix"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/frontend/syncset"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/persist"
	"valkey/server/repl"
	"valkey/server/strict/barrier"
	"valkey/server/strict/core"
)

// Options are what a Mode needs.
type Options struct {
	Config    *configs.Config
	Engine    *engine.Engine
	Storage   *persist.Storage
	FS        vfs.FS
	Log       *shell.Log
	RunID     string
	Promote   func()           // makes a replica a primary, and calls Mode.Promoted
	Introduce func(run string) // tells the primary, if there is one, that this replica has entered strict mode

	Detach func(pause time.Duration) // closes a replica's link, and delays the next one

	// Running says which kept session's command is being executed. It needs no lock.
	Running func() Running
}

// Mode is strict mode in one server, be it on or off. The engine lock guards it; all methods want that.
type Mode struct {
	Options
	rules   *core.Server
	history *repl.History
	barrier *barrier.Barrier

	on      bool
	asked   bool          // a sentinel has sent an order
	now     time.Duration // when the batch began, while it is on
	verdict core.Verdict
	refusal error          // as last logged
	ended   syncset.Number // the set that the last loss of the role has ended
	naming  core.Naming

	beats   beats
	answers *answers // It is nil unless the server follows a stream in strict mode.
	hog     string   // See TakeHog.

	unsynced int64 // where a record ends that is kept from the replicas until the log has it; 0 for none
}

// Open makes a zero Mode ready.
func (m *Mode) Open(o Options) error {
	m.Options = o
	m.history = o.Engine.History
	m.beats.running = o.Running
	m.barrier = barrier.Attach(o.Engine)
	m.history.SetHolder(repl.Holder{Run: o.RunID, Data: repl.NewID()})
	m.rules = core.New(core.Identity(m.history.Holder()), 0)
	if o.Config.Replicaof.Host != "" {
		m.rules.Follow()
		if o.Config.MinSyncReplicas > 0 {
			m.naming.Start(sinceBoot())
		}
	}
	engine.Register[replication.Beats](o.Engine, m)
	o.Config.OnChange(m.reconfigure, "min-sync-replicas", "repl-diskless-load")
	return m.configure()
}

func (m *Mode) reconfigure() error {
	if m.Config.ClusterEnabled && m.on != (m.Config.MinSyncReplicas > 0) {
		return errClusterMode
	}
	return m.configure()
}

// configure follows the directive.
func (m *Mode) configure() error {
	n := int(m.Config.MinSyncReplicas)
	if err := m.Config.CheckStrict(); err != nil {
		return err
	}
	if n > 0 && unix.ClockGettime(unix.CLOCK_BOOTTIME, new(unix.Timespec)) != nil {
		return errNoClock
	}
	m.rules.SetMin(n)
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
		m.Introduce(m.history.Holder().Run)
	}
	m.on = n > 0
	m.Begin()
	return nil
}

// sinceBoot is the time since the machine started. Unlike Go's monotonic clock it runs during a suspend.
func sinceBoot() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // configure has tried it
	return time.Duration(t.Nano())
}

func (m *Mode) data() core.Data {
	return core.Data{Last: m.history.Record(), Offset: m.history.Offset()}
}

// holdings is data with all that the judgment of a copy needs. Counting keys is too slow for every batch.
func (m *Mode) holdings() core.Data {
	d := m.data()
	d.Ancestry = m.history.Ancestry()
	d.Idle = m.history.Source().Idle
	d.Empty = m.Storage.Empty()
	if m.history.Voided() && !d.Empty {
		d.Damaged, d.Noted = true, m.history.Noted()
	}
	return d
}

func (m *Mode) following() bool { return m.rules.State() == syncset.Following }

// Begin looks at the lease. It comes after the requests of a batch were read, and before they are executed.
func (m *Mode) Begin() {
	switch {
	case m.on:
		m.now = sinceBoot()
		m.beats.exchange(m.rules, m.now)
		m.judge()
	case m.data().Promised() && !m.following() && !m.Storage.Loading():
		m.record(syncset.Set{Number: m.history.Record().Number}) // what follows is under no promise
	}
}

// judge tells the barrier what a primary may do, or whom a replica may serve.
func (m *Mode) judge() {
	m.history.SetUnled(!m.following() && m.rules.State() != syncset.Leading)
	if m.following() {
		if m.Storage.Loading() {
			m.naming.Loading(m.now)
		}
		m.barrier.Named(m.naming.Current(m.now))
		return
	}
	m.verdict = m.rules.Admit(m.now)
	a := barrier.Access{HasSet: m.rules.State() == syncset.Leading, Serves: m.verdict == core.Serve}
	if !a.Serves {
		if why, lasting := m.obstacle(); lasting || m.verdict == core.Refuse {
			a.Refusal, a.Fenced = m.forClients(why), m.data().Promised()
		}
	}
	m.barrier.Enable(a)
	m.tell(a)
}

// tell logs when the server begins to refuse commands, or for another reason, and when it serves again.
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

// obstacle is why a primary does not serve. A lasting one needs an operator, so commands do not wait for its end.
func (m *Mode) obstacle() (why error, lasting bool) {
	state, needed := m.rules.State(), int(m.Config.MinSyncReplicas)
	switch {
	case state == syncset.Leading && len(m.history.Record().Replicas()) < needed:
		return errSmallSet, false
	case state == syncset.Leading:
		return errNoLease, false
	case !m.asked:
		return errNoSentinel, true
	case state == syncset.Idle && m.strictReplicas() < needed:
		return errFewReplicas, !m.data().Promised() // else replicas are on their way to a new primary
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

// renewalPoll is how often a primary whose short lease has lapsed looks for a late answer, since beats wake no loop.
const renewalPoll = time.Millisecond

var wireProbe = resp.AppendCommand(nil, "PING")

// Step ends a batch, before the stream is sent. It returns when it has to run next, or 0.
// handingOver says that a FAILOVER waits for its target.
func (m *Mode) Step(nowMs clock.Instant, handingOver bool) (nextMs clock.Instant) {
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
	if m.verdict == core.Wait && m.rules.Leased(m.now) {
		wait = min(wait, renewalPoll)
	}
	if m.verdict == core.Refuse {
		m.barrier.GiveUp()
	}
	m.keepUncommitted()
	m.barrier.Release()
	if wait == 0 {
		return 0
	}
	return nowMs.Add(wait) + 1
}

// probe adds a probe to the stream if one is due, and returns how long the next is off.
func (m *Mode) probe(handingOver bool) (wait time.Duration) {
	wait = m.rules.NextProbe(m.now)
	if handingOver {
		wait = m.rules.NextProbeInHandOver(m.now)
	}
	if wait > 0 {
		return wait
	}
	m.history.Append(effects.AnyDB, wireProbe)
	m.rules.Probed(m.history.Offset(), m.now)
	return core.ProbePeriod
}

// keepUncommitted has the backlog keep what a member may lack. A new primary keeps what it did as a replica, until it
// knows better. The write window bounds that, but only until the primary refuses commands: messages pass it then.
func (m *Mode) keepUncommitted() {
	if m.verdict == core.Refuse && m.rules.State() == syncset.Leading {
		m.history.Keep(repl.KeepNothing)
	} else if committed := m.rules.Committed(); committed > 0 {
		m.history.Keep(committed)
	}
}

// lead begins the set that was taken if it is due, or returns how long that is off.
func (m *Mode) lead() (wait time.Duration) {
	x, wait, ok := m.rules.Due(m.now)
	if !ok || wait > 0 {
		return wait
	}
	if m.rules.State() != syncset.Leading && m.Storage.KeepsAll() && m.Storage.Durable() < 0 {
		return 0 // older files are still the ones that a restart would load
	}
	if m.Storage.KeepsAll() {
		m.history.Withhold(true)
	}
	m.record(x)
	m.recorded()
	if m.Storage.KeepsAll() {
		m.unsynced = m.history.Offset()
	}
	m.rules.Lead(m.history.Offset(), m.now)
	m.Log.Info().Str("set", x.Number.String()).Str("members", members(x)).Msg("Strict mode leads a new set")
	m.judge()
	return 0
}

// sendSynced lets the replicas have a record once the log does, or once no power cut would keep it anyway. The end of a
// sync ends a batch.
func (m *Mode) sendSynced() {
	durable := m.Storage.Durable()
	if pending := m.Storage.KeepsAll() && 0 <= durable && durable < m.unsynced; !pending || m.following() {
		m.unsynced = 0
		m.history.Withhold(false)
	}
}

// record adds a set to the stream.
func (m *Mode) record(x syncset.Set) {
	h := m.history
	if !h.Active() {
		h.Renew()
		h.Activate()
	}
	h.AppendRecord(x)
}

// Obey carries out a sentinel's order. mayLead is false while the role must stay as it is.
func (m *Mode) Obey(o syncset.Order, mayLead bool) syncset.Report {
	m.rename()
	m.asked = true
	m.rules.Hinted(o.Hint, sinceBoot())
	if o.Verb == syncset.Named && m.on {
		m.naming.Named(sinceBoot())
	} else if o.Verb == syncset.Ask {
		m.naming.Unnamed()
	}
	if o.Verb == syncset.Lead || o.Verb == syncset.Detach {
		m.noteHog()
	}
	if (mayLead || o.Verb != syncset.Lead) && m.rules.Obey(o, m.data()) {
		m.Promote()
		m.lead()
	}
	if o.Verb == syncset.Renew {
		m.history.SetHolder(repl.Holder(m.rules.Identity()))
	}
	if m.rules.Detaches(o, m.data()) {
		m.Detach(syncset.DetachFor)
	}
	m.Begin()
	return m.rules.Report(m.holdings(), m.now)
}

// rename tells the rules of ids that the history has got from the files, or after a loss of data.
func (m *Mode) rename() {
	if id := core.Identity(m.history.Holder()); id != m.rules.Identity() {
		m.rules.Rename(id)
	}
}

// Following is told that the server has become a replica, or follows another primary.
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

// Promoted is told that a replica has become a primary.
func (m *Mode) Promoted() {
	m.rules.Promote()
	m.Begin()
}

// Release is a primary's word that it has ended a set, as it hands its role to this server.
func (m *Mode) Release(ended syncset.Number) {
	if !ended.IsZero() {
		m.rules.Release(ended, m.data())
	}
}

// LacksSet reports whether the server is a primary in strict mode that has been given no set.
func (m *Mode) LacksSet() bool { return m.on && m.rules.State() == syncset.Idle }

// Awaited reports whether the server has taken a set that it does not lead yet.
func (m *Mode) Awaited() bool { return m.rules.State() == syncset.Waiting }

// Acknowledged is told that a replica has said how far it is.
func (m *Mode) Acknowledged(cl *session.Client) {
	r := cl.Replica
	if !m.on || r.SyncOffset > m.history.Offset() {
		return
	}
	m.rules.Acknowledged(r.Run, r.SyncOffset, r.SyncLease)
	m.rules.Measure(r.Run, r.SyncOffset, m.now)
	m.barrier.Commit(m.rules.Committed())
	if m.verdict != core.Serve {
		m.judge()
	}
}

// Dropped is told that a replica is gone.
func (m *Mode) Dropped(cl *session.Client) { m.rules.HungUp(cl.Replica.Run) }

// HandOverAck is how far a replica counts as having the stream in a FAILOVER. Under a set only members count, and only
// what is committed, so that no held reply is lost with the role.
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
