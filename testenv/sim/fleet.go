package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/quorum/core"
	"valkey/quorum/core/wire"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

func itoa(n int) string { return strconv.Itoa(n) }

func atoi(s string) int {
	n, _ := strconv.Atoi(s)
	return n
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// moment is how often replication advances.
const moment = 5 * time.Millisecond

// Shape is how a fleet is built.
type Shape struct {
	Seed       uint64
	Sentinels  int
	Primaries  int // each with Replicas
	Replicas   int
	Quorum     int
	DownAfter  time.Duration
	Timeout    time.Duration // failover-timeout
	Expect     int           // bootstrap-expect; 0: its default
	Forget     time.Duration // quorum-forget-after
	Stagger    time.Duration // sentinels start within
	Loss       float64       // of messages between sentinels, and how many come twice
	Double     float64
	Consistent bool     // consistent-reads
	Secret     bool     // the sentinels have a password
	Neighbour  bool     // there is a second fleet
	Mixed      bool     // stock sentinels and ours take each other's places
	Stock      int      // so many are stock ones in the beginning
	MinSync    int      // min-sync-replicas of the servers; above 0 they are in strict mode
	Operated   bool     // An operator works on this strict fleet: see operator.go.
	Kept       bool     // This strict fleet, which has no neighbour, has kept sessions: see sessions.go.
	Faults     []string // three of four that happen are among these; none: as they are drawn
	Spared     []string // These happen only if Faults asks for them.

	// OlderServers has a third of the strict servers' processes know only leases of full length.
	OlderServers bool

	CrashAfter time.Duration // above 0 the fleet is controlled: see controlfaults.go
	Budget     monitor.Budget
}

// Fleet is a fleet in a world.
type Fleet struct {
	*virtual.World
	Shape    Shape
	Net      *network
	Nodes    []*node
	Servers  []*server
	guests   []*node // sentinels that come and go
	site     int     // 0, or 1 for a neighbour: part of its addresses
	other    *Fleet  // its neighbour, or whose neighbour it is
	check    *checker
	kept     *keptSessions
	timings  monitor.Timings
	weather  virtual.Weather
	born     int             // sentinels that there ever were
	lost     int             // disks that were lost before there was a group
	busy     bool            // the operator is, with more than one of them
	visitors map[string]bool // the myids of all guests that there have been
	tidied   time.Duration   // when the operator last had the sentinels forget those that are gone
	unforked time.Duration   // when the operator last saw no replica that keeps another history
	ghosts   int
	replaced bool // a sentinel has lost its log or was removed, or a guest has come: votes may be with those that are gone
}

// name is the name of the i-th primary.
func name(i int) string { return names[i] }

// names are made once, as the checks ask for them at every step.
var names = func() (all [200]string) {
	for i := range all {
		all[i] = fmt.Sprintf("m%03d", i)
	}
	return all
}()

// New builds a fleet and starts it. The servers of primary i are Servers[i*(1+Replicas)] and the ones after it.
func New(s Shape) *Fleet {
	w := virtual.NewWorld(s.Seed)
	net := &network{
		w: w, endpoints: map[string]endpoint{}, cuts: map[[2]string]bool{}, rejects: map[[2]string]time.Duration{},
	}
	f := newFleet(w, net, s, 0)
	f.newServer("other", otherHost)
	if s.Kept {
		f.kept = newKeptSessions(f)
	}
	f.begin()
	if s.Neighbour {
		f.addNeighbour()
	}
	return f
}

// newFleet makes a fleet whose servers run, and whose sentinels are installed.
func newFleet(w *virtual.World, net *network, s Shape, site int) *Fleet {
	f := &Fleet{World: w, Shape: s, Net: net, site: site, timings: monitor.DefaultTimings(), visitors: map[string]bool{}}
	f.check = newChecker(f)
	f.weather = virtual.Weather{Loss: s.Loss, Double: s.Double, Delay: net.latency}
	for p := range s.Primaries {
		var first *server
		for r := range s.Replicas + 1 {
			x := f.newServer(name(p), fmt.Sprintf("10.%d.%d.%d", 1+site, p, r+1))
			if f.Chance(4) {
				x.priority = 1 + f.Rand.IntN(200)
			}
			if r == 0 {
				first = x
				f.check.address(name(p), hostPort(x.addr()), 0)
			} else {
				x.follow(first.addr())
			}
			f.Servers = append(f.Servers, x)
		}
	}
	for i := range s.Sentinels {
		f.Nodes = append(f.Nodes, f.newNode(i+1))
	}
	return f
}

// begin starts the sentinels, replication and the checks.
func (f *Fleet) begin() {
	s := f.Shape
	for i, n := range f.Nodes {
		switch {
		case i < s.Stock:
			f.toStock(n)
		case s.Stagger == 0:
			n.start()
		default:
			f.After(f.Between(0, s.Stagger), func() { f.revive(n) })
		}
	}
	f.pulse()
	f.look()
}

// otherHost is where a server is that only strangers watch.
const otherHost = "10.77.0.1"

// newServer makes a server, a primary without data, and starts it.
func (f *Fleet) newServer(of, host string) *server {
	x := &server{
		w: f.World, n: f.Net, check: f.check, of: of, host: host, port: 6379, at: host + ":6379", priority: 100,
		aware: f.Shape.Seed%2 == 0, logs: f.Shape.Seed%4 < 2,
	}
	if f.Shape.MinSync > 0 && host != otherHost {
		x.aware, x.disk.minSync = true, f.Shape.MinSync
	}
	x.start(withNone)
	f.Net.endpoints[x.addr()] = x
	return x
}

// newNode makes a sentinel at the i-th address.
func (f *Fleet) newNode(i int) *node {
	host := fmt.Sprintf("10.9.%d.%d", f.site, i)
	n := &node{
		n: f.Net, fleet: f, check: f.check, host: host, at: host + ":26379", port: 26379, sights: map[*server]*sight{},
	}
	n.World, n.Act = f.World, n.effects
	n.Store = func(b []wire.Batch) { n.disk.Write(b) }
	f.install(n)
	f.Net.endpoints[n.addr()] = n
	return n
}

// diskTime is how long a disk takes when nothing is wrong.
const diskTime = time.Millisecond

// install makes a sentinel a new one, with a configuration that an operator wrote and nothing else.
func (f *Fleet) install(n *node) {
	f.born++
	f.replaced = f.replaced || f.born > f.Shape.Sentinels
	n.id = fmt.Sprintf("%c%039d", 'a'+(7*f.born)%26, 1000*f.site+f.born)
	n.disk.Lose()
	n.Slow = diskTime
	n.skew = 0
	n.left = map[string]bool{}
	n.saved = monitor.State{ID: n.id, Global: monitor.Global{Port: n.port}}
	for p := range f.Shape.Primaries {
		n.saved.Primaries = append(n.saved.Primaries, monitor.Settings{
			Name: name(p), Addr: f.told(p, hostPort(f.of(p)[0].addr())), Quorum: f.Shape.Quorum,
			DownAfter: f.Shape.DownAfter, FailoverTimeout: f.Shape.Timeout, ParallelSyncs: 1,
			Notification: "pager", Reconfig: "clients", CrashAfter: f.Shape.CrashAfter, Budget: f.Shape.Budget,
		})
	}
}

// told is the address of a primary that an operator is told who asks the sentinels, and what he knows where none
// answers.
func (f *Fleet) told(p int, known ledger.Addr) ledger.Addr {
	for _, n := range f.Nodes {
		if a, ok := n.address(p); ok {
			known = a
		}
	}
	return known
}

// address is what a sentinel answers for a primary.
func (n *node) address(p int) (ledger.Addr, bool) {
	if n.mon == nil {
		return ledger.Addr{}, false
	}
	return n.mon.Address(name(p))
}

// pulse is what goes on all the time.
func (f *Fleet) pulse() {
	for _, s := range f.Servers {
		s.replicate()
	}
	f.kept.moment()
	f.check.moment()
	f.After(moment, f.pulse)
}

// lookEvery is how often the checks look at how things stand, beside what happens.
const lookEvery = 100 * time.Millisecond

// look has the checks look at how things stand.
func (f *Fleet) look() {
	f.check.look()
	f.query()
	f.After(lookEvery, f.look)
}

// Run lets time pass; it stops early when something is wrong.
func (f *Fleet) Run(d time.Duration) {
	limit := f.Now + d
	for f.check.failed == "" && f.Step(limit) {
	}
}

// Until lets time pass until something is so, and tells whether it came to be.
func (f *Fleet) Until(d time.Duration, so func() bool) bool {
	for limit := f.Now + d; f.check.failed == "" && f.Now < limit; {
		if so() {
			return true
		}
		f.Run(moment)
	}
	return f.check.failed == "" && so()
}

// everyone are the fleet's sentinels and its guests.
func (f *Fleet) everyone() []*node {
	if len(f.guests) == 0 {
		return f.Nodes
	}
	return slices.Concat(f.Nodes, f.guests)
}

// leader is the sentinel that leads the log, nil for none.
func (f *Fleet) leader() *node {
	for _, n := range f.everyone() {
		if st := n.status(); st.Leading && st.InContact && n.book.Primary(name(0)) != nil {
			return n
		}
	}
	return nil
}

// status is what a sentinel that is there knows of its group.
func (n *node) status() core.Status {
	if !n.Alive() {
		return core.Status{}
	}
	return n.Node.Status(n.World.Now)
}

// whole tells whether all sentinels are there, and are the voters of one group.
func (f *Fleet) whole() bool {
	l := f.leader()
	if l == nil {
		return false
	}
	want := l.status()
	for _, n := range f.Nodes {
		if st := n.status(); !st.Formed || st.Group != want.Group || st.Leader != l.id {
			return false
		}
	}
	return want.Voters+want.Learners == len(f.Nodes) && (want.Learners == 0 || want.Voters%2 == 1)
}

// places says where each sentinel stands in its group.
func (f *Fleet) places() string {
	var out []string
	for _, n := range f.Nodes {
		st := n.status()
		out = append(out, fmt.Sprintf("%.4s: group %s, leader %.4s, vote %t of %d, %d learners", n.id, st.Group, st.Leader,
			st.Voter, st.Voters, st.Learners))
	}
	return strings.Join(out, "; ")
}

// sentinel is the one of a name, nil for one that is gone.
func (f *Fleet) sentinel(id string) *node {
	lists := [][]*node{f.Nodes, f.guests, nil}
	if f.other != nil {
		lists[2] = f.other.everyone()
	}
	for _, list := range lists {
		if i := slices.IndexFunc(list, func(n *node) bool { return n.id == id }); i >= 0 {
			return list[i]
		}
	}
	return nil
}

// of are the servers of a primary.
func (f *Fleet) of(p int) []*server {
	n := 1 + f.Shape.Replicas
	return f.Servers[p*n : (p+1)*n]
}

// answer is the address that a sentinel gives for a primary.
func (f *Fleet) answer(n *node, p int) string {
	if n.stock != nil {
		return n.stock.answer(name(p))
	}
	a, _ := n.address(p)
	return a.String()
}

// known tells whether some sentinel knows a server as a replica of a primary. One that was never seen beside its
// primary, or was forgotten by an operator's RESET while it followed another one, is nobody's: as with stock Sentinel.
func (f *Fleet) known(p int, addr string) bool {
	return slices.ContainsFunc(f.Nodes, func(n *node) bool { return n.mon != nil && n.knows(name(p), addr) })
}

// Settled tells whether all sentinels agree on one address of a primary, which is a primary that all its other servers
// follow and copy, and no failover is going on. The text says what is missing.
func (f *Fleet) Settled(p int) (bool, string) {
	at := ""
	for _, n := range f.Nodes {
		if !n.Alive() {
			continue
		}
		a := f.answer(n, p)
		if at == "" {
			at = a
		}
		if a != at {
			return false, fmt.Sprintf("%s answers %s, another %s", n.addr(), a, at)
		}
		if l := n.book.Primary(name(p)); l == nil || l.Failover != nil || l.Down != nil || len(l.Reports) > 0 {
			return false, fmt.Sprintf("%s: %+v", n.addr(), l)
		}
	}
	for _, s := range f.of(p) {
		switch {
		case s.addr() == at && s.primary != "":
			return false, fmt.Sprintf("%s answers for the name and follows %s", at, s.primary)
		case s.addr() != at && s.up && s.primary != at && f.known(p, s.addr()):
			return false, fmt.Sprintf("%s follows %q, not %s", s.addr(), s.primary, at)
		case s.primary == at && s.up && !s.linkUp:
			return false, fmt.Sprintf("%s is not in sync with %s", s.addr(), at)
		}
	}
	return true, ""
}
