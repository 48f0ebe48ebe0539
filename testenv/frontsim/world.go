package frontsim

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"valkey/frontend/timers"
	"valkey/frontport/core"
	"valkey/frontport/core/discovery"
	"valkey/testenv/virtual"
)

// world is everything that one seed simulates.
type world struct {
	*virtual.World
	verdict
	shape shape
	zone  *zone

	machines []*machine
	fleets   []*fleet
	ports    []*frontPort
	clients  []*client
	// requests lists all that were ever sent, by number.
	requests []*request

	byIP      map[string]*machine
	byAddress map[string]*server
	// connections has those of the clients, by their own address.
	connections map[netip.AddrPort]*connection

	// version changes with anything that a sentinel might report.
	version int
	// healsAt is when the last fault that has begun will end.
	healsAt time.Duration
	// hasSuffered is set once the last fault has begun.
	hasSuffered bool
	// message is what the subscribers get.
	message []byte
}

// shape is what a seed decides at the start.
type shape struct {
	// isCluster is --cluster. shards is how many a fleet has at first, and reshapes is set if that changes.
	isCluster bool
	shards    int
	reshapes  bool

	settings timers.Settings
	latency  time.Duration
	// commitMax is the longest time from a write to its reply.
	commitMax time.Duration
	// feedEvery is the period of jobs and messages.
	feedEvery   time.Duration
	serverLoops int
	usesTLS     bool
	// crowd is the number of idle connections beside the other clients.
	crowd      int
	maxClients int
	// freeMemoryBytes is what the data leaves of maxmemory.
	freeMemoryBytes int
}

func (s *shape) String() string {
	return fmt.Sprintf(
		"%d shards, wait %v, latency %v, TLS %t, %d event loops, a crowd of %d, maxclients %d, %d bytes free",
		s.shards, s.wait(), s.latency, s.usesTLS, s.serverLoops, s.crowd, s.maxClients, s.freeMemoryBytes)
}

// wait is the contract's wait.
func (s *shape) wait() time.Duration { return s.settings.Wait() }

const (
	// warmUp is the time before the first fault, and coolDown that after the last has ended.
	warmUp   = 4 * time.Second
	coolDown = recoveryMax + 6*time.Second
	// lookEvery is the period of the checkers that watch the time.
	lookEvery = 250 * time.Millisecond
)

// sentinelNames are the host names in --sentinels.
var sentinelNames = []string{"sentinel-1", "sentinel-2", "sentinel-3"}

// simulate runs one seed.
func simulate(seed uint64, isCluster bool) *verdict {
	w := &world{
		World: virtual.NewWorld(seed), verdict: verdict{seen: map[situation]int{}}, zone: new(zone),
		byIP: map[string]*machine{}, byAddress: map[string]*server{}, connections: map[netip.AddrPort]*connection{},
	}
	w.drawShape()
	if isCluster {
		w.drawCluster()
	}
	w.zone.pointAt(w.newFleet())
	w.installPorts()
	w.drawClients()
	w.drawLimits()
	w.Logf("%v", &w.shape)
	w.review()
	w.run(warmUp)
	if w.shape.reshapes {
		w.reshape()
	}
	w.suffer()
	w.run(max(w.healsAt-w.Now, 0) + coolDown)
	return &w.verdict
}

func (w *world) drawShape() {
	w.shape = shape{
		settings: timers.Settings{DownAfter: 5 * time.Second, RecoverWithin: 1500 * time.Millisecond},
		latency:  w.Between(100*time.Microsecond, 5*time.Millisecond), commitMax: w.Between(0, 30*time.Millisecond),
		feedEvery: w.Between(time.Second/2, 2*time.Second), serverLoops: 1 + w.Rand.IntN(2), usesTLS: w.Chance(2),
		shards: 1,
	}
	if w.Chance(10) {
		w.shape.latency = w.Between(5*time.Millisecond, 20*time.Millisecond)
	}
	if w.Chance(4) {
		w.shape.settings = timers.Settings{
			DownAfter: w.Between(2*time.Second, 5*time.Second), RecoverWithin: w.Between(time.Second, 3*time.Second),
		}
	}
	switch {
	case w.Chance(20):
		w.shape.crowd = 1000 + w.Rand.IntN(3000)
		w.count(crowded)
	case w.Chance(4):
		w.shape.crowd = 50 + w.Rand.IntN(200)
	}
	w.message = append(bytes.Repeat([]byte{'m'}, pick(w, []int{20, 2000, 8000})), '\n')
}

func (w *world) drawCluster() {
	w.shape.isCluster = true
	w.shape.shards = 2 + w.Rand.IntN(2)
	w.shape.reshapes = !w.Chance(3)
}

