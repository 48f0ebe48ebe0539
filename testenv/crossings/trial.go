package main

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	// patience and recoveryMax are timeouts, many times what a fleet needs, so that a busy machine fails no check.
	patience    = 30 * time.Second
	recoveryMax = 90 * time.Second
	// holdTime is how long a fault lasts when nothing is promised during it. It leaves time for an election.
	holdTime = 2 * downAfter
	// loadTime is how long the clients write between two steps.
	loadTime  = 500 * time.Millisecond
	pollEvery = 250 * time.Millisecond
)

// trial is one run of a crossing: one combination of mode, feature, starting state and event.
type trial struct {
	options
	crossing
	ctx      context.Context
	folder   string
	began    time.Time
	timeline *os.File

	bridge   *lab.Bridge
	access   access
	topology topology
	machines []*machine
	// hostPrefix begins the names of the machines of a second fleet on the same bridge.
	hostPrefix string
	// copies are the machines that hold the data. The first was the primary when the fleet was last healthy.
	copies []*machine
	// first is the initial primary, which the trial's event targets; a [sequel] updates it. victim is the machine that
	// suffers the trial's starting condition (see [state]), such as a full disk.
	first, victim *machine
	clients       *clients
	// front is the clients' front port, if the feature has one, and sessions are its clients while they run.
	front    *process
	sessions *traffic.Application

	// replaced holds the numbers that clients had written before a restore, read from the file in which the restore saved
	// the old data.
	replaced []int64
	// held is when the event kept the primary from running writes. It is empty for most events.
	held history.Period
	// otherAuthority is a CA that the fleet does not trust. It is set only for a breakage with TLS.
	otherAuthority *testenv.Authority
	// impaired holds the machines whose sentinels a breakage has broken or cut off.
	impaired []*machine
	// outcome is a remark for the report, such as whether writes resumed after an operator's mistake.
	outcome  string
	failures []failure
	costs    *costs
	// cleanups run once all processes have ended.
	cleanups []func() error
}

type result struct {
	crossing
	took     time.Duration
	failures []failure
	// folder has the logs, if there are failures.
	folder  string
	outcome string
	// costs is set if the trial is part of a comparison, and has reached its end.
	costs *costs
	// heats is set in the result of a whole comparison.
	heats []heat
}

// runTrial runs a crossing in a new folder, which stays if the trial fails or is part of a comparison.
func runTrial(ctx context.Context, o options, c crossing, folder string) result {
	t := &trial{options: o, crossing: c, ctx: ctx, folder: folder, access: access{ctx: ctx}, began: time.Now()}
	for _, step := range []func() error{t.create, t.start, t.fill, t.cross} {
		if err := step(); err != nil {
			t.check(checkSetup, err)
			break
		}
	}
	for _, p := range t.processes() {
		t.dismiss(p)
	}
	if t.front != nil {
		t.dismiss(t.front)
	}
	for _, cleanup := range slices.Backward(t.cleanups) {
		t.check(checkSetup, cleanup())
	}
	if len(t.failures) == 0 && !t.compare {
		t.check(checkSetup, os.RemoveAll(folder))
	}
	return result{crossing: c, took: t.now(), failures: t.failures, folder: folder, outcome: t.outcome, costs: t.costs}
}

// dismiss kills a process for good, and records a failure if it ever crashed or exited by itself.
func (t *trial) dismiss(p *process) {
	p.Kill()
	t.check(checkPanic, testenv.FindCrash(p.node.Name, p.Log()))
	t.check(checkDeath, p.death())
}

