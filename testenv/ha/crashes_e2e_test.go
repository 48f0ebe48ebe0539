//go:build e2e

package ha_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

var (
	crashFaults      = flag.Int("faults", 3, "faults of a strict primary under the jury")
	crashConnections = flag.Int("connections", 50, "connections of that jury")
	crashKinds       = flag.String("fault-kinds", "", "those faults, in turn and divided by commas; by default all")
	crashThreads     = flag.Int("io-threads", 1, "threads of each server and of the front port under that jury")
	crashDownAfter   = flag.Duration("down-after", 0, "down-after under that jury, in place of the recovery time")
)

// hurryMax is the longest time that the witnesses (the test's clients) send without pausing before a fault. It is also
// the longest time between a failover and a second fault.
const hurryMax = 30 * time.Millisecond

// machineFleet is a strict fleet on three machines, each with a server and a sentinel. The clients and their front port
// run on a fourth, and the test observes from a fifth, which no fault cuts off.
type machineFleet struct {
	*ha.Fleet
	t       *testing.T
	bridge  *lab.Bridge
	hosts   []*lab.Host
	clients *lab.Host
	jury    *jury
}

func startOnMachines(t *testing.T) *machineFleet {
	t.Helper()
	bridge, err := lab.OpenBridge(t.TempDir())
	if errors.Is(err, lab.ErrUnavailable) {
		t.Skip(err)
	}
	f := &machineFleet{t: t, bridge: bridge}
	f.must(err)
	t.Cleanup(func() { f.must(bridge.Close()) })
	addHost := func(name string) *lab.Host {
		h, err := bridge.AddHost(name)
		f.must(err)
		return h
	}
	f.hosts = []*lab.Host{addHost("1"), addHost("2"), addHost("3")}
	f.clients = addHost("clients")
	onlooker := addHost("test")
	f.Fleet = ha.Start(t, ha.Options{
		Strict: true, Shipped: true,
		Lines: "protected-mode no\nauto-aof-rewrite-min-size 2mb\nrepl-backlog-size 64mb\n" +
			"user app on >secret ~* &* +@all\nuser other on >secret ~* &* +@all\n" +
			fmt.Sprintln("io-threads", *crashThreads),
		FrontArguments: []string{
			"--wait-milliseconds", fmt.Sprint(testenv.Patience.Milliseconds()), "--io-threads", fmt.Sprint(*crashThreads),
		},
		Place: func(n *ha.Node) { f.place(n, onlooker) },
	})
	testenv.Eventually(t, time.Minute, "the front port answers", func() bool {
		_, err := ha.Ask(f.Front, testenv.Patience, "PING")
		return err == nil
	})
	return f
}

func (f *machineFleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *machineFleet) place(n *ha.Node, onlooker *lab.Host) {
	home, caller := f.clients, f.clients
	if !strings.HasPrefix(n.Name, "front") {
		home, caller = f.hostOf(n), onlooker
		n.Addr = home.Addr(n.Port())
	}
	n.Enter, n.Dialer = home.Run, caller.Dialer()
}

func (f *machineFleet) hostOf(n *ha.Node) *lab.Host {
	return f.hosts[slices.IndexFunc(f.hosts, func(h *lab.Host) bool { return strings.HasSuffix(n.Name, h.Name) })]
}

// crashKind is something that happens to the primary.
type crashKind struct {
	name   string
	strike func(f *machineFleet, primary *ha.Node)
	// brief ends the fault as soon as there is a successor, so that the old primary returns while the front port is moving
	// sessions to the new one.
	brief bool
	// second is optional, and strikes the successor as soon as there is one.
	second func(f *machineFleet, primary *ha.Node)
}

var allCrashKinds = []crashKind{
	{name: "kill", strike: (*machineFleet).kill},
	{name: "cut", strike: (*machineFleet).cut},
	{name: "restart", strike: (*machineFleet).restart},
	{name: "silence", strike: (*machineFleet).silence},
	{name: "freeze", strike: (*machineFleet).freeze},
	{name: "brief-cut", strike: (*machineFleet).cut, brief: true},
	{name: "brief-freeze", strike: (*machineFleet).freeze, brief: true},
	{name: "failover+restart", strike: (*machineFleet).handOver, second: (*machineFleet).restart},
	{name: "restart+restart", strike: (*machineFleet).restart, second: (*machineFleet).restart},
	{name: "restart+freeze", strike: (*machineFleet).restart, second: (*machineFleet).freeze},
}

func (f *machineFleet) kill(primary *ha.Node) { f.must(f.Kill(syscall.SIGKILL, primary)) }

func (f *machineFleet) restart(primary *ha.Node) {
	f.kill(primary)
	f.must(f.Start(primary))
}

func (f *machineFleet) freeze(primary *ha.Node) { f.must(syscall.Kill(primary.PID, syscall.SIGSTOP)) }

// handOver begins a planned failover. It retries, because a failover may be refused just after another.
func (f *machineFleet) handOver(*ha.Node) {
	f.must(testenv.Poll(f.t.Context(), testenv.Patience, func() error {
		_, err := ha.Ask(f.Sentinels[0], testenv.Patience, "SENTINEL", "FAILOVER", ha.Name)
		return err
	}))
}

