// Command moves holds the dry runs of cut-over and go-back to the outcome of the real tasks. Each trial breaks
// something, asks the dry run, and then runs the task while an application writes through a front port. ../README.md
// says how to run it.
//
// breakages.go is the table, site.go has the machines, and trial.go judges.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"valkey/testenv/lab"
	"valkey/testenv/part"
)

type options struct {
	dir, bin, old, only string
	share               part.Part
	parallel            int
	list                bool
}

func main() {
	var o options
	flag.StringVar(&o.dir, "dir", ".crossings", "where each run gets a folder, which keeps the trials that failed")
	flag.StringVar(&o.bin, "bin", "bin", "folder of the programs under test")
	flag.StringVar(&o.old, "old", "", "folder of the old side's valkey-server or redis-server")
	flag.StringVar(&o.only, "break", "", "the breakages to try, with commas between them; by default all")
	flag.Var(&o.share, "part", part.Usage)
	flag.IntVar(&o.parallel, "parallel", 2, "trials that run at once")
	flag.BoolVar(&o.list, "list", false, "print the breakages, and run nothing")
	os.Exit(lab.Main("the move's breakages", func(ctx context.Context) error { return run(ctx, o) }))
}

func run(ctx context.Context, o options) error {
	planned, err := o.choose()
	if err != nil {
		return err
	}
	if o.list {
		for _, b := range planned {
			fmt.Println(b.name)
		}
		return nil
	}
	if err := o.findPrograms(); err != nil {
		return err
	}
	if o.dir, err = filepath.Abs(filepath.Join(o.dir, "moves-"+time.Now().UTC().Format("20060102T150405"))); err != nil {
		return err
	}
	bridge, err := lab.OpenBridge(o.dir) // Without root, that skips the run once, and not each trial.
	if err != nil {
		return err
	}
	if err := bridge.Close(); err != nil {
		return err
	}
	if failed := o.tryAll(ctx, planned); failed > 0 {
		return fmt.Errorf("%d of %d trials have failed; their logs are in %s", failed, len(planned), o.dir)
	}
	fmt.Printf("%d trials of a move have passed\n", len(planned))
	return os.RemoveAll(o.dir)
}

func (o *options) choose() ([]breakage, error) {
	if o.only == "" {
		return part.Take(o.share, os.Stderr, "breakages of a move", breakages()), nil
	}
	var chosen []breakage
	for name := range strings.SplitSeq(o.only, ",") {
		i := slices.IndexFunc(breakages(), func(b breakage) bool { return b.name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no breakage %q; see -list", name)
		}
		chosen = append(chosen, breakages()[i])
	}
	return chosen, nil
}

// findPrograms makes o.bin absolute, and o.old the path of the old side's server.
func (o *options) findPrograms() (err error) {
	if o.old == "" {
		return fmt.Errorf("%w: name a stock server's folder with VALKEY=<folder>", lab.ErrUnavailable)
	}
	if o.bin, err = filepath.Abs(o.bin); err != nil {
		return err
	}
	for _, name := range []string{"valkey-server", "redis-server"} {
		if _, err := os.Stat(filepath.Join(o.old, name)); err == nil {
			o.old, err = filepath.Abs(filepath.Join(o.old, name))
			return err
		}
	}
	return fmt.Errorf("%s has no valkey-server or redis-server", o.old)
}

func (o *options) tryAll(ctx context.Context, planned []breakage) (failed int) {
	var running sync.WaitGroup
	var mu sync.Mutex
	turns := make(chan struct{}, max(o.parallel, 1))
	for _, b := range planned {
		turns <- struct{}{}
		running.Go(func() { // The goroutine ends with its trial, each of whose waits has a limit.
			defer func() { <-turns }()
			outcome, err := o.try(ctx, b)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed++
				fmt.Printf("FAIL %s: %v\n", b.name, err)
			} else {
				fmt.Printf("ok   %s: %s\n", b.name, outcome)
			}
		})
	}
	running.Wait()
	return failed
}