// create makes the network and all files.
func (t *trial) create() (err error) {
	if err := os.Mkdir(t.folder, 0o755); err != nil {
		return err
	}
	if t.timeline, err = appendTo(filepath.Join(t.folder, "timeline")); err != nil {
		return err
	}
	t.cleanups = append(t.cleanups, t.timeline.Close)
	if t.bridge, err = lab.OpenBridge(t.folder); err != nil {
		return err
	}
	t.cleanups = append(t.cleanups, t.bridge.Close)
	if t.access.host, err = t.bridge.AddHost("clients"); err != nil {
		return err
	}
	t.access.base = map[string]string{"server": t.shipped.Server, "sentinel": t.shipped.Sentinel}
	if t.feature.tls {
		if err := t.access.useTLS(); err != nil {
			return err
		}
	}
	newTopology := newSentinelFleet
	switch {
	case t.mode == cluster:
		newTopology = newShardedCluster
	case t.mode == strictCluster && t.event.name != adoption:
		newTopology = newShardedFleet
	}
	if t.topology, err = newTopology(t); err != nil {
		return err
	}
	t.first = t.copies[0]
	t.victim = t.copies[1]
	if t.state.anyVictim {
		t.victim = t.copies[t.draw("victim", 2)]
	}
	t.say("the primary is %s, and the state's victim %s", t.first.Name, t.victim.Name)
	for _, p := range t.processes() {
		err = errors.Join(err, p.omit(t.refused))
	}
	return errors.Join(err, t.do(t.state.prepare), t.do(t.event.install))
}

func (t *trial) start() error {
	for _, m := range t.machines {
		if err := m.server.Start(); err != nil {
			return err
		}
	}
	if err := t.topology.form(); err != nil {
		return err
	}
	return t.await(recoveryMax, t.whole)
}

// fill writes the initial data (see [oldData]), and waits until every server that should hold it has it in memory and
// in its files.
func (t *trial) fill() error {
	t.say("filling")
	data := t.state.data
	data.evictable = data.evictable && !t.feature.evicts
	if err := errors.Join(t.write(data.commands()...), t.do(t.feature.setup), t.do(t.event.prepare)); err != nil {
		return err
	}
	return t.awaitCopies(tag + "filled")
}

// awaitCopies writes lastKey, and waits until every copy has secured it and the fleet is whole.
func (t *trial) awaitCopies(lastKey string) error {
	if err := t.write(command{"SET", lastKey, 1}); err != nil {
		return err
	}
	for _, m := range t.copies {
		if err := t.await(patience, func() error { return t.secure(m.server, lastKey) }); err != nil {
			return err
		}
	}
	return t.await(recoveryMax, t.whole)
}

// secure succeeds once server has the named key, and would still have it after a restart if it keeps files.
func (t *trial) secure(server *process, name string) error {
	if reply, err := server.read(command{"EXISTS", name}); err != nil || reply[0] != int64(1) {
		return errors.Join(err, fmt.Errorf("%s lacks the old data", server.node.Name))
	}
	if t.persistence == snapshots {
		_, err := server.ask("SAVE")
		return err
	}
	info, err := server.info()
	if isRewriting(info) {
		return fmt.Errorf("%s still writes its append-only file", server.node.Name)
	}
	return err
}

// cross puts the fleet into the trial's starting state, runs the trial's event, repairs the damage of both, and checks
// the outcome.
func (t *trial) cross() (err error) {
	if t.clients, err = startClients(t); err != nil {
		return err
	}
	defer t.clients.stop()
	defer t.endSessions()
	if err := errors.Join(t.startSessions(), t.await(patience, t.underLoad)); err != nil {
		return err
	}
	t.check(checkService, t.clients.sendBatch())
	if err := t.enterState(); err != nil {
		return err
	}
	t.say("event: %s", t.event.name)
	if err := t.event.happen(t); err != nil || t.event.harm.checksItself() {
		return err
	}
	t.observeService("after the event", t.servesThroughEvent())
	pause(t.ctx, loadTime)
	if t.keepsOldData() {
		t.check(checkDiscard, t.await(patience, t.copiesKept))
	}
	t.say("repairing")
	if err := t.repair(); err != nil {
		t.check(checkRecovery, err)
		t.auditPrimary()
		return nil
	}
	recovered := t.now()
	t.say("recovered")
	t.check(checkRecovery, t.await(patience, t.clients.tryService))
	t.check(checkRecovery, t.clients.sendBatch())
	t.clients.stop()
	t.endSessions()
	// Lift the memory limit, or the large replies to the audit would evict keys.
	if err := t.setEverywhere("maxmemory", 0); err != nil {
		return err
	}
	t.audit(recovered)
	return nil
}

