package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	isolatePrimary = "isolate-primary"
	// midFailoverMax is the longest delay between the leader's +odown and the kill of the leader. A failover takes about
	// that long, so the kill lands in the middle of it.
	midFailoverMax = 20 * time.Millisecond
)

type hosts = []*lab.Host

// keepReplies lists the faults that lose no replies, because the primary stays up and reaches its clients. Under these
// faults no write may be executed twice.
var keepReplies = []string{
	"failover", "kill-replica", "erase-replica", "pause-replica", "kill-sentinels", "erase-sentinel", "pause-leader",
	"moves-alone", "cut-bus", "cut-shards", "cut-shard-calls", "step-clocks",
}

// faults returns only faults that the fleet promises to survive: a copy of every acknowledged write remains, and every
// process comes back.
func (f *sentinelFleet) faults() []fault {
	return []fault{
		{"kill-primary", f.killPrimary},
		{"kill-replica", func(ctx context.Context) error { return f.killAndServe(ctx, f.replica()) }},
		{"kill-sentinels", func(ctx context.Context) error {
			return f.killAndServe(ctx, without(f.sentinels, f.pick(f.sentinels))...)
		}},
		{"kill-leader-in-failover", f.killLeaderInFailover},
		{"restart-primary", func(ctx context.Context) error {
			return f.restartUnnoticed(ctx, func() error { return f.kill(f.primary) })
		}},
		{"erase-primary", func(ctx context.Context) error {
			return f.restartUnnoticed(ctx, func() error { return f.erase(f.primary, eraseData) })
		}},
		{"primary-returns-as-replica", func(ctx context.Context) error { return f.restartUnnoticed(ctx, f.outdate) }},
		{"erase-replica", func(context.Context) error { return f.erase(f.replica(), eraseData) }},
		{"erase-sentinel", func(context.Context) error { return f.erase(f.pick(f.sentinels), f.configureSentinel) }},
		{"pause-primary", func(ctx context.Context) error { return f.freeze(ctx, f.primary) }},
		{"pause-replica", func(ctx context.Context) error { return f.freeze(ctx, f.replica()) }},
		{"pause-leader", func(ctx context.Context) error { return f.freeze(ctx, f.leader()) }},
		{isolatePrimary, func(ctx context.Context) error { return f.isolate(ctx, f.primary, f.near) }},
		{"isolate-primary-and-leader", func(ctx context.Context) error {
			return f.isolate(ctx, f.primary, f.near, f.leader())
		}},
		{"isolate-primary-and-replica", func(ctx context.Context) error {
			return f.split(ctx, f.primary, f.near, f.replica())
		}},
		{"fence-primary", f.fencePrimary},
		{"partition", func(ctx context.Context) error { return f.split(ctx, append(f.minority(), f.near)...) }},
		{"one-way", f.oneWay},
		{"one-way-calls", f.oneWayCalls},
		{"lag-then-kill", f.lagThenKill},
		{"failover", f.failover},
		{"rolling-upgrade", f.rollingUpgrade},
		f.syncingAlways("kill-all", f.killAll), // Under everysec, the files may lack acknowledged writes.
	}
}

func (f *sentinelFleet) pick(from hosts) *lab.Host { return from[f.rng.IntN(len(from))] }

func (f *sentinelFleet) replica() *lab.Host { return f.pick(without(f.servers, f.primary)) }

// minority returns one to three random nodes, servers or sentinels.
func (f *sentinelFleet) minority() hosts {
	nodes := slices.Concat(f.servers, f.sentinels)
	f.rng.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes[:1+f.rng.IntN(groupSize)]
}

func without(all hosts, some ...*lab.Host) hosts {
	return slices.DeleteFunc(slices.Clone(all), func(h *lab.Host) bool { return slices.Contains(some, h) })
}

func names(some hosts) string {
	var list []string
	for _, h := range some {
		list = append(list, h.Name)
	}
	return strings.Join(list, ", ")
}

