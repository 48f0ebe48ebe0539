package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"valkey/testenv/history"
)

// This file has the mistakes in which the operator restores the wrong data, and then tries again.

// savedFile is the --save-to of every try, as if the operator recalled the command from the shell's history.
const savedFile = replacedFolder + "/data.rdb"

// source makes or finds a dump on the clients' host, and returns its name.
type source func() (string, error)

func canRestoreFiles(c crossing) bool { return hasSentinels(c) && c.persistence != noFiles }

func canGoBack(c crossing) bool { return hasSentinels(c) && c.persistence.hasLog() }

// canGoBackInTime also requires the servers' clocks to agree with the operator's.
func canGoBackInTime(c crossing) bool { return canGoBack(c) && c.state.needs != needsClocks }

// restoreTwice restores the wrong dump, and after a sequel the right one. The fleet must then serve the old keys, and
// the acknowledged writes among due.
func (o *operator) restoreTwice(wrong, right source, due []history.Write) error {
	o.letClientsWrite()
	if err := o.survey(); err != nil {
		return err
	}
	refusal := o.restoreFrom(wrong)
	if refusal != nil && !o.mustSucceed() {
		o.note("refused")
		if err := o.mend(); err != nil {
			return err
		}
		refusal = o.restoreFrom(wrong)
	}
	o.check(checkTask, o.withSteps(refusal))
	if err := o.sufferSequel(); err != nil {
		return err
	}
	if err := o.mend(); err != nil {
		return err
	}
	if refusal := o.restoreFrom(right); refusal != nil {
		o.check(checkTask, o.withSteps(fmt.Errorf("the second try: %w", refusal)))
		return nil
	}
	o.broughtBack = due
	return nil
}

func (o *operator) restoreFrom(dump source) error {
	name, err := dump()
	if err != nil {
		return err
	}
	o.note("restore %s", name)
	return o.task("restore", name, "--yes", "--save-to", savedFile)
}

// restoreWrongFile restores an outdated backup, and then the data that this has replaced.
func (o *operator) restoreWrongFile() error {
	file := func(name string) source { return func() (string, error) { return name, nil } }
	return o.restoreTwice(file(backupFile), file(savedFile), o.clients.Writes())
}

// point returns the options of valkey-check-aof that select an earlier state of the AOF in a folder.
type point func(folder string) ([]string, error)

func fixedPoint(options ...string) point {
	return func(string) ([]string, error) { return options, nil }
}

// fromLog returns a source that dumps the first AOF that reaches a point. It begins with the present primary's, which
// has every write so far.
func (o *operator) fromLog(name string, find point) source {
	machines := o.replicasFirst()
	return func() (_ string, refusals error) {
		for _, m := range slices.Backward(machines) {
			folder := filepath.Join(m.disk.Dir, logFolder)
			options, err := find(folder)
			if err == nil {
				_, err = o.runProgram(checkLogProgram, append(options, "--dump", name, folder), nil)
			}
			if err == nil {
				return name, nil
			}
			refusals = errors.Join(refusals, fmt.Errorf("%s: %w", m.Name, err))
		}
		return "", refusals
	}
}

// awaitWritable ends the state if it keeps clients from writing, since an accident is a write too.
func (o *operator) awaitWritable() error {
	if o.state.mayStop != nil && o.state.mayStop(o.trial) {
		return o.mend()
	}
	return nil
}

var listedFlush = regexp.MustCompile(`flush (\d+): FLUSHALL`)

// undoWrongFlush follows a FLUSHALL with the routine flush of a cache, so that the last flush is the wrong one to undo.
func (o *operator) undoWrongFlush() error {
	if err := o.awaitWritable(); err != nil {
		return err
	}
	due := o.clients.Writes()
	o.note("FLUSHALL, and FLUSHDB of a cache")
	_, err := o.primary().server.pipeline(patience,
		command{"FLUSHALL"}, command{"SELECT", 1}, command{"SET", tag + "page", 1}, command{"FLUSHDB"})
	if err != nil {
		return err
	}
	byNumber := func(folder string) ([]string, error) {
		list, err := o.runProgram(checkLogProgram, []string{"--list", folder}, nil)
		found := listedFlush.FindStringSubmatch(list)
		if found == nil {
			return nil, errors.Join(err, errors.New("--list shows no FLUSHALL"))
		}
		return []string{"--before-flush", found[1]}, err
	}
	return o.restoreTwice(o.fromLog("last-flush.rdb", fixedPoint("--before-flush", "last")),
		o.fromLog("first-flush.rdb", byNumber), due)
}

// undoToWrongTime lets a bad deployment spoil the data, and first goes back too far or not far enough.
func (o *operator) undoToWrongTime() error {
	if err := o.awaitWritable(); err != nil {
		return err
	}
	early := o.finishSecond()
	o.letClientsWrite()
	due := o.clients.Writes()
	right := o.finishSecond()
	o.note("a bad deployment")
	removal := command{"SREM", journalKey}
	for _, w := range due {
		if w.Outcome == history.Acknowledged {
			removal = append(removal, w.Number)
		}
	}
	if _, err := o.primary().server.pipeline(patience, removal, command{"SET", oldKey(0), "spoiled"}); err != nil {
		return err
	}
	late := o.finishSecond()
	wrong := choose(o, "time", []source{o.fromLog("too-early.rdb", early), o.fromLog("too-late.rdb", late)})
	return o.restoreTwice(wrong, o.fromLog("right-time.rdb", right), due)
}

// finishSecond returns a point that lies after all writes that have been acknowledged, and before any that follows the
// call. The margins allow for a server that reads its clock once for many commands.
func (o *operator) finishSecond() point {
	second := time.Now().Add(pollEvery).Unix()
	pause(o.ctx, time.Until(time.Unix(second+1, 0))+loadTime)
	return fixedPoint("--at", fmt.Sprint(second))
}
