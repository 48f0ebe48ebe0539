package quorum_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/quorum"
	"valkey/quorum/core"
	"valkey/quorum/core/wire"
	"valkey/testenv/virtual"
)

// fleet simulates a whole group in one goroutine and in virtual time: the real rules, the log on an in-memory file
// system, and a network that the test controls. It checks the invariants at every step.
type fleet struct {
	*virtual.World
	virtual.Weather
	t testing.TB
	// network is a separate source of randomness for message delivery, so that an extra message changes no other random
	// choice.
	network *virtual.World
	nodes   []*node
	expect  quorum.Expect
	forget  time.Duration
	secret  bool
	// cut marks the blocked directions, as {from, to}.
	cut map[[2]string]bool
	// said logs the events, for the output of scripts.
	said   []string
	forced bool
	// entries maps a group and an index to the hash of the entry applied there.
	entries map[string]uint64
	formed  map[quorum.GroupID]string
	// acked maps the data of each acknowledged proposal to its group.
	acked  map[string]quorum.GroupID
	static []quorum.Peer

	// stranded is set while the majority is lost for good, so one new group may form.
	stranded bool
	// dissolved marks the retired groups. One new group may form for each.
	dissolved map[quorum.GroupID]bool
	// replaced counts the groups that lost their majority for good and were replaced by a new group.
	replaced int
}

// node is one simulated process, with its disk and its pending requests.
type node struct {
	virtual.Member
	f    *fleet
	id   string
	addr string
	// left is set once the node is gone for good.
	left bool
	// linked marks the peers to which the node has a connection.
	linked  map[string]bool
	mem     *vfs.Mem
	disk    quorum.DiskLog
	machine *recorder
}

// recorder is a Machine that remembers what it applied, and fails the test if it gets an entry twice.
type recorder struct {
	n    *node
	hash uint64
	have map[string]bool
}

func (r *recorder) Apply(e quorum.Entry) any {
	f := r.n.f
	h := fnv.New64a()
	fmt.Fprint(h, e.Index, e.At.UnixNano(), e.By, string(e.Data))
	key := fmt.Sprintf("%s/%d", r.n.Node.Status(f.Now).Group, e.Index)
	if was, ok := f.entries[key]; ok && was != h.Sum64() {
		f.t.Fatalf("%v %s: entry %s differs from another member's: %.40s\n%s", f.Now, r.n.id, key, e.Data, f.describe())
	}
	f.entries[key] = h.Sum64()
	name, _, _ := strings.Cut(string(e.Data), " ") // The rest is padding.
	if r.have[name] {
		f.t.Fatalf("%v %s: %q is applied twice", f.Now, r.n.id, name)
	}
	r.have[name] = true
	r.hash = r.hash*31 + h.Sum64()
	return "did " + name
}

func (r *recorder) Snapshot() []byte {
	b := binary.LittleEndian.AppendUint64(nil, r.hash)
	return append(b, strings.Join(slices.Sorted(maps.Keys(r.have)), "\n")...)
}

func (r *recorder) Restore(b []byte) error {
	if len(b) < 8 {
		return errors.New("not a recorder's snapshot")
	}
	r.hash, r.have = binary.LittleEndian.Uint64(b), map[string]bool{}
	for s := range strings.SplitSeq(string(b[8:]), "\n") {
		if s != "" {
			r.have[s] = true
		}
	}
	return nil
}

// Show returns the number of applied entries, for Yields to compare. When two groups have formed, the one with fewer
// dissolves.
func (r *recorder) Show() []byte { return fmt.Append(nil, len(r.have)) }

func (r *recorder) Yields(shown []byte, first bool) bool {
	n, err := strconv.Atoi(string(shown))
	return err == nil && (n > len(r.have) || n == len(r.have) && first)
}

func newFleet(t testing.TB, seed uint64, size int, expect quorum.Expect) *fleet {
	t.Helper()
	f := &fleet{
		World: virtual.NewWorld(seed), network: virtual.NewWorld(^seed), t: t, expect: expect, cut: map[[2]string]bool{},
		entries: map[string]uint64{}, formed: map[quorum.GroupID]string{}, acked: map[string]quorum.GroupID{},
		dissolved: map[quorum.GroupID]bool{},
	}
	f.Delay = func() time.Duration { return time.Millisecond }
	for i := range size {
		f.add(string(rune('a' + i)))
	}
	return f
}

func (f *fleet) add(id string) {
	n := &node{f: f, id: id, addr: id + ":26379", mem: vfs.NewMem()}
	n.World = f.World
	n.Slow = time.Millisecond
	n.Store = n.store
	n.Act = n.act
	f.nodes = append(f.nodes, n)
}