// linger waits a random time while a fault lasts: sometimes too short for detection, mostly much longer than a
// failover.
func (f *sentinelFleet) linger(ctx context.Context) error {
	detection := cmp.Or(f.recoveryTime/2, f.downAfter)
	return testenv.Pause(ctx, detection/2+time.Duration(f.rng.Int64N(int64(detection+3*time.Second))))
}

func (f *sentinelFleet) kill(victims ...*lab.Host) error {
	f.say("  killing %s", names(victims))
	return lab.Each(victims, (*lab.Host).Kill)
}

func (f *sentinelFleet) killPrimary(ctx context.Context) error {
	if err := f.kill(f.primary); err != nil {
		return err
	}
	return f.awaitFailover(ctx)
}

func (f *sentinelFleet) killAll(context.Context) error {
	return f.kill(f.nodes()...)
}

// killAndServe kills victims, and requires writes to succeed while they are down.
func (f *sentinelFleet) killAndServe(ctx context.Context, victims ...*lab.Host) error {
	if err := errors.Join(f.kill(victims...), f.linger(ctx)); err != nil {
		return err
	}
	return f.awaitWrites(ctx)
}

func (f *sentinelFleet) killLeaderInFailover(ctx context.Context) error {
	leader, delay := f.leader(), time.Duration(f.rng.Int64N(int64(midFailoverMax)))
	events, err := subscribe(f.view.Sentinels[slices.Index(f.sentinels, leader)], "+odown")
	if err != nil {
		return err
	}
	defer events.Close()
	f.say("  killing %s, and %s %v after its +odown", f.primary.Name, leader.Name, delay)
	f.primary.Strike()
	if _, err := events.ReadWithin(f.downAfter + 10*time.Second); err != nil {
		f.say("  %s announced no failure: %v", leader.Name, err)
	}
	if err := errors.Join(testenv.Pause(ctx, delay), f.kill(leader, f.primary)); err != nil {
		return err
	}
	return f.awaitFailover(ctx)
}

// restartUnnoticed stops the primary by calling end, and restarts it before the sentinels find it down, as a supervisor
// would. A container can take longer to start than that, so the sentinels are made patient meanwhile.
func (f *sentinelFleet) restartUnnoticed(ctx context.Context, end func() error) error {
	if err := f.setDetection(ctx, recoveryMax, 0); err != nil {
		return err
	}
	if err := errors.Join(end(), f.primary.Start(), f.linger(ctx)); err != nil {
		return err
	}
	return f.setDetection(ctx, f.downAfter, f.recoveryTime)
}

// outdate kills the primary and adds a replicaof line to its configuration, like a deployment whose files are never
// rewritten after a failover.
func (f *sentinelFleet) outdate() error {
	if err := f.kill(f.primary); err != nil {
		return err
	}
	file := filepath.Join(f.primary.Dir, configFile)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return os.WriteFile(file, fmt.Appendf(text, "\nreplicaof %v %d\n", f.replica().IP, serverPort), 0o644)
}

// erase kills a node, and deletes its data with wipe before the node is restarted.
func (f *sentinelFleet) erase(victim *lab.Host, wipe func(*lab.Host) error) error {
	if err := f.kill(victim); err != nil {
		return err
	}
	return wipe(victim)
}

func (f *sentinelFleet) freeze(ctx context.Context, victim *lab.Host) error {
	f.say("  pausing %s", victim.Name)
	return f.afflict(ctx, victim, lab.Freeze)
}

// afflict lets a fault of a process last for a while.
func (f *sentinelFleet) afflict(ctx context.Context, victim *lab.Host, strike func(pid int) (lab.Repair, error)) error {
	repair, err := strike(victim.PID())
	if err != nil {
		return err
	}
	return errors.Join(f.linger(ctx), repair())
}

