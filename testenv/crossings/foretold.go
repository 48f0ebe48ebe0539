package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/testenv/ha"
)

// The event "breakage" breaks the fleet as its [scenario] says, asks the checks whether writes would resume, kills the
// primary or a machine, and compares the outcome with the answers. A wrong yes fails the trial, and so does a wrong no.

const (
	// askAfter is the delay between breaking something and asking CKQUORUM. It is long enough for the sentinels to find a
	// stopped process down.
	askAfter = downAfter + 2*time.Second
	// steadyFor is how long a new primary must keep serving. That is long enough for the sentinels to find it down if they
	// cannot connect to it.
	steadyFor = 2 * downAfter
	// recurEvery is the time between two applications of a breakage that recurs. It is well below the 30 s of Valkey's
	// TILT, and leaves time for a failover.
	recurEvery = 3 * downAfter
)

// canBeBroken reports whether the breakage event fits c. It excludes states that would add a second fault, and features
// that forbid changing one server alone.
func canBeBroken(c crossing) bool {
	plain := c.feature.name != "users" && !c.feature.evicts && c.feature.needs == ""
	return (c.mode == async || c.mode == strict) && c.state.name == healthy && plain
}

// installBreakable gives replicas and sentinels separate ACL users. Three in four asynchronous fleets also get the
// recommended min-replicas-to-write 1.
func installBreakable(t *trial) (err error) {
	servers := fmt.Sprintf("user %[1]s on >%[1]s +psync +replconf +ping\nprimaryuser %[1]s\nprimaryauth %[1]s\n"+
		"user %[2]s on >%[2]s &* +@all\n", replicaUser, sentinelUser)
	if t.mode == async && t.draw("minimum", 4) > 0 {
		servers += "min-replicas-to-write 1\nmin-replicas-max-lag 3\n"
		t.say("the servers have min-replicas-to-write 1")
	}
	sentinels := fmt.Sprintf("sentinel auth-user %[1]s %[2]s\nsentinel auth-pass %[1]s %[2]s\n", ha.Name, sentinelUser)
	for _, m := range t.machines {
		err = errors.Join(err, m.server.configure(servers), m.sentinel.configure(sentinels))
	}
	if t.feature.tls {
		err = errors.Join(err, t.makeOtherAuthority())
	}
	for _, f := range t.scenarioOf(t.crossing).faults {
		if f.install != nil {
			err = errors.Join(err, f.install(t, t.machinesIn(f.scope)))
		}
	}
	return err
}

// breakAndCompare carries out the breakage event.
func breakAndCompare(t *trial) error {
	s := t.scenarioOf(t.crossing)
	t.outcome = s.String()
	if err := t.applyFaults(s.faults); err != nil {
		return err
	}
	t.awaitNotice(s)
	forecasts, err := t.askChecks()
	if err != nil {
		return err
	}
	if !t.first.isPrimary() {
		return errors.New("the primary has changed before the kill")
	}
	// A failing check speaks of the primary's process, so that is what tests it. The loss of the machine can be milder:
	// it may take away a sentinel that would find the successor down.
	if s.loss == primaryMachine && !slices.ContainsFunc(forecasts, func(f forecast) bool { return !f.fails }) {
		s.loss = primaryProcess
		t.outcome = s.String()
	}
	lost, err := t.lose(s.loss)
	if err != nil {
		return err
	}
	outage := t.awaitSteadyService(s)
	t.outcome += fmt.Sprintf(": writes resume: %t", outage == nil)
	t.say("%s (%v)", t.outcome, outage)
	for _, f := range forecasts {
		t.check(checkForecast, f.compare(s.loss, lost.server.node.Addr, outage))
	}
	t.auditPrimary()
	return nil
}

func (t *trial) applyFaults(faults []fault) error {
	for _, f := range faults {
		t.say("breakage: %s@%s", f.name, f.scope)
		if err := f.apply(t, t.machinesIn(f.scope)); err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return nil
}

// awaitNotice gives the sentinels the time that they may take to notice the scenario's faults.
func (t *trial) awaitNotice(s scenario) {
	pause(t.ctx, askAfter)
	var longest time.Duration
	for _, f := range s.faults {
		longest = max(longest, f.noticedWithin)
	}
	if longest == 0 {
		return
	}
	for _, m := range t.machines {
		_, _ = m.sentinel.ask("SENTINEL", "CKQUORUM", ha.Name) // Ask once early, as a periodic health check would have.
	}
	pause(t.ctx, longest)
}

// lose kills what l names, and returns its machine.
func (t *trial) lose(l loss) (*machine, error) {
	t.say("losing: %s", l)
	if l == primaryProcess {
		t.first.server.Kill()
		return t.first, nil
	}
	lost := t.machines[slices.IndexFunc(t.machines, func(m *machine) bool { return m.Name == string(l) })]
	err := t.isolate(lost) // A dead machine neither closes nor refuses connections.
	lost.stop(syscall.SIGKILL)
	pause(t.ctx, downAfter) // A primary that survives takes writes until it notices the loss.
	return lost, err
}

// record returns the fields of the sentinel's reply to a form of `SENTINEL MASTER`.
func (p *process) record(question ...any) (map[string]string, error) {
	replies, err := p.pipeline(askMax, question)
	if err != nil {
		return nil, err
	}
	return ha.Record(replies[0]), nil
}

// awaitSteadyService waits until clients have been able to write for steadyFor without a break.
func (t *trial) awaitSteadyService(s scenario) error {
	recurring := slices.DeleteFunc(slices.Clone(s.faults), func(f fault) bool { return !f.recurs })
	var recurAt time.Duration
	return t.await(patience, func() error {
		if t.now() >= recurAt {
			t.check(checkSetup, t.applyFaults(recurring))
			recurAt = t.now() + recurEvery
		}
		return t.trySteadyService()
	})
}

// trySteadyService writes for steadyFor, or until the first error.
func (t *trial) trySteadyService() error {
	try := func() error { return errors.Join(t.clients.tryService(), t.isRecommended()) }
	err := try()
	for end := t.now() + steadyFor; err == nil && t.now() < end; err = try() {
		pause(t.ctx, pollEvery)
	}
	return err
}

// isRecommended returns an error unless some sentinel shows the primary as up, which client libraries require.
func (t *trial) isRecommended() error {
	for _, m := range t.machines {
		record, err := m.sentinel.record("SENTINEL", "MASTER", ha.Name)
		if err == nil && !strings.Contains(record["flags"], "_down") {
			return nil
		}
	}
	return errors.New("every sentinel shows the primary as down")
}
