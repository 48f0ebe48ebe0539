package main

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"time"

	"valkey/testenv/ha"
)

// crashAfterRounds limits the rounds for our sentinels. The others get one round, which takes all of down-after.
const crashAfterRounds = 8

const crashAfterLine = "sentinel crash-after-milliseconds " + ha.Name + " 200\n"

// crashAfter measures failovers after a crash with the default down-after, where our sentinels also have
// crash-after-milliseconds 200. Its figures include the detection time.
func crashAfter(ctx context.Context, o options) error {
	const downAfter = 30 * time.Second
	measure := func(name, bin, lines string, rounds int) (*side, error) {
		dir, err := os.MkdirTemp("", "valkey-ha-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays does no harm
		s := &side{name: name, figures: map[string][]float64{}}
		s.fleet, err = ha.Create(dir, ha.Options{Servers: bin, Sentinels: bin, DownAfter: downAfter, SentinelLines: lines})
		if err != nil {
			return nil, err
		}
		defer s.fleet.Kill(syscall.SIGKILL, s.fleet.All()...) //nolint:errcheck // they may have ended
		err = s.fleet.Start(s.fleet.All()...)
		for n := 0; n < rounds && err == nil; n++ {
			err = s.round(ctx, options{}, "crash", n)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w\n%s", name, err, logs(s.fleet))
		}
		return s, nil
	}
	ours, err := measure("ours", o.ours, crashAfterLine, min(o.rounds, crashAfterRounds))
	if err != nil {
		return err
	}
	sides := []*side{ours}
	if o.theirs != "" {
		theirs, err := measure("theirs", o.theirs, "", 1)
		if err != nil {
			return err
		}
		sides = append(sides, theirs)
	}
	report("crash-after", sides)
	return nil
}