func (f *sentinelFleet) cutOff(side hosts) error {
	f.say("  cutting off %s; the primary is %s", names(side), f.primary.Name)
	return lab.Partition(side, without(f.all(), side...))
}

func (f *sentinelFleet) split(ctx context.Context, side ...*lab.Host) error {
	return errors.Join(f.cutOff(side), f.linger(ctx))
}

// isolate cuts side off, requires a failover among the other nodes, and then lets both sides run for a while.
func (f *sentinelFleet) isolate(ctx context.Context, side ...*lab.Host) error {
	if err := f.cutOff(side); err != nil {
		return err
	}
	return errors.Join(f.awaitFailover(ctx), f.linger(ctx))
}

// fencePrimary cuts the primary off from the fleet, but not from the clients. In strict mode all clients must then move
// to the new primary.
func (f *sentinelFleet) fencePrimary(ctx context.Context) error {
	f.say("  cutting %s from the other servers and the sentinels", f.primary.Name)
	if err := lab.Partition(hosts{f.primary}, without(f.all(), f.primary, f.near, f.far)); err != nil {
		return err
	}
	if err := f.awaitFailover(ctx); err != nil || !f.isStrict() {
		return err
	}
	return f.awaitUnchanged(ctx)
}

// sides splits the nodes into a random minority and the rest, and returns the two groups in random order.
func (f *sentinelFleet) sides() (from, to hosts) {
	from = f.minority()
	to = without(f.nodes(), from...)
	if f.rng.IntN(2) == 0 {
		return to, from
	}
	return from, to
}

func (f *sentinelFleet) oneWay(ctx context.Context) error {
	from, to := f.sides()
	f.say("  losing packets from %s to %s; the primary is %s", names(from), names(to), f.primary.Name)
	return errors.Join(lab.Drop(from, to), f.linger(ctx))
}

// oneWayCalls partitions as a firewall does: one side cannot open connections, but connections from the other side
// work.
func (f *sentinelFleet) oneWayCalls(ctx context.Context) error {
	from, to := f.sides()
	f.say("  %s cannot call %s; the primary is %s", names(from), names(to), f.primary.Name)
	return errors.Join(lab.DropCalls(from, to, serverPort), lab.DropCalls(from, to, sentinelPort), f.linger(ctx))
}

// lagThenKill lets one replica fall behind and then kills the primary, so that the sentinels must choose between a
// stale and a current replica.
func (f *sentinelFleet) lagThenKill(ctx context.Context) error {
	behind := f.replica()
	f.say("  cutting %s from the primary", behind.Name)
	if err := errors.Join(lab.Partition(hosts{behind}, hosts{f.primary}), f.linger(ctx)); err != nil {
		return err
	}
	return f.killPrimary(ctx)
}

// failover sends SENTINEL FAILOVER, with or without COORDINATED. A refusal is not a violation.
func (f *sentinelFleet) failover(ctx context.Context) error {
	command := []any{"SENTINEL", "FAILOVER", f.view.Name(), "COORDINATED"}[:3+f.rng.IntN(2)]
	sentinel := f.view.Sentinels[f.rng.IntN(groupSize)]
	reply, err := ha.Ask(sentinel, 5*time.Second, command...)
	if err != nil {
		reply = err
	}
	f.say("  %v to %s: %v", command, sentinel.Name, reply)
	return f.linger(ctx)
}

// rollingUpgrade replaces one process at a time, sentinels first and the primary last.
func (f *sentinelFleet) rollingUpgrade(ctx context.Context) error {
	for _, h := range slices.Concat(f.sentinels, without(f.servers, f.primary), hosts{f.primary}) {
		f.say("  replacing %s", h.Name)
		h.Program.Folder = f.release
		if err := h.Stop(); err != nil {
			return err
		}
		if err := f.recover(ctx); err != nil {
			return fmt.Errorf("after %s was replaced: %w", h.Name, err)
		}
	}
	return nil
}
