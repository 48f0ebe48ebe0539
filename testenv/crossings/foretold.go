package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/testenv/ha"
)

// The event "breakage" breaks one thing, asks CKQUORUM whether writes would resume without the primary, kills the
// primary, and compares the outcome with the answer. A wrong yes fails the trial, and so does a wrong no.

const (
	// askAfter is the delay between breaking something and asking CKQUORUM. It is long enough for the sentinels to find a
	// stopped process down.
	askAfter = downAfter + 2*time.Second
	// steadyFor is how long a new primary must keep serving. That is long enough for the sentinels to find it down if they
	// cannot connect to it.
	steadyFor = 2 * downAfter
)

// canBeBroken reports whether the breakage event fits c. It excludes states that would add a second fault, and features
// that forbid changing one server alone.
func canBeBroken(c crossing) bool {
	plain := c.feature.name != "users" && !c.feature.evicts && c.feature.needs == ""
	return (c.mode == async || c.mode == strict) && c.state.name == healthy && plain
}

// planBreakages plans up to n trials of the breakage event, cycling through the table of breakages.
func planBreakages(candidates []crossing, n int, seed uint64) (planned []crossing) {
	random := rand.New(rand.NewPCG(seed, 0))
	for round := range n {
		b := breakages[round%len(breakages)]
		fitting := slices.DeleteFunc(slices.Clone(candidates), func(c crossing) bool {
			return c.event.harm != foretold || b.needsTLS && !c.feature.tls
		})
		if len(fitting) > 0 {
			c := fitting[random.IntN(len(fitting))]
			c.breakage, c.round = b, round+1
			planned = append(planned, c)
		}
	}
	return planned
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
	return err
}

// chooseBreakage returns the trial's breakage, and the machines to apply it to.
func (t *trial) chooseBreakage() (b *breakage, struck []*machine) {
	if b = t.breakage; b == nil {
		fitting := slices.DeleteFunc(slices.Clone(breakages), func(b *breakage) bool { return b.needsTLS && !t.feature.tls })
		b = fitting[t.draw("breakage", len(fitting))]
	}
	scopes := [][]*machine{t.copies[1:2], t.copies[2:], t.copies[1:], t.copies[1:], t.copies}
	if b.sparesPrimary {
		scopes = scopes[:len(scopes)-1]
	}
	return b, scopes[t.draw("scope", len(scopes))]
}

// breakAndCompare carries out the breakage event.
func breakAndCompare(t *trial) error {
	b, struck := t.chooseBreakage()
	primary := t.copies[0]
	running := func(m *machine) bool { return m.sentinel.running() }
	t.say("breakage: %s on %d machines, the first of which is %s", b.name, len(struck), struck[0].Name)
	if err := b.apply(t, struck); err != nil {
		return err
	}
	others := slices.Concat(t.copies[1+t.draw("asked", 2):], t.copies)
	asked := others[slices.IndexFunc(others, running)].sentinel
	if b.noticedWithin != 0 {
		_, _ = asked.ask("SENTINEL", "CKQUORUM", ha.Name) // Ask once early, as a periodic health check would have.
	}
	pause(t.ctx, max(askAfter, b.noticedWithin))
	foreseen, err := foresee(asked)
	if err != nil {
		return err
	}
	// A no from CKQUORUM is about losing only the primary. A yes also covers losing its whole machine, unless the reply
	// warns of [machine-risk].
	withMachine := foreseen.resumes && t.draw("machine", 3) == 0
	if withMachine && strings.Contains(foreseen.reply, "[machine-risk]") {
		foreseen.resumes = false
	}
	if !primary.isPrimary() {
		return errors.New("the primary has changed before the kill")
	}
	t.say("CKQUORUM: %s", foreseen.reply)
	t.say("killing the primary; its sentinel too: %t", withMachine)
	primary.server.stop(syscall.SIGKILL)
	if withMachine {
		primary.sentinel.stop(syscall.SIGKILL)
	}
	outage := t.awaitSteadyService()
	t.outcome = fmt.Sprintf("%s on %d: writes resume: %t", b.name, len(struck), outage == nil)
	t.check(checkForecast, foreseen.compare(outage))
	return nil
}

// forecast is a sentinel's reply to CKQUORUM, and whether it predicts that writes resume without the primary.
type forecast struct {
	reply   string
	resumes bool
}

// finalCode matches the code at the end of a warning.
var finalCode = regexp.MustCompile(`\[[a-z-]+\]$`)

// foresee asks CKQUORUM whether writes would resume without the primary. An OK with a warning counts as a no if
// `SENTINEL MASTER` shows that warning as failover-obstacle.
func foresee(sentinel *process) (f forecast, err error) {
	f.reply, err = sentinel.ask("SENTINEL", "CKQUORUM", ha.Name)
	if errorCode(err) == "NOQUORUM" {
		return forecast{reply: err.Error()}, nil
	} else if err != nil {
		return f, err
	}
	record, err := sentinel.record()
	code := finalCode.FindString(record["failover-obstacle"])
	if !strings.Contains(f.reply, code) {
		return f, fmt.Errorf("CKQUORUM leaves the obstacle %s out: %s", code, f.reply)
	}
	f.resumes = code == ""
	return f, err
}

// compare returns an error unless CKQUORUM's forecast has come true. outage is nil if writes have resumed.
func (f forecast) compare(outage error) error {
	switch {
	case f.resumes && outage != nil:
		return fmt.Errorf("writes have not resumed (%w) after: %s", outage, f.reply)
	case !f.resumes && outage == nil:
		return fmt.Errorf("writes have resumed after: %s", f.reply)
	}
	return nil
}

// record returns the fields of the sentinel's reply to `SENTINEL MASTER`.
func (p *process) record() (map[string]string, error) {
	replies, err := p.pipeline(askMax, command{"SENTINEL", "MASTER", ha.Name})
	if err != nil {
		return nil, err
	}
	words, fields := texts(replies), map[string]string{}
	for i := 0; i+1 < len(words); i += 2 {
		fields[words[i]] = words[i+1]
	}
	return fields, nil
}

// awaitSteadyService waits until clients have been able to write to a new primary for steadyFor without a break.
func (t *trial) awaitSteadyService() error {
	var since time.Duration
	return t.await(patience+steadyFor, func() error {
		if err := errors.Join(t.clients.tryService(), t.isRecommended()); err != nil {
			since = 0
			return err
		}
		if since == 0 {
			since = t.now()
		}
		if t.now() < since+steadyFor {
			return errors.New("the service has only just begun")
		}
		return nil
	})
}

// isRecommended returns an error unless some sentinel shows the primary as up, which client libraries require.
func (t *trial) isRecommended() error {
	for _, m := range t.machines {
		if record, err := m.sentinel.record(); err == nil && !strings.Contains(record["flags"], "_down") {
			return nil
		}
	}
	return errors.New("every sentinel shows the primary as down")
}
