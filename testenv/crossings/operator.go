package main

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"valkey/testenv/ha"
	"valkey/testenv/history"
)

const (
	// stepsMin and stepsMax bound the number of steps in an operator's sequence.
	stepsMin, stepsMax = 6, 10
	// adviceEvery is how long a repaired fleet may try to recover by itself before the operator intervenes again.
	adviceEvery = 15 * time.Second
	// wayBackMax limits the whole recovery, with all of the operator's interventions.
	wayBackMax = 2 * time.Minute
	// The data set is bulkKeys values of bulkBytes each, plus a little more.
	bulkKeys, bulkBytes = 32, 64 << 10
	// replacedFolder is where each restore saves the data that it replaces.
	replacedFolder = "replaced"
	// bannerKey is set to the text banner, which no check reads. It gives the operator's step "edit" something harmless to
	// change in the AOF.
	bannerKey, banner = tag + "banner", "welcome"
)

// operator simulates a person who takes a random sequence of steps on a strict fleet, or makes one [mistake] on any
// fleet, and then recovers the fleet by following the manual.
type operator struct {
	*trial
	random *rand.Rand
	// taken describes the steps so far.
	taken []string
	// stepNumber counts the steps of a random sequence.
	stepNumber int
	// broughtBack is nil unless an undo has succeeded. It then has the writes from before the accident.
	broughtBack []history.Write
	// serving says that clients could write after the last step.
	serving bool
	// voided says that a step has given up strict mode's promise that every acknowledged write is served.
	voided bool
	// dumps has the tracked writes of each dump that was read, by its checksum.
	dumps map[uint64][]int64
}

// installOperated gives the servers disks that can lose power. It also shortens repl-backlog-ttl from an hour, so that
// a backlog without replicas expires during the trial.
func installOperated(t *trial) (err error) {
	for _, m := range t.machines {
		err = errors.Join(err, m.server.configure("repl-backlog-ttl 3\nreplica-ignore-disk-write-errors yes\n"))
	}
	return errors.Join(err, giveDisks(t), os.Mkdir(filepath.Join(t.access.host.Dir, replacedFolder), 0o755))
}

// prepareOperated makes the data large compared with what the clients add, and takes a backup.
func prepareOperated(t *trial) error {
	var bulk []command
	for n := range bulkKeys {
		bulk = append(bulk, command{"SET", key("bulk", n), value(n, bulkBytes)})
	}
	return errors.Join(t.write(bulk...), t.task("backup", backupFile))
}

func newOperator(t *trial) *operator {
	return &operator{
		trial: t, serving: true, dumps: map[uint64][]int64{},
		random: rand.New(rand.NewPCG(t.seed, uint64(t.draw("steps", math.MaxInt32)))),
	}
}

// operate carries out the operator event: the steps, the recovery and the checks.
func operate(t *trial) error {
	o := newOperator(t)
	if err := o.takeSteps(); err != nil {
		return o.withSteps(err)
	}
	return o.judge(o.leadBack())
}

func (o *operator) chance(n int) bool { return o.random.IntN(n) == 0 }

// note logs a step, and adds it to the list of steps that the operator has taken.
func (o *operator) note(format string, args ...any) {
	o.taken = append(o.taken, fmt.Sprintf(format, args...))
	o.say("step: "+format, args...)
}

func (o *operator) withSteps(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w; after %s", err, strings.Join(o.taken, " > "))
}

// takeSteps takes a random sequence of steps. Each trial omits about a third of the kinds of step, which makes any
// given order of the others more likely. One step in five is followed by the next without a pause.
func (o *operator) takeSteps() error {
	kinds := slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return !s.always && o.chance(3) })
	for o.stepNumber = range stepsMin + o.random.IntN(stepsMax-stepsMin+1) {
		if o.serving {
			_ = o.setBanner() // If this fails, a later edit finds no banner and changes nothing.
		}
		if err := o.drawStep(kinds).take(o); err != nil {
			return err
		}
		if o.chance(5) {
			o.note("and at once")
			continue
		}
		if err := o.survey(); err != nil {
			return err
		}
		o.serving = o.await(holdTime, o.clients.tryService) == nil
		o.say("clients can write: %t", o.serving)
		pause(o.ctx, time.Duration(1+o.random.IntN(6))*loadTime)
	}
	return o.survey()
}

// drawStep chooses a step by its weight, which depends on whether the fleet serves.
func (o *operator) drawStep(kinds []step) step {
	var lots []step
	for _, s := range kinds {
		weight := s.inOutage
		if o.serving {
			weight = s.inService
		}
		lots = append(lots, slices.Repeat([]step{s}, weight)...)
	}
	return lots[o.random.IntN(len(lots))]
}

func (o *operator) setBanner() error {
	primary, err := o.topology.locate()
	if err == nil {
		_, err = primary.server.pipeline(locateMax, command{"SET", bannerKey, banner})
	}
	return err
}

