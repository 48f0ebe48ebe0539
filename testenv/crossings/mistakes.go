package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// This file has what the events share in which the operator makes a mistake. The mistakes themselves are in undo.go,
// switches.go and halfway.go.

const (
	wrongFlush       = "wrong-flush"
	wrongTime        = "wrong-time"
	wrongFile        = "wrong-file"
	liveSwitch       = "live-switch"
	editedSwitch     = "edited-switch"
	abandonedTask    = "abandoned-task"
	abandonedRunbook = "abandoned-runbook"
)

// errUnrecovered ends a mistake early. The disks are checked all the same.
var errUnrecovered = errors.New("the fleet has not recovered")

// mistake returns an event in which the operator calls commit, repairs the fleet, and has the disks checked.
func mistake(name string, fits func(crossing) bool, commit func(*operator) error) *event {
	return &event{
		name: name, harm: mistaken, worksWithoutMachine: true,
		fits:    func(c crossing) bool { return c.allowsMistakes() && (fits == nil || fits(c)) },
		install: installMistaken, prepare: takeOldBackup,
		happen: func(t *trial) error { return newOperator(t).blunder(commit) },
	}
}

// allowsMistakes reports whether every server can keep all files that a mistake puts at risk, and whether the data is
// small enough for the trial to read those files again and again.
func (c crossing) allowsMistakes() bool {
	excluded := []string{tightDisk, smallContainer, otherSettings, "last-release"}
	return c.mode != strictCluster && !c.feature.evicts && !slices.Contains(excluded, c.state.name)
}

func installMistaken(t *trial) (err error) {
	// An automatic rewrite between an accident and its undo may end the chance of that undo.
	config := "auto-aof-rewrite-percentage 0\n"
	if t.persistence.hasLog() {
		config += "save " + rareSaves + "\n"
	}
	if t.mode.isStrict() {
		// An asynchronous server needs the packages' settings to keep its files. A strict one must do so with the defaults.
		config += "set-aside auto\naof-keep-replaced-seconds 0\n"
		if t.event.name != wrongTime {
			config += "aof-timestamp-enabled no\n"
		}
	}
	for _, m := range t.machines {
		err = errors.Join(err, m.server.configure(config))
	}
	return errors.Join(err, os.Mkdir(filepath.Join(t.access.host.Dir, replacedFolder), 0o755))
}

// takeOldBackup leaves a backup that has none of the clients' writes.
func takeOldBackup(t *trial) error {
	if !hasSentinels(t.crossing) {
		return nil
	}
	return t.task("backup", backupFile)
}

func (o *operator) blunder(commit func(*operator) error) error {
	o.voided = true
	if o.state.name == fullDisk {
		o.victim.server.allowGivingUp() // A start fails if it cannot write a new AOF, or set a file aside.
	}
	if o.persistence == snapshots {
		for _, m := range o.copies {
			_, _ = m.server.ask("SAVE") // The state may keep one server from saving. The others then owe the writes.
		}
	}
	if err := o.survey(); err != nil {
		return err
	}
	owes := func(m *machine) bool { return len(m.held) > 0 }
	if o.persistence != noFiles && !o.state.fault && !slices.ContainsFunc(o.machines, owes) {
		return errors.New("no disk holds a write that a mistake could erase")
	}
	err := commit(o)
	if err == nil {
		err = o.mend()
	}
	if err != nil && !errors.Is(err, errUnrecovered) {
		return o.withSteps(err)
	}
	o.outcome = strings.Join(o.taken, " > ")
	return o.judge(err)
}

// mend notes what the disks hold, ends the state and all faults, and waits until the fleet is whole.
func (o *operator) mend() error {
	if err := o.survey(); err != nil {
		return err
	}
	var err error
	if o.mode == strict { // Only a strict fleet may wait for an operator's decision.
		err = errors.Join(o.endFaults(), o.leadBack())
	} else {
		o.note("repair")
		err = o.repair()
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errUnrecovered, err)
	}
	return nil
}

// sequel is what happens after a mistake, before the operator notices it.
type sequel struct {
	name   string
	happen func(*trial) error
}

var sequels = []sequel{
	{"nothing", nil},
	{crash, killPrimary},
	{"quick-restart", restartPrimary},
	{"partition", isolatePrimary},
	{"restart-all", restartAll},
	{"failover", func(t *trial) error {
		t.say("the answer: %v", t.topology.requestFailover()) // The mistake may justify a refusal.
		return nil
	}},
	{"rewrite", func(t *trial) error {
		for _, m := range t.copies {
			t.say("%s: %v", m.Name, t.saveAndRewrite(m.server, holdTime)) // The state may prevent it.
		}
		return nil
	}},
}

// sufferSequel lets a sequel strike whichever server is the primary now.
func (o *operator) sufferSequel() error {
	o.letClientsWrite()
	s := choose(o, "sequel", sequels)
	if s.happen == nil {
		return nil
	}
	o.first = o.primary()
	o.note("%s", s.name)
	if err := errors.Join(o.survey(), s.happen(o.trial)); err != nil {
		return err
	}
	o.letClientsWrite()
	return nil
}

// choose returns an option that depends on the subject and the operator's step, but not on the timing of earlier steps.
func choose[T any](o *operator, subject string, options []T) T {
	return options[o.draw(fmt.Sprint(subject, o.stepNumber), len(options))]
}

// letClientsWrite gives the clients time for some writes, which a fleet need not take after a mistake.
func (o *operator) letClientsWrite() {
	o.say("clients can write: %t", o.await(holdTime, o.clients.tryService) == nil)
	pause(o.ctx, loadTime)
}

// primary returns the present primary, or the last known one during an outage.
func (o *operator) primary() *machine {
	if m, err := o.topology.locate(); err == nil {
		return m
	}
	return o.copies[0]
}

// replicasFirst returns the machines that hold the data, with the primary last.
func (o *operator) replicasFirst() []*machine {
	primary := o.primary()
	return append(slices.DeleteFunc(slices.Clone(o.copies), func(m *machine) bool { return m == primary }), primary)
}

// stopInOrder stops the machines' sentinels and then their servers in good order, and returns those that ran.
func stopInOrder(machines []*machine) (stopped []*process) {
	for _, m := range machines {
		if m.sentinel != nil && sentinelRuns(m) {
			stopped = append(stopped, m.sentinel)
		}
	}
	for _, m := range machines {
		if serverRuns(m) {
			stopped = append(stopped, m.server)
		}
	}
	for _, p := range stopped {
		p.End(syscall.SIGTERM)
	}
	slices.Reverse(stopped) // They start in the opposite order.
	return stopped
}
