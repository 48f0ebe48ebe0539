package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/internal/invariant"
	"valkey/protocol/archival"
	"valkey/protocol/shardlist"
)

// State is the step that a failover has reached.
type State uint8

// The states of a failover. Package failover maps them to stock Sentinel's names.
const (
	Choosing  State = iota // A driver is named, and looks for a replica to promote.
	Promoting              // The candidate is named, and is being made a primary.
	Following              // The candidate is the primary, and the other servers are told to follow it.
)

// standing is one sentinel's Report that the primary is down, kept until it is withdrawn.
type standing struct {
	By      string
	Index   uint64
	At      time.Time
	Reason  string
	Silence time.Duration
}

// Verdict records the group's agreement that a primary is down (odown), with the sentinels whose reports were counted.
type Verdict struct {
	Index   uint64
	At      time.Time
	By      string
	Quorum  int
	Counted []string
}

// Failover is the agreed state of a failover in progress.
type Failover struct {
	Epoch Epoch
	State State
	Kind  Kind
	// Driver is the id of the sentinel that carries the failover out.
	Driver string
	// Fence is a fencing token: the index of the log entry that named Driver. The ledger refuses a failover step with any
	// other fence.
	Fence uint64
	// From is the primary that is being replaced.
	From Addr
	// Target is the only candidate that the operator allows; zero allows any.
	Target Addr
	// Candidate is the replica chosen for promotion; set from Promoting on.
	Candidate Addr
	// RunID is the candidate's run id.
	RunID string
	// Way is how the candidate is promoted; set from Promoting on.
	Way Way
	// Fellback is why a switchover was given up for a plain promotion; "" if it was not.
	Fellback string
	// Index is the index of the entry that began the current State or Way.
	Index uint64
}

// Primary is what is agreed about one watched primary. It is immutable: a later entry makes a new value, so a Change
// may be kept and read without a lock.
type Primary struct {
	Ref
	Addr        Addr
	ConfigEpoch Epoch
	// Watchers are the ids of the sentinels that watch the primary, sorted.
	Watchers []string
	// Lineages are the replication ids that the primary has had, the latest first.
	Lineages []string
	// Reports are the ids of the sentinels that currently report the primary down, sorted.
	Reports []string
	// Down is nil unless the primary is agreed to be down.
	Down *Verdict
	// Failover is nil unless a failover is in progress.
	Failover *Failover

	// RunID, Durable, Synced and Deposed exist only from level 2 of the record format on; see [LevelMax].

	// RunID is the run id of the process at Addr; "" if it is not known.
	RunID string
	// Durable is set if the primary keeps its data on disk.
	Durable bool
	// Synced are the replicas that were in sync when they were last seen, sorted by address.
	Synced []Copy
	// Deposed are the former primaries that have not been seen to follow this one, the latest last.
	Deposed []Deposed

	// Sync, Paused and Automatic exist only from level 3 of the record format on; see [LevelMax].

	Sync Sync
	// Paused is the pause in force; nil if automatic failovers may begin.
	Paused *Paused
	// Automatic has the Promoted entries of recent automatic failovers, the latest last. They may count against a failover
	// budget.
	Automatic []EntryRef

	// Shard is what the last [Members] record has said.
	Shard shardlist.Shard
	// Archives is what the last [Archives] record has said.
	Archives archival.Places

	// evidence[n] has the details of the report by Reports[n].
	evidence []standing
}

// Deposed is a former primary that may not know yet that it has been replaced.
type Deposed struct {
	Addr Addr
	// Epoch is the epoch of the failover that replaced the server.
	Epoch Epoch
}

// Change describes the effect of one applied record on one primary.
type Change struct {
	Index  uint64
	At     time.Time
	By     string
	Record Record
	// Was is the primary's address before the record; zero if the record added the primary to the ledger.
	Was Addr
	// Primary is the state after the record.
	Primary *Primary
	// Closed is set if no sentinel watches the primary any more, so that the ledger has dropped it.
	Closed bool
}

// Result is the outcome of an entry: what changed, and why the rest of the entry was refused, if it was.
type Result struct {
	Changes []Change
	// Task is set if the entry was a Task record and was accepted. Such a record produces no Change.
	Task *Task
	// Fences is set if the entry has raised the level to LevelAlone. An older release refuses just that entry, and then
	// takes part as before. Only a snapshot stops it, so one must be taken now.
	Fences bool
	Err    error
}