// leadBack starts everything, and follows the manual until the fleet is healthy. It uses FORCE only if CKQUORUM advises
// it.
func (o *operator) leadBack() (err error) {
	o.note("repair")
	for _, m := range o.machines {
		err = errors.Join(err, m.disk.Free())
	}
	if err := errors.Join(err, startAll(o.processes())); err != nil {
		return err
	}
	okSince := o.now()
	for limit := o.now() + wayBackMax; o.ctx.Err() == nil; {
		err = o.await(adviceEvery, func() error {
			if _, ok := o.checkQuorum(); !ok || o.clients.tryService() == nil {
				okSince = o.now()
			}
			return errors.Join(o.revive(), o.whole(), o.allStrict())
		})
		advice, _ := o.checkQuorum()
		switch {
		case err == nil:
			return nil
		case o.now()-okSince > patience:
			return fmt.Errorf("nothing is served, and CKQUORUM says: %s", advice)
		case o.now() > limit:
			return fmt.Errorf("%w; CKQUORUM says: %s", err, advice)
		}
		o.say("%v; CKQUORUM says: %s", err, advice)
		if o.reattach() {
			continue
		}
		if o.allStrict() != nil {
			o.setMinSync(1, true)
		} else if strings.Contains(advice, "FORCE") {
			o.forceAsAdvised(advice)
		}
	}
	return o.ctx.Err()
}

// allStrict returns an error if some server has strict mode off.
func (o *operator) allStrict() error {
	for _, m := range o.machines {
		if info, err := m.server.info(); err == nil && info["min_sync_replicas"] == "" {
			return fmt.Errorf("%s is not in strict mode", m.Name)
		}
	}
	return nil
}

// reattach sends REPLICAOF to the servers that no sentinel knows, as happens after SENTINEL RESET, to point them at the
// primary. It reports whether it repointed any.
func (o *operator) reattach() (pointed bool) {
	primary, err := o.topology.locate()
	if err != nil {
		return false
	}
	var known strings.Builder
	for _, m := range o.machines {
		// A sentinel that does not answer counts as knowing no replicas.
		replicas, _ := m.sentinel.ask("SENTINEL", "REPLICAS", ha.Name)
		known.WriteString(replicas)
	}
	for _, m := range o.machines {
		info, err := m.server.info()
		if err != nil || m == primary || strings.Contains(known.String(), m.server.node.Addr) {
			continue
		}
		if info["master_host"] != primary.IP.String() {
			o.note("point %s at %s", m.Name, primary.Name)
			_, err := m.server.ask("REPLICAOF", primary.IP.String(), serverPort)
			pointed = pointed || err == nil
		}
	}
	return pointed
}

// judge audits the data. If the fleet has not recovered, what it would serve is unknown, so a write in any file counts
// as served.
func (o *operator) judge(unrecovered error) error {
	recovered, served := o.now(), map[int64]bool{}
	if unrecovered == nil {
		o.say("recovered")
		unrecovered = o.await(patience, func() error { return errors.Join(o.setBanner(), o.clients.tryService()) })
	}
	o.check(checkRecovery, o.withSteps(unrecovered))
	o.clients.stop()
	var final *contents
	if unrecovered == nil {
		for _, m := range o.copies { // The large replies to the audit would otherwise evict keys.
			_, err := m.server.ask("CONFIG", "SET", "maxmemory", 0)
			o.check(checkSetup, err)
		}
		final = o.readEqualCopies()
	}
	if final == nil {
		for _, m := range o.machines {
			found, err := o.onDisk(m)
			if err != nil {
				return err
			}
			maps.Copy(served, found)
		}
	} else {
		o.check(checkLoss, o.withSteps(o.auditServed(*final, recovered)))
		var err error
		if served, err = o.renewFiles(); err != nil {
			return o.withSteps(err)
		}
	}
	o.check(checkErasure, o.withSteps(o.auditDisks(served)))
	return nil
}

// auditServed checks strict mode's promise that no acknowledged write is lost. If a step has voided that promise, or
// appendfsync is not always, it checks only the writes since the recovery, and what an undo has brought back.
func (o *operator) auditServed(final contents, recovered time.Duration) error {
	if o.broughtBack != nil {
		lost := history.Journal{Writes: o.broughtBack}.Audit(final.journal).Lost
		if err := errors.Join(o.state.data.verify(final), describeLoss(lost)); err != nil {
			return fmt.Errorf("the second try has not brought the data back: %w", err)
		}
	}
	if o.voided || o.persistence != aofAlways {
		return auditJournal(o.clients.Writes(), final.journal, recovered)
	}
	return errors.Join(o.state.data.verify(final), auditJournal(o.clients.Writes(), final.journal, 0))
}
