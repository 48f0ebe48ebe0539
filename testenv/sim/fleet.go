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

// moment is the replication tick: how often servers write, replicate and save.
const moment = 5 * time.Millisecond

// Shape is the configuration of a simulated fleet.
type Shape struct {
	Seed      uint64
	Sentinels int
	// Primaries is the number of primaries, each of which has Replicas replicas.
	Primaries int
	Replicas  int
	Quorum    int
	DownAfter time.Duration
	// RecoverWithin is the recovery time, or 0.
	RecoverWithin time.Duration
	// Timeout is failover-timeout.
	Timeout time.Duration
	// Expect is bootstrap-expect; 0 selects its default.
	Expect int
	// Forget is quorum-forget-after.
	Forget time.Duration
	// Stagger is the period within which the sentinels start, each at a random time.
	Stagger time.Duration
	// Loss is the probability that a message between sentinels is lost, and Double that it is duplicated.
	Loss   float64
	Double float64
	// Consistent is consistent-reads.
	Consistent bool
	// Secret means that the sentinels have a password.
	Secret bool
	// Neighbour adds a second fleet on the same network: see neighbour.go.
	Neighbour bool
	// Mixed lets stock sentinels and ours replace each other during the run.
	Mixed bool
	// Stock is how many sentinels start as stock ones.
	Stock int
	// MinSync is the servers' min-sync-replicas; above 0 they are in strict mode.
	MinSync int
	// Pair gives the strict servers sync-serve-alone and an append-only file: see pair.go. It needs a MinSync of 1.
	Pair bool
	// Operated means that a simulated operator works on this strict fleet: see operator.go.
	Operated bool
	// Kept adds front ports to this strict fleet, whose client sessions must survive failovers: see sessions.go. It
	// excludes Neighbour.
	Kept bool
	// Faults, if set, names the faults from which three draws in four are made.
	Faults []string
	// Spared names faults that happen only if Faults asks for them.
	Spared []string

	// OlderServers makes a third of the strict server processes act as an older release, which cannot shorten the
	// primary's lease.
	OlderServers bool

	// CrashAfter is crash-after-milliseconds. Above 0, the fleet also uses the other failover controls: see
	// controlfaults.go.
	CrashAfter time.Duration
	Budget     monitor.Budget
}

// Fleet is a simulated fleet: its sentinels, servers, network and checks, in one virtual world.
type Fleet struct {
	*virtual.World
	Shape   Shape
	Net     *network
	Nodes   []*node
	Servers []*server
	// guests are the sentinels that are currently visiting: see guests.go.
	guests []*node
	// site is 0, or 1 for the neighbour fleet. It is part of the fleet's addresses.
	site int
	// other is the other of the two fleets, or nil if there is no neighbour.
	other   *Fleet
	check   *checker
	kept    *keptSessions
	timings monitor.Timings
	weather virtual.Weather
	// born counts the sentinels that were ever installed.
	born int
	// lost counts the sentinel disks that were lost before any group formed.
	lost int
	// busy is set while the operator is in a procedure that involves several sentinels.
	busy bool
	// calm is set once the fleet awaits its last fault. A rolling replacement of sentinels ends there.
	calm bool
	// visitors holds the myids of all guests (extra sentinels that come and then leave for good) so far.
	visitors map[string]bool
	// tidied is when all faults were mended, or when the operator last made the sentinels forget what they knew.
	tidied time.Duration
	// unforked is the last time at which the operator found no replica holding on to writes that its primary lacks.
	unforked time.Duration
	ghosts   int
	// replaced is set once a sentinel has lost its log or was removed, or a guest has come. From then on, sentinels that
	// are gone may hold votes.
	replaced bool
}

// name returns the name of the i-th primary.
func name(i int) string { return names[i] }

// names holds the primary names, precomputed because the checks need them at every step.
var names = func() (all [200]string) {
	for i := range all {
		all[i] = fmt.Sprintf("m%03d", i)
	}
	return all
}()

// New builds a fleet and starts it. The servers of primary i are Servers[i*(1+Replicas)] and the ones after it.
func New(s Shape) *Fleet {
	w := virtual.NewWorld(s.Seed)
	f := newFleet(w, newNetwork(w), s, 0)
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

// newFleet makes a fleet whose servers are running, and whose sentinels are configured but not started.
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

// otherHost is the host of a server outside the fleet, which only strangers (see Fleet.guest) monitor.
const otherHost = "10.77.0.1"

// newServer makes and starts an empty primary on host. of is the primary name that the server belongs to.
func (f *Fleet) newServer(of, host string) *server {
	x := &server{
		w: f.World, n: f.Net, check: f.check, of: of, host: host, port: 6379, at: host + ":6379", priority: 100,
		aware: f.Shape.Seed%2 == 0, logs: f.Shape.Seed%4 < 2,
	}
	if f.Shape.MinSync > 0 && host != otherHost {
		x.aware, x.disk.minSync = true, f.Shape.MinSync
		if f.Shape.Pair {
			x.logs, x.syncsLate = true, !x.logs
		}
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

// diskTime is how long a sentinel's disk write takes when nothing is wrong.
const diskTime = time.Millisecond

// install resets n to a fresh installation: a new myid, an empty log, and a configuration file as an operator would
// write it.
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
			RecoverWithin: f.Shape.RecoverWithin,
		})
	}
}