// ErrRefused marks the refusal of a record that the state of the ledger does not allow.
var ErrRefused = errors.New("refused")

// Ledger is the state machine. The zero value is not usable; New makes an empty one.
type Ledger struct {
	index uint64
	hash  [sha256.Size]byte
	// level is the highest record level that all members are known to read.
	level int
	epoch Epoch
	// closed is the highest config epoch of any primary that was dropped because no sentinel watched it any more. A newly
	// added primary starts from it.
	closed    Epoch
	primaries map[string]*Primary
	history   map[string][]Decision
	// ports is keyed by the ID of a cluster.
	ports map[string]heldPorts

	// historyBytes is the total size of all decisions in history.
	historyBytes int
	// historyLimit is the maximum for historyBytes.
	historyLimit int
}

// entry is the context in which a record is applied: the log entry's index, time and proposer, and the results that its
// records have produced so far.
type entry struct {
	index   uint64
	at      time.Time
	by      string
	changes []Change
	task    *Task
}

// New makes an empty ledger.
func New() *Ledger {
	return &Ledger{
		level: 1, primaries: map[string]*Primary{}, history: map[string][]Decision{}, historyLimit: historyBytesMax,
		ports: map[string]heldPorts{},
	}
}

// Apply applies the log entry at index, which must be above every earlier index. at and by are the proposer's time and
// id. Apply never fails: refusing a damaged or disallowed entry is an outcome too, and the same on every member.
func (l *Ledger) Apply(index uint64, at time.Time, by string, data []byte) Result {
	invariant.Check(index > l.index, "ledger: entry %d applied after %d", index, l.index)
	e := &entry{index: index, at: at.UTC(), by: by}
	before := l.level
	records, err := Decode(data)
	for _, r := range records {
		if err = r.apply(l, e); err != nil {
			err = fmt.Errorf("entry %d: %T: %w", index, r, err)
			break
		}
	}
	l.index = index
	if slices.ContainsFunc(records, needsNoLevel) { // The hash must equal that of a member that cannot read the entry.
		l.chain(&entry{index: e.index, at: e.at, by: e.by}, data, errDamaged)
	} else {
		l.chain(e, data, err)
	}
	return Result{Changes: e.changes, Task: e.task, Fences: before < LevelAlone && l.level >= LevelAlone, Err: err}
}

// chain folds the entry and its outcome into the hash.
func (l *Ledger) chain(e *entry, data []byte, outcome error) {
	h := sha256.New()
	h.Write(l.hash[:])
	var n [8]byte
	at := uint64(e.at.UnixNano())
	changes := uint64(len(e.changes))
	by := uint64(len(e.by))
	for _, v := range []uint64{e.index, at, uint64(l.epoch), changes, by} {
		binary.BigEndian.PutUint64(n[:], v)
		h.Write(n[:])
	}
	h.Write([]byte(e.by))
	h.Write(data)
	for _, ch := range e.changes {
		p := ch.Primary
		h.Write(fmt.Appendf(nil, "%s %d %s %d\n", p.Name, p.Incarnation, p.Addr, p.ConfigEpoch))
	}
	if outcome != nil {
		h.Write([]byte{1})
	}
	h.Sum(l.hash[:0])
}

// Index returns the index of the last applied entry.
func (l *Ledger) Index() uint64 { return l.index }

// Hash returns the hash chain over all entries up to Index and their outcomes, in hexadecimal.
func (l *Ledger) Hash() string { return hex.EncodeToString(l.hash[:]) }

// Epoch is the highest epoch that was agreed.
func (l *Ledger) Epoch() Epoch { return l.epoch }

// Level returns the highest version of the record format that all members are known to read.
func (l *Ledger) Level() int { return l.level }

// Primary returns what is agreed about the named primary, or nil if no sentinel watches it.
func (l *Ledger) Primary(name string) *Primary { return l.primaries[name] }

// Primaries returns all watched primaries, sorted by name.
func (l *Ledger) Primaries() []*Primary {
	return slices.SortedFunc(maps.Values(l.primaries), func(a, b *Primary) int { return strings.Compare(a.Name, b.Name) })
}

// Watches reports whether the sentinel with the given id watches the primary.
func (p *Primary) Watches(id string) bool { return has(p.Watchers, id) }

// Reported reports whether the sentinel with the given id currently reports the primary down.
func (p *Primary) Reported(id string) bool { return has(p.Reports, id) }

