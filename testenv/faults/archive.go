package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"valkey/testenv"
	"valkey/testenv/fakes3"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	s3Port = 9000
	bucket = "s3://" + fakes3.Bucket
	// restoresMax is how many seconds of a trial are restored.
	restoresMax = 50
)

// archive is what -archive adds to a site: S3 on the desk, an archiver on each machine of the fleet, and journals.
type archive struct {
	*site
	s3       *fakes3.Server
	env      []string
	journals []*journal
	// first is the first second that must be restorable.
	first int64
}

// restores is what has come of restoring random seconds of a trial.
type restores struct {
	// Outage says why nothing was tried, if the archive has not resumed.
	Outage string
	Tried  int
	// Refused has the errors of the seconds that gave no dump, and Wrong the faults of the others.
	Refused, Wrong []string
	// Overwritten names the objects that S3 was sent while it had them.
	Overwritten []string
	// AllRestarted says that no server has lasted through the trial, after which the manual announces a gap.
	AllRestarted bool
}

// startArchive gives the work to the archiver on the struck machine, which is the harder case.
func (s *site) startArchive(ctx context.Context) (*archive, error) {
	listener, err := s.desk.Listen(s3Port)
	if err != nil {
		return nil, err
	}
	service, err := fakes3.New(fakes3.Options{Listener: listener})
	if err != nil {
		return nil, err
	}
	a := &archive{site: s, s3: service}
	a.env = append(service.Env(), "VALKEYCLI_AUTH="+password, "PATH="+os.Getenv("PATH"))
	s.cleanups = append(s.cleanups, func() error {
		for _, j := range a.journals {
			j.stop()
		}
		service.Close()
		return nil
	})
	if err := lab.Each(s.fleet, a.installArchiver); err != nil {
		return nil, err
	}
	// A front port completes a write that a failover has dropped. The other client leaves it out for good.
	a.journals = []*journal{
		startJournal(ctx, "journal:front", s.connect(s.producers, patient)),
		startJournal(ctx, "journal:direct", s.connectBySentinels(s.producers, timed)),
	}
	struck := slices.Index(s.fleet, s.target(s.cell.place).machines[0])
	if err := s.fleet[max(struck, 0)].start(); err != nil {
		return nil, err
	}
	a.first, err = a.awaitPresent(ctx)
	return a, errors.Join(err, lab.Each(s.fleet, (*machine).start))
}

func (a *archive) installArchiver(m *machine) error {
	m.archiver = m.NewService("archiver", a.subject.program("archive"), "run", "--to", bucket,
		"--sentinel", strings.Join(a.view.SentinelAddrs(), ","), "--spool", m.disk.Dir)
	m.archiver.Env = a.env
	if a.cell.fault.byName {
		return a.names.Serve(m.archiver)
	}
	return nil
}

// awaitPresent waits until the current second or a later one can be restored, and returns that.
func (a *archive) awaitPresent(ctx context.Context) (second int64, err error) {
	second = time.Now().Unix()
	err = testenv.PollEvery(ctx, testenv.Patience, 2*lookEvery, func() error {
		second = max(second, time.Now().Unix()-2)
		return a.dump(ctx, second)
	})
	return second, err
}

// dump leaves a second's state where a server in the folder of the images loads it.
func (a *archive) dump(ctx context.Context, second int64) error {
	file := filepath.Join(a.images, "dump.rdb")
	if err := os.RemoveAll(file); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, a.subject.program("archive"), "dump", "--from", bucket,
		"--at", fmt.Sprint("@", second), file)
	cmd.Env = a.env
	_, err := a.desk.Output(cmd)
	return err
}

// killArchivers waits until the archive has got over the cell's fault, and then over SIGKILL at a random moment. It
// returns the last second that must be restorable.
func (a *archive) killArchivers(ctx context.Context) (last int64, err error) {
	if _, err := a.awaitPresent(ctx); err != nil {
		return 0, fmt.Errorf("the archive does not resume after the fault: %w", err)
	}
	err = testenv.Pause(ctx, rand.N(time.Second))
	for _, m := range a.fleet {
		m.archiver.Kill()
	}
	if err := errors.Join(err, testenv.Pause(ctx, restartEvery), lab.Each(a.fleet, (*machine).start)); err != nil {
		return 0, err
	}
	return a.awaitPresent(ctx)
}

// testimonies ends the journals.
func (a *archive) testimonies(ctx context.Context) (all []testimony, err error) {
	client := a.connect(a.producers, habit{})
	defer func() { err = errors.Join(err, client.Close()) }()
	for _, j := range a.journals {
		j.stop()
		final, err := client.Get(ctx, j.Key).Result()
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", j.Key, err)
		}
		all = append(all, testimony{key: j.Key, sent: j.sent, acked: j.Acked(), final: final})
	}
	return all, nil
}

// examine kills the archivers, destroys the fleet, and then restores.
func (a *archive) examine(ctx context.Context) (r restores, err error) {
	last, err := a.killArchivers(ctx)
	if err != nil {
		return restores{Outage: err.Error()}, ctx.Err()
	}
	known, err := a.testimonies(ctx)
	if err != nil {
		return r, err
	}
	for _, m := range a.machines() {
		m.kill()
	}
	r.Overwritten = a.s3.Overwritten()
	r.AllRestarted = !slices.ContainsFunc(a.dataMachines(), func(m *machine) bool { return m.server.Starts == 1 })
	drawn := rand.Perm(int(last - a.first + 1))
	r.Tried = min(len(drawn), restoresMax)
	for _, n := range slices.Sorted(slices.Values(drawn[:r.Tried])) {
		second := a.first + int64(n)
		if err := a.dump(ctx, second); err != nil {
			r.Refused = append(r.Refused, err.Error())
		} else if err := a.checkDump(known, time.Unix(second+1, 0)); err != nil {
			r.Wrong = append(r.Wrong, fmt.Sprintf("%s: %v", time.Unix(second, 0).Format(time.TimeOnly), err))
		}
	}
	return r, nil
}

func (a *archive) checkDump(known []testimony, end time.Time) error {
	server, err := testenv.Run(a.subject.program("server"), a.images)
	if err != nil {
		return err
	}
	defer server.Kill()
	restored := ha.Node{Addr: server.Addr}
	for _, t := range known {
		value, err1 := restored.Get(t.key)
		twin, err2 := restored.Get(t.key + twinSuffix)
		if err := errors.Join(err1, err2, t.check(value, twin, end)); err != nil {
			return fmt.Errorf("%s: %w", t.key, err)
		}
	}
	return nil
}
