package monitor

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/failover"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// Field is one name and value in the record of an instance: its description in a reply such as SENTINEL PRIMARY.
type Field struct{ Name, Value string }

// record builds the reply about one instance. Fields and flags are in stock Sentinel's order, and those that stock
// Sentinel lacks come last.
type record struct {
	now    time.Duration
	fields []Field
	flags  []string
}

func (r *record) text(name, value string)               { r.fields = append(r.fields, Field{name, value}) }
func (r *record) number(name string, n int64)           { r.text(name, strconv.FormatInt(n, 10)) }
func (r *record) duration(name string, d time.Duration) { r.number(name, d.Milliseconds()) }
func (r *record) since(name string, t time.Duration)    { r.duration(name, r.now-t) }

// optional adds a field unless it is empty.
func (r *record) optional(name, value string) {
	if value != "" {
		r.text(name, value)
	}
}

func (r *record) flag(name string, on bool) {
	if on {
		r.flags = append(r.flags, name)
	}
}

// ageMs returns the milliseconds from t to now, at least 1. It returns 0 if t is 0, which means never.
func ageMs(now, t time.Duration) int64 {
	if t == 0 {
		return 0
	}
	return max(1, (now - t).Milliseconds())
}

// newRecord begins an instance's description for a SENTINEL reply, with the flags that all instances have.
func newRecord(i *observe.Instance, kind string) *record {
	r := &record{now: i.Fleet.Now}
	r.flag("s_down", i.Down())
	r.flag("o_down", kind == "master" && i.Fleet.AgreedDown())
	r.flag(kind, true)
	r.flag("disconnected", !i.Ready())
	return r
}

// head adds the fields that all instances have. users is the number of primaries that share the link, and state is the
// name of the failover's state for a primary, or "".
func (r *record) head(i *observe.Instance, name, runID string, users int, state string) {
	f, a := i.Fleet, i.Fleet.Shown(i.Addr)
	r.text("name", name)
	r.text("ip", a.Host)
	r.number("port", int64(a.Port))
	r.text("runid", runID)
	r.text("flags", strings.Join(r.flags, ","))
	r.number("link-pending-commands", int64(i.Pending()))
	r.number("link-refcount", int64(users))
	r.optional("failover-state", state)
	r.number("last-ping-sent", ageMs(r.now, i.PingSince))
	r.since("last-ok-ping-reply", i.LastGood)
	r.since("last-ping-reply", i.LastPong)
	if i.Down() {
		r.since("s-down-time", i.DownSince)
	}
	if i == &f.Current().Instance && f.AgreedDown() {
		r.since("o-down-time", f.DownAgreedAt)
	}
	r.duration("down-after-milliseconds", f.Config.DownAfter)
}

// end adds the last field of an instance's description, link-trouble, and returns all the fields.
func (r *record) end(i *observe.Instance) []Field {
	r.optional("link-trouble", i.Troubles.First().String())
	return r.fields
}

func (w *watch) peerRecord(p *observe.Peer) []Field {
	f, r := w.fleet, newRecord(&p.Instance, "sentinel")
	r.flag("master_down", f.Agreed != nil && f.Agreed.Reported(p.ID))
	r.head(&p.Instance, p.ID, p.ID, p.Users(), "")
	r.since("last-hello-message", p.LastHello)
	leader, epoch := "?", ledger.Epoch(0)
	if f.Voted != "" && f.Agreed != nil && f.Agreed.Watches(p.ID) {
		leader, epoch = f.Voted, f.Config.LeaderEpoch
	}
	r.text("voted-leader", leader)
	r.number("voted-leader-epoch", int64(epoch))
	return r.end(&p.Instance)
}

// serverRecord begins the description of a server for a SENTINEL reply. fo is the failover in progress if s is the
// primary, and otherwise nil.
func (w *watch) serverRecord(s *observe.Server, kind, name string, fo *ledger.Failover) *record {
	r := newRecord(&s.Instance, kind)
	stage := w.driver.Stage(s)
	state := ""
	r.flag("failover_in_progress", fo != nil)
	r.flag("promoted", s == w.fleet.Candidate && s != w.fleet.Current())
	r.flag("reconf_sent", stage == failover.Sent)
	r.flag("reconf_inprog", stage == failover.Syncing)
	r.flag("reconf_done", stage == failover.Done)
	if fo != nil {
		state = w.driver.StateName(fo)
		r.flag("force_failover", fo.Kind == ledger.Manual || fo.Kind == ledger.Forced)
		r.flag("coordinated_failover", fo.Kind == ledger.Coordinated)
	}
	r.flag("script_kill_sent", s.ScriptKilled)
	r.flag("master_reboot", s.RebootSince != 0)
	r.head(&s.Instance, name, s.RunID, 1, state)
	r.number("info-refresh", ageMs(r.now, s.InfoAt))
	r.text("role-reported", s.Role.String())
	r.since("role-reported-time", s.RoleSince)
	return r
}

