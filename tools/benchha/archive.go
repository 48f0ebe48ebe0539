package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"valkey/testenv"
	"valkey/testenv/fakes3"
	"valkey/testenv/ha"
)

// archivePeriod is how long the writes of one round last.
const archivePeriod = 10 * time.Second

// underWrites calls during while a steady writer runs, and returns that writer after its end.
func (a *archiveSite) underWrites(ctx context.Context, during func(context.Context) error) (*steadyWriter, error) {
	w, err := startSteadyWriter(a.options, a.primary)
	if err != nil {
		return nil, err
	}
	defer w.stop()
	if err := w.Await(ctx); err != nil {
		return nil, err
	}
	return w, during(ctx)
}

func lasting(d time.Duration) func(context.Context) error {
	return func(ctx context.Context) error { return testenv.Pause(ctx, d) }
}

// fillAndArchive has the first base taken under writes.
func (a *archiveSite) fillAndArchive(ctx context.Context) error {
	if err := a.records().fill(a.primary); err != nil {
		return err
	}
	_, err := a.underWrites(ctx, a.startArchivers)
	return err
}

// disasters measures what the loss of all machines costs.
func (a *archiveSite) disasters(ctx context.Context) error {
	for range a.rounds {
		if err := a.disaster(ctx); err != nil {
			return err
		}
		if err := errors.Join(a.replaceS3(), a.replaceFleet(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (a *archiveSite) disaster(ctx context.Context) error {
	if err := a.fillAndArchive(ctx); err != nil {
		return err
	}
	application := ha.Node{User: "application", Password: "secret"}
	_, err := ha.Ask(a.primary, testenv.Patience,
		"ACL", "SETUSER", application.User, "on", ">"+application.Password, "~*", "+@read", "+@write")
	if err != nil {
		return err
	}
	w, err := a.underWrites(ctx, func(ctx context.Context) error {
		return errors.Join(testenv.Pause(ctx, archivePeriod+rand.N(time.Second)), a.destroyFleet())
	})
	if err := cmp.Or(err, a.replaceFleet(ctx)); err != nil {
		return err
	}
	if err := a.restore(ctx); err != nil {
		return err
	}
	application.Addr = a.primary.Addr
	held, err := application.Get(w.Key)
	if err != nil {
		return fmt.Errorf("the application's user: %w", err)
	}
	a.add("lost writes, ms", w.lostSpan(held).Seconds()*1000)
	a.add("writes, MB/s", w.rate())
	return nil
}

// outageOfS3 compares a period without S3, which first refuses and then hangs, with the period before.
func (a *archiveSite) outageOfS3(ctx context.Context) error {
	if err := a.fillAndArchive(ctx); err != nil {
		return err
	}
	up, err := a.underWrites(ctx, lasting(a.outage))
	if err != nil {
		return err
	}
	down, err := a.underWrites(ctx, a.interruptS3)
	if err != nil {
		return err
	}
	for name, w := range map[string]*steadyWriter{"S3 up": up, "S3 down": down} {
		a.add(name+": errors", float64(w.Failures))
		a.add(name+": longest wait, ms", w.Gap(time.Time{}).Seconds()*1000)
		a.add(name+": writes, MB/s", w.rate())
	}
	if err := errors.Join(a.addPeakMemory(), a.destroyFleet()); err != nil {
		return err
	}
	return a.checkSecond(ctx, down, down.Acked()[0].At.Add(a.outage).Unix()-1)
}

func (a *archiveSite) interruptS3(ctx context.Context) error {
	for _, outage := range []fakes3.Outage{fakes3.Refusing, fakes3.Hanging} {
		a.s3.SetOutage(outage)
		if err := testenv.Pause(ctx, a.outage/2); err != nil {
			return err
		}
	}
	a.s3.SetOutage(fakes3.None)
	began := time.Now()
	err := a.awaitArchived(ctx)
	a.add("upload of the backlog, s", time.Since(began).Seconds())
	return err
}

// checkSecond fails unless the archive's only base leads to a state with all that w had written by the end of a second.
func (a *archiveSite) checkSecond(ctx context.Context, w *steadyWriter, second int64) error {
	if _, _, err := a.onlyChain(ctx); err != nil {
		return err
	}
	_, err := a.archive(ctx, "dump", "--from", bucket, "--at", fmt.Sprint("@", second), filepath.Join(a.dir, "dump.rdb"))
	if err != nil {
		return err
	}
	server, err := a.loadServer(ctx)
	if err != nil {
		return err
	}
	defer kill(server)
	held, err := server.Get(w.Key)
	if lostAt := w.Last().At.Add(-w.lostSpan(held)); err == nil && lostAt.Unix() <= second {
		return fmt.Errorf("%s: the archive lacks a write of %v", testenv.LostData, lostAt)
	}
	return err
}

func (a *archiveSite) addPeakMemory() error {
	most := 0
	for _, p := range a.archivers {
		peak, err := testenv.PeakResidentBytes(p.PID)
		if err != nil {
			return err
		}
		most = max(most, peak)
	}
	a.add("an archiver's peak resident, MB", float64(most)/1e6)
	return nil
}

// memory measures the archivers through a base, and the writes after it.
func (a *archiveSite) memory(ctx context.Context) error {
	if err := a.fillAndArchive(ctx); err != nil {
		return err
	}
	_, err := a.underWrites(ctx, lasting(archivePeriod))
	return cmp.Or(err, a.addPeakMemory())
}

// cost measures the primary's CPU time with archivers and without, by turns.
func (a *archiveSite) cost(ctx context.Context) error {
	if err := a.records().fill(a.primary); err != nil {
		return err
	}
	for range a.rounds {
		without, err := a.primaryCPU(ctx, "without")
		if err != nil {
			return err
		}
		if _, err := a.underWrites(ctx, a.startArchivers); err != nil {
			return err
		}
		with, err := a.primaryCPU(ctx, "with")
		if err != nil {
			return err
		}
		a.add("the primary's added CPU, %", 100*(with/without-1))
		kill(a.archivers...)
		// Until it forgets the archive, the primary stamps its stream and retains it.
		if _, err := a.archive(ctx, "forget", "--sentinel", a.sentinels()); err != nil {
			return err
		}
	}
	return nil
}

// primaryCPU returns the milliseconds for each MB of one period.
func (a *archiveSite) primaryCPU(ctx context.Context, name string) (float64, error) {
	before, err1 := testenv.CPUTime(a.primary.PID)
	w, err2 := a.underWrites(ctx, lasting(archivePeriod))
	after, err3 := testenv.CPUTime(a.primary.PID)
	if err := errors.Join(err1, err2, err3); err != nil {
		return 0, err
	}
	used := (after - before).Seconds() * 1000 / w.megabytes()
	a.add(name+": the primary's CPU, ms/MB", used)
	a.add(name+": writes, MB/s", w.rate())
	return used, nil
}