// enterState leaves the fleet as the event is to find it.
func (t *trial) enterState() error {
	if t.state.fault {
		if err := t.setSilenceMax(downAfter); err != nil {
			return err
		}
	}
	t.say("state: %s", t.state.name)
	if err := errors.Join(t.reinstate(), t.do(t.state.enter)); err != nil {
		return err
	}
	pause(t.ctx, loadTime)
	t.observeService("before the event", true)
	if !t.state.fault && t.event.harm != harmless {
		if err := t.setSilenceMax(downAfter); err != nil {
			return err
		}
	}
	if t.stateStrikesPrimary() {
		return nil
	}
	return t.reinstate()
}

func (t *trial) underLoad() error {
	err := t.clients.tryService()
	if err == nil && t.feature.traffic != nil && !t.clients.trafficServed.Load() {
		return errors.New("the feature's commands fail")
	}
	return err
}

// endFaults heals the network, starts all processes, and leaves the state.
func (t *trial) endFaults() error {
	for _, m := range t.machines {
		m.isolated.Store(false)
	}
	if err := errors.Join(t.bridge.Heal(), t.revive(), startAll(t.processes())); err != nil {
		return err
	}
	return t.do(t.state.leave)
}

func (t *trial) repair() error {
	if err := t.endFaults(); err != nil {
		return err
	}
	recovered := func() error { return errors.Join(t.revive(), t.whole()) }
	if err := t.await(recoveryMax, recovered); err != nil {
		return err
	}
	if err := t.setSilenceMax(calmDownAfter); err != nil {
		return err
	}
	return t.await(recoveryMax, recovered)
}

// revive restarts the servers that have exited over a disk problem. Like an operator, it first deletes a damaged AOF.
func (t *trial) revive() (err error) {
	for _, p := range t.processes() {
		if !p.mayGiveUp || p.Running() {
			continue
		}
		if p.damaged {
			err = errors.Join(err, os.RemoveAll(filepath.Join(p.Dir, logFolder)))
			p.damaged = false
		}
		err = errors.Join(err, p.Start())
	}
	return err
}

// do runs step, an optional hook of a feature, state or event, unless it is nil.
func (t *trial) do(step func(*trial) error) error {
	if step == nil {
		return nil
	}
	return step(t)
}

func (t *trial) processes() (all []*process) {
	for _, m := range t.machines {
		all = append(all, m.processes()...)
	}
	return all
}

func (t *trial) whole() error {
	copies, err := t.topology.whole()
	if err == nil {
		t.copies = copies
	}
	return err
}

func (t *trial) isolate(m *machine) error {
	var others []*lab.Host
	for _, other := range t.machines {
		if other != m {
			others = append(others, other.Host)
		}
	}
	m.isolated.Store(true)
	return lab.Partition([]*lab.Host{m.Host}, others)
}

// setEverywhere changes directives on all servers, and in their files.
func (t *trial) setEverywhere(pairs ...any) error {
	return t.await(patience, func() error {
		for _, m := range t.machines {
			_, err := m.server.pipeline(askMax, append(command{"CONFIG", "SET"}, pairs...), command{"CONFIG", "REWRITE"})
			if err != nil && m.server.Running() {
				return err
			}
		}
		return nil
	})
}

// draw returns a number below n that depends only on the seed, the crossing and the subject, so that a trial makes the
// same choices when it is repeated alone.
func (t *trial) draw(subject string, n int) int {
	stream := crc32.ChecksumIEEE([]byte(t.crossing.label() + subject))
	return rand.New(rand.NewPCG(t.seed, uint64(stream))).IntN(n)
}

// await polls until obstacle returns nil. It polls slowly, because each poll makes new connections.
func (t *trial) await(limit time.Duration, obstacle func() error) error {
	return testenv.PollEvery(t.ctx, limit, pollEvery, obstacle)
}

// pause waits unless the run ends first, which the caller's next step notices.
func pause(ctx context.Context, d time.Duration) { _ = testenv.Pause(ctx, d) }

func (t *trial) now() time.Duration { return time.Since(t.began) }

func (t *trial) say(format string, args ...any) {
	fmt.Fprintf(t.timeline, "%s %6.2f s  %s\n", time.Now().Format("15:04:05.000"), t.now().Seconds(),
		fmt.Sprintf(format, args...))
}