// drawDistance returns the port of a client, which may be one that is not open yet.
func (w *world) drawDistance() int {
	switch {
	case !w.shape.isCluster:
		return 0
	case w.shape.reshapes:
		return w.Rand.IntN(w.shape.shards + 1)
	}
	return w.Rand.IntN(w.shape.shards)
}

// drawLimits leaves some servers little more room than the living clients need.
func (w *world) drawLimits() {
	w.shape.maxClients, w.shape.freeMemoryBytes = 10_000, maxMemoryBytes
	if w.Chance(2) {
		var clients [shardsMax]int
		for _, c := range w.clients {
			clients[c.distance]++
		}
		most := slices.Max(clients[:])
		w.shape.maxClients = most + pick(w, []int{0, 0, 1, most / 10})
	}
	if w.Chance(3) {
		w.shape.freeMemoryBytes = w.Rand.IntN(maxMemoryBytes / 8)
	}
}

func (z *zone) pointAt(f *fleet) {
	z.hosts = map[string]*machine{}
	for i, name := range sentinelNames {
		z.hosts[name] = f.sentinels[i].machine
	}
}

// installPorts puts front ports on the fleet's machines, on those of applications, or on both.
func (w *world) installPorts() {
	onFleet := !w.Chance(3)
	if onFleet {
		for _, m := range w.fleets[0].hosts {
			w.installPort(m, w.drawSeeds()).start()
		}
	}
	for i := range 1 + w.Rand.IntN(2) {
		m := w.newMachine(fmt.Sprint("app", i+1))
		if !onFleet || w.Chance(2) {
			w.installPort(m, w.drawSeeds()).start()
		}
	}
	w.newMachine("web")
}

func (w *world) installPort(m *machine, seeds []discovery.Address) *frontPort {
	option := pick(w, []string{"local", "local", "local", "local", "all", "none"})
	waiters, _ := core.ParseWaiters(option)
	pollEvery := pick(w, []time.Duration{0, 0, time.Second / 2, 2 * time.Second, 5 * time.Second})
	m.port = &frontPort{w: w, machine: m, seeds: seeds, waiters: waiters, pollEvery: pollEvery}
	w.ports = append(w.ports, m.port)
	w.Logf("%v has a front port with --sentinels %v --wait-out-outages %s, polled every %v", m, seeds, option, pollEvery)
	return m.port
}

// drawSeeds returns one or all of the first fleet's sentinels, by name or by address.
func (w *world) drawSeeds() (seeds []discovery.Address) {
	byName := !w.Chance(3)
	for _, host := range sentinelNames[:pick(w, []int{1, len(sentinelNames)})] {
		if !byName {
			host = w.zone.hosts[host].ip.String()
		}
		seeds = append(seeds, discovery.Address{Host: host, Port: sentinelPortNumber})
	}
	return seeds
}

func (w *world) drawClients() {
	for range 8 + w.Rand.IntN(16) {
		m, ports := w.drawHome()
		w.newClient(pick(w, kinds), m, ports, w.drawDistance())
	}
	m, ports := w.drawHome()
	distance := w.drawDistance()
	for range w.shape.crowd {
		w.newClient(idler, m, ports, distance)
	}
}

// drawHome returns a client's machine, and the front ports in the order in which it tries them.
func (w *world) drawHome() (*machine, []*frontPort) {
	if w.Chance(2) {
		own := pick(w, w.ports)
		return own.machine, []*frontPort{own}
	}
	ports := slices.Clone(w.ports)
	w.Rand.Shuffle(len(ports), func(i, j int) { ports[i], ports[j] = ports[j], ports[i] })
	return pick(w, w.machines[fleetMachines:]), ports
}

// run lets time pass.
func (w *world) run(d time.Duration) {
	for end := w.Now + d; w.Now < end; {
		for limit := min(end, w.Now+lookEvery); w.Step(limit); {
		}
		for _, p := range w.ports {
			for _, r := range p.process.ports {
				r.standing.update()
				if r.Alive() {
					w.look(r)
				}
			}
		}
		if w.shape.isCluster {
			w.judgeLinks()
		}
	}
}

// review must follow every change of machines, processes or paths.
func (w *world) review() {
	w.version++
	for _, f := range w.fleets {
		f.review()
	}
	for _, p := range w.ports {
		for _, r := range p.process.ports {
			r.standing.update()
			r.Do(r.askAll) // A sentinel answers a waiting check-in at once.
		}
	}
}

func pick[T any](w *world, list []T) T { return list[w.Rand.IntN(len(list))] }
