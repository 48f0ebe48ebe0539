// Faults tries the shipped fleet under every single fault, beside stock Valkey and the last release. README.md has the
// table and its rules.
//
// table.go, scenarios.go, pair.go and shards.go list the cells, and strikes.go their faults. trial.go runs one cell on
// the machines of site.go, under the clients of clients.go, roamers.go and crowd.go. With three shards, cluster.go
// forms those, shardclients.go has their clients, and moves.go moves their slots. judge.go and contract.go find what is
// wrong with a result, and verdict.go decides about the cell.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"valkey/testenv"
	"valkey/testenv/lab"
	"valkey/testenv/part"
	"valkey/testenv/shipped"
	"valkey/testenv/traffic"
)

// sitesPerCore leaves half of each core idle. Stock's sites need far less, and have a limit of their own.
const sitesPerCore = 2

type options struct {
	bin, valkey, from string
	dir, cache        string
	only              string
	share             part.Part
	parallel          int
	list, resume      bool
	full, archive     bool
	alike             bool
}

func main() {
	var o options
	flag.StringVar(&o.bin, "bin", "bin", "folder of the programs under test")
	flag.StringVar(&o.valkey, "valkey", "", "folder of stock Valkey's programs")
	flag.StringVar(&o.from, "from", "", "folder of the last release's programs")
	flag.StringVar(&o.dir, "dir", ".faults", "where each run gets a folder, for its table and the failed cells' logs")
	flag.StringVar(&o.cache, "cache", ".faults/cache", "where results are kept between runs")
	flag.StringVar(&o.only, "only", "", "patterns of cells, with blanks between them, such as 'disk-* cut/primary,all/3s'")
	flag.Var(&o.share, "part", part.Usage)
	flag.IntVar(&o.parallel, "parallel", sitesPerCore*runtime.NumCPU(), "our fleets that run at once, beside stock's")
	flag.BoolVar(&o.list, "list", false, "print the cells, and run nothing")
	flag.BoolVar(&o.resume, "resume", false, "take the results of -bin from the cache too, if it has not changed")
	flag.BoolVar(&o.full, "full", false, "fill maxmemory first, which takes 1.5 GB for each fleet")
	flag.BoolVar(&o.archive, "archive", false, "archive our fleets, and restore random seconds of each trial")
	flag.BoolVar(&o.alike, "alike", false, "also show ours without front ports, and stock with timeouts as short as ours")
	logging.Disable()
	debug.SetGCPercent(400)
	os.Exit(lab.Main("faults", func(ctx context.Context) error { return run(ctx, o) }))
}

func run(ctx context.Context, o options) error {
	cells, err := choose(o.only)
	switch {
	case err != nil:
		return err
	case o.parallel < 1:
		return errors.New("-parallel must be positive")
	}
	hasShards := func(c cell) bool { return c.place.hasShards() }
	if (o.full || o.archive) && slices.ContainsFunc(cells, hasShards) {
		fmt.Fprintln(os.Stdout, "!!! SKIPPED the cells with shards, which have neither -full nor -archive")
		cells = slices.DeleteFunc(cells, hasShards)
	}
	cells = part.Take(o.share, os.Stdout, "cells of the table of faults", cells)
	if o.list {
		for _, c := range cells {
			fmt.Fprintln(os.Stdout, c)
		}
		return nil
	}
	if o.dir, err = filepath.Abs(filepath.Join(o.dir, time.Now().UTC().Format("20060102-150405.000"))); err != nil {
		return err
	}
	python, err := traffic.FindRedisPy()
	if err != nil && slices.ContainsFunc(cells, hasShards) {
		fmt.Fprintln(os.Stdout, "!!! SKIPPED a library in the cells with shards:", err)
	}
	e, err := newExaminer(ctx, o, python)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(o.dir, 0o755); err != nil {
		return err
	}
	if err := checkMeans(o.dir, cells); err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "cells to try: %d; table.md, summary.md and the logs go to %s\n", len(cells), o.dir)
	verdicts := examineAll(ctx, o, e, cells)
	if ctx.Err() != nil {
		err = errors.New("interrupted; ARGS=-resume continues the run")
	}
	return errors.Join(os.WriteFile(filepath.Join(o.dir, "table.md"), markdown(verdicts), 0o644),
		os.WriteFile(filepath.Join(o.dir, "summary.md"), summarize(verdicts), 0o644),
		conclude(os.Stdout, o, verdicts), err)
}

