package main

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	statusCheck = "status --check"
	// machineWarning begins the warning that writes would stop with a machine. The address of its server follows.
	machineWarning = "without the machine of "
)

// forecast is the answer of one check: a sentinel's CKQUORUM, or statusCheck.
type forecast struct {
	source, reply string
	// fails says that the check expects no writes after the death of the primary's process.
	fails bool
	// impaired says that the trial has broken this sentinel or cut it off. A sentinel answers for itself, so its check may
	// then fail although the others fail over.
	impaired bool
}

// askChecks asks every running sentinel, and then valkey-cli.
func (t *trial) askChecks() (forecasts []forecast, err error) {
	for _, m := range t.machines {
		if !m.sentinel.Running() {
			continue
		}
		f, err := foresee(m.sentinel)
		f.impaired = slices.Contains(t.impaired, m)
		if f.impaired && traffic.ErrorCode(err) == "ERR" { // The sentinel no longer monitors the name.
			continue
		} else if err != nil {
			return nil, err
		}
		t.say("%s: fails: %t: %s", f.source, f.fails, f.reply)
		forecasts = append(forecasts, f)
	}
	f, err := t.askStatus()
	return append(forecasts, f), err
}

// finalCode matches the code at the end of a warning.
var finalCode = regexp.MustCompile(`\[[a-z-]+\]$`)

// foresee asks CKQUORUM whether writes would resume without the primary. An OK with a warning counts as a no if
// `SENTINEL MASTER` shows that warning as failover-obstacle.
func foresee(sentinel *process) (f forecast, err error) {
	f.source = sentinel.node.Name
	f.reply, err = sentinel.ask("SENTINEL", "CKQUORUM", ha.Name)
	if traffic.ErrorCode(err) == "NOQUORUM" {
		f.reply, f.fails = errors.Unwrap(err).Error(), true
		return f, nil
	} else if err != nil {
		return f, err
	}
	record, err := sentinel.record("SENTINEL", "LOCAL", "MASTER", ha.Name) // An isolated sentinel answers only this.
	code := finalCode.FindString(record["failover-obstacle"])
	if !strings.Contains(f.reply, code) {
		return f, fmt.Errorf("CKQUORUM leaves the obstacle %s out: %s", code, f.reply)
	}
	f.fails = code != ""
	return f, err
}

func (t *trial) askStatus() (forecast, error) {
	_, err := t.runProgram(cliProgram, append(t.fleetArguments(), strings.Fields(statusCheck)...), nil)
	if exit, exited := errors.AsType[*exec.ExitError](err); exited && exit.ExitCode() == 1 {
		return forecast{source: statusCheck, reply: err.Error(), fails: true}, nil
	}
	return forecast{source: statusCheck, reply: "exit status 0"}, err
}

// compare returns an error unless the forecast has come true. addr is the address of the server that was lost, and
// outage is nil if writes have resumed.
func (f forecast) compare(l loss, addr string, outage error) error {
	switch {
	case outage != nil && !f.allowsOutage(l):
		return fmt.Errorf("writes have not resumed (%w) after %s: %s", outage, f.source, f.reply)
	case outage == nil && f.predictsOutage(l, addr):
		return fmt.Errorf("writes have resumed after %s: %s", f.source, f.reply)
	}
	return nil
}

// allowsOutage reports whether the check has said enough if writes stop. CKQUORUM names only the first machine that the
// fleet depends on, and the exit code of statusCheck says nothing about machines.
func (f forecast) allowsOutage(l loss) bool {
	return f.fails || l != primaryProcess && (f.source == statusCheck || strings.Contains(f.reply, machineWarning))
}

// predictsOutage reports whether the check has raised a false alarm if writes resume.
func (f forecast) predictsOutage(l loss, addr string) bool {
	if f.fails && f.impaired {
		return false
	}
	namesMachine := f.source != statusCheck && strings.Contains(f.reply, machineWarning+addr+",")
	return f.fails && l.takesPrimary() || namesMachine && l != primaryProcess
}