// cut partitions the primary's machine from the rest of the fleet. The front port still reaches it.
func (f *machineFleet) cut(primary *ha.Node) { f.part(primary) }

// silence is like cut, but also partitions the machine from the front port.
func (f *machineFleet) silence(primary *ha.Node) { f.part(primary, f.clients) }

func (f *machineFleet) part(primary *ha.Node, also ...*lab.Host) {
	own := f.hostOf(primary)
	others := slices.DeleteFunc(slices.Concat(f.hosts, also), func(h *lab.Host) bool { return h == own })
	f.must(lab.Partition([]*lab.Host{own}, others))
}

// awaitSuccessor waits until a sentinel on another machine than old names a new primary.
func (f *machineFleet) awaitSuccessor(old *ha.Node) (successor *ha.Node) {
	f.t.Helper()
	sentinel := f.Sentinels[(slices.Index(f.Servers, old)+1)%len(f.Sentinels)]
	f.must(testenv.Poll(f.t.Context(), testenv.Patience, func() (err error) {
		if successor, err = f.Primary(sentinel, testenv.Patience); successor == old {
			return fmt.Errorf("%s has no successor", old.Name)
		}
		return err
	}))
	return successor
}

// repair undoes every fault. A dead server is restarted as a replica of primary, which saves the sentinels a second.
func (f *machineFleet) repair(primary *ha.Node) {
	f.must(f.bridge.Heal())
	for _, n := range f.Servers {
		if f.Alive(n) {
			f.must(syscall.Kill(n.PID, syscall.SIGCONT))
		} else {
			f.must(errors.Join(f.Configure(n, "replicaof "+primary.HostAndPort()), f.Start(n)))
		}
	}
}

// suffer inflicts a fault on a healthy fleet, and repairs it once clients of every request pattern (habit) have made
// progress again.
func (f *machineFleet) suffer(kind crashKind, primary *ha.Node) {
	f.t.Helper()
	f.jury.hurryUp()
	<-time.After(rand.N(hurryMax))
	kind.strike(f, primary)
	f.jury.calmDown()
	successor := f.awaitSuccessor(primary)
	if kind.second != nil {
		f.jury.announceSecond(time.Now())
		<-time.After(rand.N(hurryMax))
		kind.second(f, successor)
		successor = f.awaitSuccessor(successor)
	}
	if kind.brief {
		f.repair(successor)
	}
	f.jury.awaitSteps()
	f.repair(successor)
}

// arm returns the primary of a healthy fleet whose sentinels are ready to detect a fault.
func (f *machineFleet) arm() *ha.Node {
	if *crashDownAfter == 0 {
		f.Hasten(f.t)
	} else {
		f.must(errors.Join(f.SetDownAfter(f.t.Context(), *crashDownAfter),
			f.SetTimeout(f.t.Context(), "crash-after-milliseconds", 200*time.Millisecond)))
	}
	primary, err := f.AwaitHealthy(f.t.Context())
	f.must(err)
	return primary
}

func chosenCrashKinds(t *testing.T) (chosen []crashKind) {
	if *crashKinds == "" {
		return allCrashKinds
	}
	for name := range strings.SplitSeq(*crashKinds, ",") {
		i := slices.IndexFunc(allCrashKinds, func(k crashKind) bool { return k.name == name })
		if i < 0 {
			t.Fatalf("no fault is called %q", name)
		}
		chosen = append(chosen, allCrashKinds[i])
	}
	return chosen
}

// TestCrashIsOnlyAPause repeatedly crashes or cuts off a strict primary behind a front port that keeps sessions. No
// client may notice more than a pause. testenv/chaos/README.md describes its faults, its clients and its flags.
func TestCrashIsOnlyAPause(t *testing.T) {
	kinds := chosenCrashKinds(t)
	f := startOnMachines(t)
	f.jury = convene(t, f.Front, habits, *crashConnections)
	defer func() { t.Log(f.jury.summary()) }()
	defer f.jury.dismiss()
	f.jury.awaitSteps()
	pauses := map[string][]time.Duration{}
	for i := range *crashFaults {
		kind := kinds[i%len(kinds)]
		primary := f.arm()
		f.jury.announce(fmt.Sprintf("fault %d (%s)", i+1, kind.name))
		f.suffer(kind, primary)
		pause := f.jury.announce(fmt.Sprintf("the repair of fault %d (%s)", i+1, kind.name))
		pauses[kind.name] = append(pauses[kind.name], pause.Round(time.Millisecond))
	}
	f.Settle(t)
	f.must(f.SetDownAfter(t.Context(), f.Options.DownAfter))
	primary := f.Settle(t)
	f.jury.awaitSteps()
	f.jury.dismiss()
	f.jury.audit(primary)
	for _, name := range slices.Sorted(maps.Keys(pauses)) {
		each := slices.Sorted(slices.Values(pauses[name]))
		t.Logf("%s: %d times; longest pauses: median %v, worst %v", name, len(each), each[len(each)/2], slices.Max(each))
	}
}