func newExaminer(ctx context.Context, o options, python string) (examiner, error) {
	files, err1 := shipped.Current()
	known, err2 := parseKnown(knownText)
	e := examiner{
		judge: judge{files.RecoveryTime, files.Wait}, known: known,
		references: map[string]source{}, alike: map[string]source{},
	}
	if err := errors.Join(err1, err2); err != nil {
		return e, err
	}
	ownSites, stockSites := newRoom(o.parallel), newRoom(o.parallel*3/2)
	for _, given := range []struct {
		name, folder, variable string
		sites                  *room
	}{
		{ours, o.bin, "FOLDER", ownSites}, {threeCopies, o.bin, "FOLDER", ownSites},
		{stock, o.valkey, "VALKEY", stockSites}, {lastRelease, o.from, "FROM", ownSites},
		{direct, o.bin, "FOLDER", ownSites}, {quickStock, o.valkey, "VALKEY", stockSites},
	} {
		isAlike := given.name == direct || given.name == quickStock
		if isAlike && !o.alike {
			continue
		}
		if given.folder == "" && given.name != ours {
			fmt.Fprintf(os.Stdout, "!!! SKIPPED the faults' column %q: name its programs with %s=<folder>\n",
				given.name, given.variable)
			continue
		}
		s, err := newSubject(ctx, given.name, given.folder, files)
		if err != nil {
			return e, err
		}
		if o.full {
			s.isFull, s.server = true, s.server+ballastLines
		}
		s.python = python
		s.isArchived = o.archive && given.name == ours
		results, err := newRunner(s, o, given.sites)
		if err != nil {
			return e, err
		}
		switch {
		case given.name == ours:
			e.own = results.trial
		case isAlike:
			e.alike[given.name] = results.trial
		default:
			e.references[given.name] = results.trial
		}
	}
	return e, nil
}

// checkMeans returns [lab.ErrUnavailable] unless this machine can run the cells.
func checkMeans(dir string, cells []cell) error {
	bridge, err := lab.OpenBridge(dir)
	if err != nil {
		return err
	}
	group, err := testenv.NewMemoryGroup(memoryBytes)
	if err == nil {
		err = os.Remove(group)
	}
	tools := []string{"ss", "strace", "fsfreeze"}
	if slices.ContainsFunc(cells, func(c cell) bool { return c.fault.byName }) {
		tools = append(tools, "dnsmasq", "unshare")
	}
	for _, tool := range tools {
		_, missing := exec.LookPath(tool)
		err = errors.Join(err, missing)
	}
	if err := errors.Join(err, bridge.Close(), lab.TryDisks(dir)); err != nil {
		return fmt.Errorf("%w: %w", lab.ErrUnavailable, err)
	}
	return nil
}

// examineAll prints each verdict as it comes, and returns them in the order of the cells, without interrupted ones.
func examineAll(ctx context.Context, o options, e examiner, cells []cell) []verdict {
	verdicts := make([]verdict, len(cells))
	begun := make(chan struct{}, 4*o.parallel) // Enough cells to keep every site busy.
	var running sync.WaitGroup
	var printing sync.Mutex
	for i := 0; i < len(cells) && ctx.Err() == nil; i++ {
		begun <- struct{}{}
		running.Go(func() {
			defer func() { <-begun }()
			v := e.examine(ctx, cells[i])
			if ctx.Err() != nil {
				return
			}
			if !v.fails() && len(v.found) == 0 {
				v.err = os.RemoveAll(filepath.Join(o.dir, v.cell.fileName()))
			}
			printing.Lock()
			defer printing.Unlock()
			verdicts[i] = v
			v.print(os.Stdout)
		})
	}
	running.Wait()
	return slices.DeleteFunc(verdicts, func(v verdict) bool { return v.cell.fault == nil })
}