// recreate stops a node for good, and replaces it with one that has an empty folder and so another myid.
func (f *fleet) recreate(old *node, id string) *node {
	if old.Up {
		old.crash()
	}
	old.left = true
	f.add(id)
	n := f.node(id)
	n.addr = old.addr
	return n
}

func (f *fleet) node(id string) *node {
	i := slices.IndexFunc(f.nodes, func(n *node) bool { return n.id == id })
	if i < 0 {
		f.t.Fatalf("no member %q", id)
	}
	return f.nodes[i]
}

// run lets time pass.
func (f *fleet) run(d time.Duration) {
	for end := f.Now + d; f.Step(end); {
	}
}

// until advances time until cond holds, and fails the test after limit.
func (f *fleet) until(limit time.Duration, what string, cond func() bool) {
	f.t.Helper()
	for end := f.Now + limit; !cond(); f.run(10 * time.Millisecond) {
		if f.Now >= end {
			f.t.Fatalf("%v: %s: not within %v\n%s", f.Now, what, limit, f.describe())
		}
	}
}

func (f *fleet) describe() string {
	var b strings.Builder
	for _, n := range f.nodes {
		if n.Up {
			fmt.Fprintf(&b, "%s: %+v stopped=%v slow=%v\n", n.id, n.Node.Status(f.Now), n.Stopped, n.Slow)
		} else {
			fmt.Fprintf(&b, "%s: down\n", n.id)
		}
	}
	return b.String() + strings.Join(f.said, "\n")
}

// start starts the node's process from its current disk.
func (n *node) start() {
	f := n.f
	disk, state, err := quorum.OpenDiskLog(n.mem, "conf.quorum", n.id)
	if err != nil {
		f.t.Fatalf("%v %s: %v", f.Now, n.id, err)
	}
	n.disk = disk
	n.machine = &recorder{n: n, have: map[string]bool{}}
	err = n.Start(core.Config{
		Machine: n.machine, Addr: n.addr, Expect: f.expect, Forget: f.forget, Random: f.Rand.Uint64, Static: f.static,
		Secret: f.secret,
	}, state)
	if err != nil {
		f.t.Fatalf("%v %s: %v", f.Now, n.id, err)
	}
	n.Every(2*time.Second, func() {
		var peers []quorum.Peer
		for _, p := range f.nodes {
			if p != n && p.Alive() && !f.cut[[2]string{p.id, n.id}] {
				peers = append(peers, quorum.Peer{ID: p.id, Addr: p.addr})
			}
		}
		n.Step(core.Saw{Peers: peers})
	})
	n.linked = map[string]bool{}
	n.Every(100*time.Millisecond, n.dial)
}

// haunt makes discovery show the node more sentinels than it can remember. None of them exists.
func (n *node) haunt() {
	var ghosts []quorum.Peer
	for i := range 300 {
		ghosts = append(ghosts, quorum.Peer{ID: fmt.Sprint("ghost", i), Addr: fmt.Sprint("nowhere:", i)})
	}
	n.Step(core.Saw{Peers: ghosts})
}

// dial connects the node to the peers that it wants to reach, and tells it who answered.
func (n *node) dial() {
	f := n.f
	for _, want := range n.Node.Links() {
		i := slices.IndexFunc(f.nodes, func(p *node) bool { return p.addr == want.Addr && p.Alive() })
		if i < 0 || n.linked[want.ID] || f.cut[[2]string{n.id, f.nodes[i].id}] || f.cut[[2]string{f.nodes[i].id, n.id}] {
			continue
		}
		if p := f.nodes[i]; p.id == want.ID {
			n.linked[p.id] = true
			n.Arrive(f.Delay(), core.LinkUp{ID: p.id, Addr: p.addr})
		} else if p != n {
			n.Arrive(f.Delay(), core.Saw{Peers: []quorum.Peer{{ID: p.id, Addr: p.addr}}})
		}
	}
}

