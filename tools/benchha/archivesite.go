package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/fakes3"
	"valkey/testenv/ha"
	"valkey/testenv/shipped"
)

const (
	bucket = "s3://" + fakes3.Bucket
	// s3Delay is added to each request.
	s3Delay = 30 * time.Millisecond
	// archivePatience only ends a hang.
	archivePatience = 15 * time.Minute
)

// archiveSite is an S3 service, and one fleet at a time with its archivers.
type archiveSite struct {
	options
	*side
	dir       string
	s3        *fakes3.Server
	primary   *ha.Node
	archivers []*process
}

// withArchive returns a measurement that begins with an empty bucket and an empty fleet.
func withArchive(kind string, measure func(*archiveSite, context.Context) error) func(context.Context, options) error {
	return func(ctx context.Context, o options) (err error) {
		if o.megabytes < 1 || o.rate < 1 || o.segments < 1 || o.outage <= 0 {
			return errors.New("-megabytes, -rate, -segments and -outage must be positive")
		}
		a := &archiveSite{options: o, side: &side{name: "ours", figures: map[string][]float64{}}}
		if a.dir, err = os.MkdirTemp("", "valkey-ha-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, a.destroyFleet(), os.RemoveAll(a.dir)) }()
		if err := a.replaceS3(); err != nil {
			return err
		}
		defer func() { a.s3.Close() }()
		if err := a.replaceFleet(ctx); err != nil {
			return err
		}
		err = measure(a, ctx)
		report(kind, []*side{a.side})
		for i := 0; err != nil && i < len(a.archivers); i++ {
			err = fmt.Errorf("%w\n%s", err, a.archivers[i].child.LogTail())
		}
		return err
	}
}

func (a *archiveSite) replaceS3() error {
	folder := filepath.Join(a.dir, "s3")
	if err := errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o755)); err != nil {
		return err
	}
	service, err := fakes3.New(fakes3.Options{Folder: folder})
	if err != nil {
		return err
	}
	if a.s3 != nil {
		a.s3.Close()
	}
	service.SetDelay(s3Delay)
	a.s3 = service
	return nil
}

// replaceFleet starts an empty fleet with the packages' settings and exactly once.
func (a *archiveSite) replaceFleet(ctx context.Context) error {
	files, err := shipped.Current()
	if err := errors.Join(err, a.destroyFleet()); err != nil {
		return err
	}
	// A snapshot or a failover at a chance moment would decide a comparison.
	a.fleet, err = ha.Create(filepath.Join(a.dir, "fleet"), ha.Options{
		Servers: a.ours, Sentinels: a.ours, Strict: true, DownAfter: time.Minute,
		Lines: files.Server + files.ExactlyOnce + "auto-aof-rewrite-percentage 0\nsave \"\"\nrepl-diskless-sync-delay 0\n",
	})
	if err != nil {
		return err
	}
	if err := errors.Join(a.fleet.StartServers(ctx), a.fleet.Start(a.fleet.Sentinels...)); err != nil {
		return err
	}
	a.primary, err = a.fleet.AwaitHealthy(ctx)
	return err
}

// destroyFleet kills the archivers first, so that none sees its stream end and uploads the rest.
func (a *archiveSite) destroyFleet() error {
	if a.fleet == nil {
		return nil
	}
	for _, p := range a.archivers {
		p.child.Signal(syscall.SIGKILL)
	}
	err := a.fleet.Kill(syscall.SIGKILL, a.fleet.All()...)
	kill(a.archivers...)
	a.archivers = nil
	return errors.Join(err, os.RemoveAll(a.fleet.Dir))
}

func (a *archiveSite) program() string   { return filepath.Join(a.ours, "valkey-archive") }
func (a *archiveSite) sentinels() string { return strings.Join(a.fleet.SentinelAddrs(), ",") }

// startArchivers starts one for each machine, as the role does, and returns when the present can be restored.
func (a *archiveSite) startArchivers(ctx context.Context) error {
	a.archivers = nil
	for _, n := range a.fleet.Servers {
		p, folder := newProcess(n.Port()), filepath.Join(a.fleet.Dir, n.Name)
		p.env = a.s3.Env()
		a.archivers = append(a.archivers, p)
		err := p.start(folder, a.program(), "run", "--sentinel", a.sentinels(), "--to", bucket, "--spool", folder)
		if err != nil {
			return err
		}
	}
	return a.awaitArchived(ctx)
}

// awaitArchived waits until the primary reports that the current second can be restored.
func (a *archiveSite) awaitArchived(ctx context.Context) error {
	second := time.Now().Unix()
	return testenv.PollEvery(ctx, archivePatience, 200*time.Millisecond, func() error {
		info, err := ha.Info(a.primary, "replication")
		newest, unknown := strconv.ParseInt(info["archive_newest_time"], 10, 64)
		if unknown != nil || newest < second {
			return errors.Join(err, fmt.Errorf("the archive reaches second %d, not %d", newest, second))
		}
		return nil
	})
}

// archive runs a command of valkey-archive to its end.
func (a *archiveSite) archive(ctx context.Context, args ...string) (*os.ProcessState, error) {
	c := exec.CommandContext(ctx, a.program(), args...)
	c.Env = append(a.s3.Env(), "TMPDIR="+a.dir)
	if out, err := c.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("valkey-archive %s: %w\n%s", args[0], err, out)
	}
	return c.ProcessState, nil
}

// restore brings the newest state into the fleet.
func (a *archiveSite) restore(ctx context.Context) error {
	_, err := a.archive(ctx, "restore", "--from", bucket, "--sentinel", a.sentinels(), "--yes", "--no-save")
	if err == nil {
		a.primary, err = a.fleet.Leading()
	}
	return err
}