func (w *watch) replicaRecord(s *observe.Server) []Field {
	r, status := w.serverRecord(s, "slave", w.fleet.Shown(s.Addr).String(), nil), "err"
	r.duration("master-link-down-time", s.LinkDown)
	if s.LinkUp {
		status = "ok"
	}
	r.text("master-link-status", status)
	r.text("master-host", cmp.Or(s.Upstream.Host, "?"))
	r.number("master-port", int64(s.Upstream.Port))
	r.number("slave-priority", int64(s.Priority))
	r.text("slave-repl-offset", strconv.FormatUint(s.Offset, 10))
	r.text("replica-announced", "1") // Replicas that are not announced get no record at all.
	return r.end(&s.Instance)
}

func (w *watch) primaryRecord() []Field {
	f := w.fleet
	c := &w.fleet.Config
	replicas := w.fleet.Listed()
	r := w.serverRecord(f.Current(), "master", f.Name, f.Failover())
	r.number("config-epoch", int64(c.ConfigEpoch))
	r.number("num-slaves", int64(len(replicas)))
	r.number("num-other-sentinels", int64(len(f.Peers)))
	r.number("quorum", int64(c.Quorum))
	r.duration("failover-timeout", c.FailoverTimeout)
	r.number("parallel-syncs", int64(c.ParallelSyncs))
	r.optional("notification-script", c.Notification)
	r.optional("client-reconfig-script", c.Reconfig)
	if c.MaxLagBytes != 0 {
		r.number("max-lag-bytes", int64(c.MaxLagBytes))
	}
	if c.RecoverWithin != 0 {
		r.duration("recover-within-milliseconds", c.RecoverWithin)
		r.text("liveness", map[bool]string{false: "none", true: "connected"}[f.Current().ShowsLife()])
	}
	r.addControl(w.control())
	w.addSet(r)
	w.addShard(r)
	w.move.addTo(r)
	r.optional("named-servers", w.namedServers())
	warnings := append(w.diagnosis.mistakes(), w.outsiders.Rival())
	for _, s := range replicas {
		warnings = append(warnings, s.Troubles[observe.Ordering].About(f.Shown(s.Addr).String()))
	}
	r.optional("failover-obstacle", w.diagnosis.obstacle().String())
	r.optional("loss-obstacle", w.diagnosis.losses().ofAnyMachine().String())
	r.optional("undone", w.diagnosis.undone().String())
	if f.Agreed != nil {
		r.optional("archives", f.Agreed.Archives.String())
	}
	r.optional("archive-warnings", warning.Join(archiveWarnings(f)...))
	r.optional("uncounted-sentinels", warning.Join(w.outsiders.Uncounted()...))
	r.optional("warnings", warning.Join(warnings...))
	return r.end(&f.Current().Instance)
}

// addControl adds the fields for crash detection, the failover budget, a pause and a failover target, each only if it
// is in use.
func (r *record) addControl(c Control) {
	if c.CrashAfter != 0 {
		r.duration("crash-after-milliseconds", c.CrashAfter)
	}
	if c.Budget.Failovers != 0 {
		r.number("failover-budget", int64(c.Budget.Failovers))
		r.number("failover-budget-seconds", int64(c.Budget.Window/time.Second))
		r.number("failover-budget-spent", int64(c.Spent))
	}
	if c.Paused {
		r.text("paused-by", map[bool]string{false: "operator", true: "budget"}[c.ByBudget])
	}
	r.optional("pause-reason", c.Reason)
	if c.Left != 0 {
		r.duration("pause-left-milliseconds", c.Left)
	}
	if c.Target != (ledger.Addr{}) {
		r.text("failover-target", c.Target.String())
	}
}

// addSet adds the fields of strict mode to a primary's record, if any of its servers is in that mode.
func (w *watch) addSet(r *record) {
	o, lease := w.owner, "none"
	if !o.Active {
		return
	}
	if o.Leased() {
		lease = "held"
	} else if !o.Situation.Primary.Answers {
		lease = "unknown"
	}
	r.number("min-sync-replicas", int64(o.Situation.Primary.Report.Min))
	r.text("sync-set", o.Situation.Agreed.Set.Number.String())
	members := ledger.Addresses(o.Situation.Agreed.Set)
	for i, m := range o.Situation.Agreed.Set.Members {
		if a, ok := ledger.AddrOf(m); ok && w.fleet.Shown(a) != a {
			members[i] = w.fleet.Shown(a).String()
		}
	}
	r.text("sync-members", strings.Join(members, ","))
	r.text("sync-lease", lease)
	if o.Situation.MayServeAlone() {
		r.text("sync-serve-alone", "yes")
	}
	if set := w.setUpdater.ShrinksTo(); !set.IsZero() {
		r.text(observe.ShrinkField, set.String())
	} else if o.Situation.Abstains() {
		r.text(observe.ShrinkField, observe.AnySet)
	}
}
