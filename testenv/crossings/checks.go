package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/testenv/history"
)

// check names a kind of failure. README.md says what each means.
type check string

const (
	checkLoss     check = "loss"
	checkErasure  check = "erasure"
	checkDiscard  check = "discard"
	checkEquality check = "equality"
	checkPanic    check = "panic"
	checkDeath    check = "death"
	checkDoubling check = "doubling"
	checkTrespass check = "trespass"
	checkSync     check = "sync"
	checkEdit     check = "edit"
	checkRefusal  check = "refusal"
	checkTask     check = "task"
	checkService  check = "service"
	checkSession  check = "session"
	checkRecovery check = "recovery"
	checkForecast check = "forecast"
	checkWorse    check = "worse"
	checkSetup    check = "setup"
)

// grave lists the checks whose failure a busy machine cannot explain. A trial that fails one is never retried.
var grave = []check{checkLoss, checkDoubling, checkErasure, checkDiscard, checkEquality, checkTrespass, checkPanic}

type failure struct {
	check check
	err   error
}

func (f failure) String() string {
	return fmt.Sprintf("%s: %s", f.check, strings.ReplaceAll(f.err.Error(), "\n", "; "))
}

// check records a failure, unless err is nil or the run has been canceled.
func (t *trial) check(kind check, err error) {
	if err != nil && t.ctx.Err() == nil {
		t.say("FAILED %s: %v", kind, err)
		t.failures = append(t.failures, failure{kind, err})
	}
}

// observeService gives the fleet up to holdTime to serve clients. If service is promised, it then keeps waiting and
// records a failure on timeout. A comparison keeps waiting in any case, to learn whose service returns.
func (t *trial) observeService(when string, promised bool) {
	if t.await(holdTime, t.clients.tryService) == nil || !promised && !t.compare {
		return
	}
	err := t.await(patience, func() error {
		if t.state.mayStop != nil && t.state.mayStop(t) {
			return nil
		}
		return t.clients.tryService()
	})
	if err != nil && promised {
		t.check(checkService, fmt.Errorf("%s: %w", when, err))
	}
}

// copiesKept returns an error if a server that has never restarted lacks preloaded keys; a later sync would hide that
// loss. Such a server may refuse reads, so the key count comes from INFO.
func (t *trial) copiesKept() error {
	if f, isSharded := t.topology.(*shardedFleet); isSharded {
		return f.copiesKept()
	}
	return keptOn(t.copies, keysInDatabase)
}

func keysInDatabase(server *process) (keys int, err error) {
	info, err := server.info()
	_, _ = fmt.Sscanf(info["db0"], "keys=%d", &keys) // An empty database has no line.
	return keys, err
}

func keptOn(copies []*machine, count func(server *process) (int, error)) error {
	for _, m := range copies {
		if m.server.Starts > 1 || !m.server.Running() {
			continue
		}
		keys, err := count(m.server)
		if err != nil {
			return err
		}
		if keys <= oldKeys {
			return fmt.Errorf("%s had over %d keys, and now has %d", m.Name, oldKeys, keys)
		}
	}
	return nil
}

// readCopies returns the primary's contents if it can read them, and an error unless all replicas have the same.
func (t *trial) readCopies() (*contents, error) {
	probe := t.feature.probe
	if !t.keepsOldData() {
		probe = nil // The data that the feature has set up may be gone too.
	}
	primary, err := readContents(t.copies[0].server, probe)
	if err != nil {
		return nil, err
	}
	for _, m := range t.copies[1:] {
		replica, err := readContents(m.server, probe)
		if err == nil {
			err = replica.compare(primary)
		}
		if err != nil {
			return &primary, fmt.Errorf("%s against the primary %s: %w", m.Name, t.copies[0].Name, err)
		}
	}
	return &primary, nil
}

// readEqualCopies returns the primary's contents once the clients have stopped, or nil if it cannot read them.
func (t *trial) readEqualCopies() (final *contents) {
	t.check(checkEquality, t.await(patience, func() (err error) {
		if final, err = t.readCopies(); err != nil {
			_ = t.whole()             // Refresh t.copies, since roles or slots may have moved.
			pause(t.ctx, time.Second) // Reading everything is too costly to poll quickly.
		}
		return err
	}))
	return final
}

// audit checks the final data. All copies must be equal, and must hold the preloaded keys and the acknowledged writes,
// as far as the trial promises to keep those. Writes that began after the fleet had recovered (at recovered) must
// always survive.
func (t *trial) audit(recovered time.Duration) {
	final := t.readEqualCopies()
	if final == nil {
		return
	}
	if t.keepsOldData() {
		t.check(checkLoss, t.state.data.verify(*final))
	}
	promisedFrom := recovered
	if t.keepsWrites() {
		promisedFrom = 0
	}
	t.check(checkLoss, auditJournal(t.clients.Writes(), slices.Concat(final.journal, t.replaced), promisedFrom))
	if t.dropsAbandoned() {
		t.check(checkDoubling, auditHeld(executed(t.clients.repeater.attempts, final.journal), t.held))
	}
	if t.compare {
		t.check(checkSetup, t.await(patience, func() error { return t.countCosts(*final) }))
	}
}

// auditPrimary checks the promised writes of a strict fleet that is not whole, provided that a primary serves.
func (t *trial) auditPrimary() {
	if !t.mode.isStrict() || !t.keepsCounters() {
		return
	}
	due := history.Journal{Writes: t.clients.Writes()}
	served, err := t.clients.readJournal()
	if err != nil {
		t.say("no primary serves the writes: %v", err)
		return
	}
	t.check(checkLoss, describeLoss(due.Audit(served).Lost))
}

// auditJournal checks that final has every acknowledged write that began at promisedFrom or later, and no refused
// write.
func auditJournal(writes []history.Write, final []int64, promisedFrom time.Duration) error {
	found := history.Journal{Writes: writes}.Audit(final)
	err := describeLoss(slices.DeleteFunc(found.Lost, func(w history.Write) bool { return w.Call < promisedFrom }))
	if len(found.Phantoms) > 0 {
		err = errors.Join(err, fmt.Errorf("%d refused writes have taken effect", len(found.Phantoms)))
	}
	return err
}

func describeLoss(lost []history.Write) error {
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("%d writes are missing, which were acknowledged from %.2f s to %.2f s", len(lost),
		lost[0].Return.Seconds(), lost[len(lost)-1].Return.Seconds())
}
