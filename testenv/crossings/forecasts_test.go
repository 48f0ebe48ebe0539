package main

import (
	"errors"
	"testing"
)

func TestForecastsAreHeldToTheOutcome(t *testing.T) {
	const addr = "10.0.0.1:6379"
	warning := func(text string) forecast { return forecast{reply: "OK. Warning: " + text} }
	thisMachine := warning("without the machine of 10.0.0.1:6379, too few are left [machine-risk]")
	otherMachine := warning("without the machine of 10.0.0.2:6379, too few are left [machine-risk]")
	for _, c := range []struct {
		forecast           forecast
		loss               loss
		mayResume, mayStop bool
	}{
		{forecast{}, primaryProcess, true, false},
		{forecast{}, "machine-2", true, false},
		{forecast{impaired: true}, primaryProcess, true, false},
		{forecast{fails: true}, primaryProcess, false, true},
		{forecast{fails: true}, primaryMachine, false, true},
		{forecast{fails: true}, "machine-2", true, true},
		{forecast{fails: true, impaired: true}, primaryProcess, true, true},
		{warning("the disk is slow [disk-slow]"), primaryMachine, true, false},
		{thisMachine, primaryProcess, true, false},
		{thisMachine, primaryMachine, false, true},
		{otherMachine, primaryMachine, true, true},
		{forecast{source: statusCheck}, primaryProcess, true, false},
		{forecast{source: statusCheck}, primaryMachine, true, true},
		{forecast{source: statusCheck, fails: true}, primaryMachine, false, true},
	} {
		mayResume := c.forecast.compare(c.loss, addr, nil) == nil
		mayStop := c.forecast.compare(c.loss, addr, errors.New("no primary")) == nil
		if mayResume != c.mayResume || mayStop != c.mayStop {
			t.Errorf("%+v: writes may resume: %t, and may stop: %t", c, mayResume, mayStop)
		}
	}
}