// told returns the address of primary p that an operator gets by asking the sentinels, or known if none answers.
func (f *Fleet) told(p int, known ledger.Addr) ledger.Addr {
	for _, n := range f.Nodes {
		if a, ok := n.address(p); ok {
			known = a
		}
	}
	return known
}

// address returns the address that the sentinel answers for primary p, and false if it has none.
func (n *node) address(p int) (ledger.Addr, bool) {
	if n.mon == nil {
		return ledger.Addr{}, false
	}
	return n.mon.Address(name(p))
}

// pulse advances replication, the kept sessions and the per-tick checks, and schedules itself again for the next tick.
func (f *Fleet) pulse() {
	for _, s := range f.Servers {
		s.replicate()
	}
	f.kept.moment()
	f.check.moment()
	f.After(moment, f.pulse)
}

// lookEvery is how often the checks poll the fleet's state, in addition to checking events as they happen.
const lookEvery = 100 * time.Millisecond

// look runs the periodic checks and the clients' queries, and reschedules itself every lookEvery.
func (f *Fleet) look() {
	f.check.look()
	f.query()
	f.After(lookEvery, f.look)
}

// Run advances virtual time by d. It stops early if a check fails.
func (f *Fleet) Run(d time.Duration) {
	limit := f.Now + d
	for f.check.failed == "" && f.Step(limit) {
	}
}

// Until advances virtual time until the condition so holds, for at most d. It reports whether the condition was met and
// no check failed.
func (f *Fleet) Until(d time.Duration, so func() bool) bool {
	for limit := f.Now + d; f.check.failed == "" && f.Now < limit; {
		if so() {
			return true
		}
		f.Run(moment)
	}
	return f.check.failed == "" && so()
}

// everyone returns the fleet's sentinels and its guests.
func (f *Fleet) everyone() []*node {
	if len(f.guests) == 0 {
		return f.Nodes
	}
	return slices.Concat(f.Nodes, f.guests)
}

// leader returns the sentinel that is the Raft leader, or nil.
func (f *Fleet) leader() *node {
	for _, n := range f.everyone() {
		if st := n.status(); st.Leading && st.InContact && n.book.Primary(name(0)) != nil {
			return n
		}
	}
	return nil
}

// status returns the sentinel's view of its group, or the zero Status if it is down or suspended.
func (n *node) status() core.Status {
	if !n.Alive() {
		return core.Status{}
	}
	return n.Node.Status(n.World.Now)
}

// whole reports whether all sentinels run and are members of one group with one leader. Learners are accepted only if
// the number of voters is odd.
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

// places describes each sentinel's group, leader and vote, for a failure message.
func (f *Fleet) places() string {
	var out []string
	for _, n := range f.Nodes {
		st := n.status()
		out = append(out, fmt.Sprintf("%.4s: group %s, leader %.4s, vote %t of %d, %d learners", n.id, st.Group, st.Leader,
			st.Voter, st.Voters, st.Learners))
	}
	return strings.Join(out, "; ")
}

// sentinel returns the sentinel with the given myid, from either fleet, or nil if it is gone.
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

// of returns the servers that belong to primary p: the initial primary, then its replicas.
func (f *Fleet) of(p int) []*server {
	n := 1 + f.Shape.Replicas
	return f.Servers[p*n : (p+1)*n]
}

// answer returns the address that n, or the stock sentinel in its place, answers for primary p.
func (f *Fleet) answer(n *node, p int) string {
	if n.stock != nil {
		return n.stock.answer(name(p))
	}
	a, _ := n.address(p)
	return a.String()
}

// known reports whether any sentinel lists addr as a replica of primary p. As with stock Sentinel, no sentinel manages
// a server that was never seen with its primary, or that an operator's RESET removed while it followed another server.
func (f *Fleet) known(p int, addr string) bool {
	return slices.ContainsFunc(f.Nodes, func(n *node) bool { return n.mon != nil && n.knows(name(p), addr) })
}

// Settled reports whether all sentinels agree on the address of primary p, that server is a primary, its other servers
// follow it and are in sync, and no failover is running. If not, the string says what is missing.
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
