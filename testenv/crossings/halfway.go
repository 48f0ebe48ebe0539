package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
)

// This file has the mistakes in which the operator stops half-way.

// announcedStep matches the line with which a task begins a step, and captures the number of its steps.
var announcedStep = regexp.MustCompile(`(?m)^\[\d+/(\d+)\] `)

// interruptTask starts a task, and ends it by a signal as it announces one of its steps.
func (o *operator) interruptTask() error {
	o.voided = true
	change := o.drawSwitching()
	words := choose(o, "task", [][]string{
		{"restore", backupFile, "--yes", "--save-to", savedFile},
		{"restore", backupFile, "--in-place", "--yes", "--save-to", savedFile},
		{"configure", change.directive, change.to, "--yes"},
	})
	signal := choose(o, "signal", []syscall.Signal{syscall.SIGINT, syscall.SIGKILL})
	ending := ""
	_, err := o.runProgram(cliProgram, o.taskArguments(words), func(output []byte, task *os.Process) {
		begun := announcedStep.FindAllSubmatch(output, -1)
		if ending != "" || len(begun) == 0 {
			return
		}
		total, _ := strconv.Atoi(string(begun[0][1])) // The pattern admits only digits.
		if len(begun) > o.draw(fmt.Sprint("last step", o.stepNumber), total) {
			ending = fmt.Sprintf("%v in step %d of %d", signal, len(begun), total)
			_ = task.Signal(signal) // The task may have ended by now.
		}
	})
	if ending == "" {
		if o.event.harm == mistaken && !o.state.fault {
			return errors.Join(errors.New("the task has ended before it could be interrupted"), err)
		}
		ending = "refused"
	}
	o.note("%v (%s)", words[:3], ending)
	return nil
}

func (o *operator) abandonTask() error {
	if err := o.interruptTask(); err != nil {
		return err
	}
	if choose(o, "restart", []bool{true, false}) {
		if err := o.restartCleanly(o.drawSwitching().together, nil); err != nil {
			return err
		}
	}
	return o.sufferSequel()
}

// abandonRunbook begins to restore a fleet by hand, as in docs/reference/persistence.md. It gives up before it reaches
// the last replica, and starts everything again.
func (o *operator) abandonRunbook() error {
	machines := o.replicasFirst()
	replica, primary := machines[0], machines[len(machines)-1]
	o.note("stop all")
	stopped := stopInOrder(machines)
	runbook := []func() error{
		func() error { return o.takeAway(primary, logFolder) },
		func() error { return o.installBackup(primary) },
		func() error { return o.setOn([]*machine{primary}, byEdit, "appendonly", "no") },
		func() error { return errors.Join(o.takeAway(replica, dumpFile), o.takeAway(replica, logFolder)) },
	}
	if err := o.survey(); err != nil {
		return err
	}
	for _, take := range runbook[:1+o.draw("last step", len(runbook))] {
		if err := take(); err != nil {
			return err
		}
	}
	o.note("give up, and start all")
	if err := startAll(stopped); err != nil {
		return err
	}
	return o.sufferSequel()
}

// takeAway removes a file or folder of a stopped server. Its disk then owes only what its other files hold.
func (o *operator) takeAway(m *machine, name string) error {
	o.note("take %s from %s", name, m.Name)
	if err := os.RemoveAll(filepath.Join(m.disk.Dir, name)); err != nil {
		return err
	}
	left, err := o.onDisk(m)
	maps.DeleteFunc(m.held, func(n int64, _ bool) bool { return !left[n] })
	return err
}

func (o *operator) installBackup(m *machine) error {
	dump, err := os.ReadFile(filepath.Join(o.access.host.Dir, backupFile))
	if err := errors.Join(err, o.takeAway(m, dumpFile)); err != nil {
		return err
	}
	o.note("put the backup there")
	return os.WriteFile(filepath.Join(m.disk.Dir, dumpFile), dump, 0o644)
}

// canRestoreByHand also requires room for the backup on the primary's disk.
func canRestoreByHand(c crossing) bool { return canRestoreFiles(c) && c.state.name != fullDisk }