// Copied returns the run id of the synced replica at a; ok is false if Synced has no replica there.
func (p *Primary) Copied(a Addr) (runID string, ok bool) {
	i := slices.IndexFunc(p.Synced, func(c Copy) bool { return c.Addr == a })
	if i < 0 {
		return "", false
	}
	return p.Synced[i].RunID, true
}

// HasDeposed reports whether the server at a is a replaced primary that has not been seen to follow since.
func (p *Primary) HasDeposed(a Addr) bool {
	return slices.ContainsFunc(p.Deposed, func(d Deposed) bool { return d.Addr == a })
}

// move changes the primary's address to the given one, and lists the old address as deposed in epoch e.
func (p *Primary) move(l *Ledger, to Addr, runID string, e Epoch) {
	if l.level >= 2 {
		p.Deposed = slices.DeleteFunc(slices.Clone(p.Deposed), func(d Deposed) bool {
			return d.Addr == to || d.Addr == p.Addr
		})
		p.Deposed = append(p.Deposed, Deposed{p.Addr, e})
		p.Deposed = p.Deposed[max(0, len(p.Deposed)-deposedMax):]
		p.Synced = slices.DeleteFunc(slices.Clone(p.Synced), func(c Copy) bool { return c.Addr == to })
		p.RunID = runID
	}
	p.Addr = to
}

// clone returns a copy of p that the caller may modify until it is stored. Lineages, Synced, Deposed and Automatic are
// shared, and must be cloned before they are modified.
func (p *Primary) clone() *Primary {
	n := *p
	n.Watchers = slices.Clone(p.Watchers)
	n.Reports = slices.Clone(p.Reports)
	n.evidence = slices.Clone(p.evidence)
	if p.Failover != nil {
		f := *p.Failover
		n.Failover = &f
	}
	return &n
}

// dropReport removes the report of the sentinel with the given id, if there is one.
func (p *Primary) dropReport(id string) {
	if i, found := slices.BinarySearch(p.Reports, id); found {
		p.Reports = slices.Delete(p.Reports, i, i+1)
		p.evidence = slices.Delete(p.evidence, i, i+1)
	}
}

func has(sorted []string, id string) bool {
	_, found := slices.BinarySearch(sorted, id)
	return found
}

// refuse returns an ErrRefused that names the rule which a record broke.
func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrRefused, fmt.Sprintf(format, args...))
}

// store replaces the state of the primary next.Name with next, and adds the resulting Change to e. A primary that no
// sentinel watches is dropped, together with its history.
func (l *Ledger) store(e *entry, r Record, was Addr, next *Primary) {
	closed := len(next.Watchers) == 0
	if closed {
		l.closed = max(l.closed, next.ConfigEpoch)
		delete(l.primaries, next.Name)
		l.bequeathPorts(e, next.Name)
		l.forgetDecision(next.Name, whatShard)
		l.forgetDecision(next.Name, whatArchives)
		l.dropped(l.history[next.Name], len(l.history[next.Name]))
		delete(l.history, next.Name)
	} else {
		l.primaries[next.Name] = next
	}
	e.changes = append(e.changes, Change{
		Index: e.index, At: e.at, By: e.by, Record: r, Was: was, Primary: next, Closed: closed,
	})
	if invariant.Enabled {
		l.check(next)
	}
}

// check asserts the invariants of a stored primary.
func (l *Ledger) check(p *Primary) {
	ordered := slices.IsSorted(p.Watchers) && slices.IsSorted(p.Reports)
	invariant.Check(ordered, "ledger: %s: lists are out of order", p.Name)
	invariant.Check(len(p.evidence) == len(p.Reports), "ledger: %s: reports without evidence", p.Name)
	invariant.Check(p.ConfigEpoch <= l.epoch, "ledger: %s: config epoch %d above %d", p.Name, p.ConfigEpoch, l.epoch)
	for _, id := range p.Reports {
		invariant.Check(p.Watches(id), "ledger: %s: %s reports and does not watch", p.Name, id)
	}
	if f := p.Failover; f != nil {
		invariant.Check(f.Epoch <= l.epoch && f.Fence > 0, "ledger: %s: failover out of order", p.Name)
		onTarget := f.State == Choosing || f.Target == Addr{} || f.Candidate == f.Target
		invariant.Check(onTarget, "ledger: %s: the candidate is not the target", p.Name)
		invariant.Check(f.State != Following || p.Addr == f.Candidate, "ledger: %s: follows another candidate", p.Name)
	}
}