// act does the work that the node's rules have asked for, such as sending messages.
func (n *node) act(e core.Effects) {
	f := n.f
	for _, s := range e.Sends {
		if strings.HasPrefix(s.To, "ghost") {
			continue
		}
		f.network.Carry(&n.Member, &f.node(s.To).Member, n.id, s, f.cut[[2]string{n.id, s.To}], f.Weather)
	}
	for _, ev := range e.Events {
		f.noted(n, ev)
		if ev.Kind == core.EventRefounded && f.stranded { // One group may replace the stranded one.
			f.stranded, f.formed[ev.Group] = false, n.id
			f.replaced++
		} else if ev.Kind == core.EventRefounded {
			f.recovered(n)
		}
	}
	for _, g := range n.Node.Announcement().Retired {
		// A retired group counts as dissolved. Its successor may lack the entries that only its unresponsive member had
		// applied.
		if f.formed[g] != "" && !f.dissolved[g] {
			f.dissolved[g] = true
			maps.DeleteFunc(f.acked, func(_ string, in quorum.GroupID) bool { return in == g })
		}
	}
	if s := n.Node.Status(f.Now); s.Formed {
		n.NoteStall(s)
		f.formed[s.Group] = n.id
		if len(f.formed) > 1+f.replaced+len(f.dissolved) && !f.forced {
			f.t.Fatalf("%v: two groups were formed: %v\n%s", f.Now, f.formed, f.describe())
		}
	}
}

// recovered is called when n has formed a new Raft group. If the old group was beyond repair, it lets the new one take
// its place. The new group must still keep every acknowledged entry that a running survivor of the old one has applied.
func (f *fleet) recovered(n *node) {
	survivors, beyondRepair := n.Survivors(func(id string) *virtual.Member {
		if o := f.node(id); !o.left {
			return &o.Member
		}
		return nil
	})
	if !beyondRepair {
		return
	}
	f.dissolved[n.Stall.Group] = true
	maps.DeleteFunc(f.acked, func(data string, _ quorum.GroupID) bool {
		return !slices.ContainsFunc(f.nodes, func(o *node) bool {
			return o.Up && slices.Contains(survivors, &o.Member) && o.machine.have[data]
		})
	})
}

// store puts a write on the disk.
func (n *node) store(b []wire.Batch) {
	if err := n.disk.Append(b); err != nil {
		n.f.t.Fatalf("%v %s: %v", n.f.Now, n.id, err)
	}
}

// noted logs an event in f.said.
func (f *fleet) noted(n *node, e core.Event) {
	if e.Kind == core.EventRaftWarning {
		e.Text = "" // The wording belongs to the library.
	}
	line := fmt.Sprintf("%7.2fs %s: %s %s %s", f.Now.Seconds(), n.id, e.Kind, e.Peer, e.Text)
	f.said = append(f.said, strings.TrimRight(line, " "))
}

// crash simulates a power loss: unsynced data survives in part, or not at all.
func (n *node) crash() {
	f := n.f
	n.Crash()
	torn := uint64(0)
	if f.Chance(2) {
		torn = f.Rand.Uint64()
	}
	n.mem = n.mem.CrashClone(torn)
	for _, p := range f.nodes {
		delete(p.linked, n.id)
		if !f.cut[[2]string{n.id, p.id}] {
			p.Arrive(f.Delay(), core.LinkDown{ID: n.id})
		}
	}
}

// wall returns a fake wall-clock time, on which nothing may depend.
func (f *fleet) wall() time.Time { return time.Unix(1_700_000_000, 0).Add(f.Now) }

func (n *node) propose(name string, padding int, done func(core.Answer)) {
	group := n.Node.Status(n.f.Now).Group
	data := []byte(name + strings.Repeat(" ", padding))
	n.Ask(func(token any) core.Input { return core.Propose{Token: token, At: n.f.wall(), Data: data} },
		func(a core.Answer) {
			if a.Err == nil && !n.f.dissolved[group] {
				n.f.acked[name] = group
			}
			done(a)
		})
}

// leader returns the node that is the Raft leader and hears from a majority, if there is exactly one.
func (f *fleet) leader() *node {
	var found *node
	for _, n := range f.nodes {
		if s := f.status(n); s.Leading && s.InContact {
			if found != nil {
				return nil
			}
			found = n
		}
	}
	return found
}

func (f *fleet) status(n *node) quorum.Status {
	if !n.Alive() {
		return quorum.Status{}
	}
	return n.Node.Status(f.Now)
}

// whole reports whether all remaining nodes are up and members of one group with a leader. It also requires that all of
// them vote, or that the number of voters is odd.
func (f *fleet) whole() bool {
	l := f.leader()
	if l == nil {
		return false
	}
	want, here := f.status(l), 0
	for _, n := range f.nodes {
		if n.left {
			continue
		}
		s := f.status(n)
		here++
		if !s.Formed || s.Group != want.Group || s.Leader != l.id || !s.InContact || s.Applied != want.Applied {
			return false
		}
	}
	return want.Voters+want.Learners == here && (want.Learners == 0 || want.Voters%2 == 1)
}
