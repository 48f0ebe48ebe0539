// Package program is the startup code shared by the data server and the sentinel. One binary can start either,
// depending on its name and arguments.
package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"valkey/cli/manual"
	"valkey/cmd/internal/backoff"
	"valkey/cmd/internal/pages"
	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/version"
	"valkey/internal/vfs"
	"valkey/sentinel"
)

// Version is the Valkey release whose behaviour the data server and the sentinel reproduce.
const Version = manual.Version

// Program describes a binary that runs as a data server or as a sentinel.
type Program struct {
	// Build is the commit that the binary was built from.
	Build string
	// InImage says that this is the container image's binary. There protected-mode defaults to no, since a container is
	// reachable only through published ports, and a server refuses to start if it could not save its data.
	InImage bool
	// LoadsLibraries is false in the static build, which execs valkey-server-modules if the configuration loads a library.
	LoadsLibraries bool
	// Serve runs the data server; nil in a program that is always a sentinel.
	Serve func(ctx context.Context, c *configs.Config, title *shell.Title, run *backoff.Run) error
}

// Main runs the program and returns its exit code.
func (p Program) Main() int {
	title := shell.TakeTitle() // This must come first, because it relocates the arguments and the environment.
	if err := p.run(context.Background(), title, os.Args[1:], os.Stdout); err != nil {
		if refused, ok := errors.AsType[*configs.LoadError](err); ok {
			fmt.Fprint(os.Stderr, refused.Report(Version))
		} else {
			fmt.Fprintln(os.Stderr, err)
		}
		return exitCode(err)
	}
	return 0
}

// crashCode is a sentinel's exit code for a crash requested by SENTINEL SIMULATE-FAILURE.
const crashCode = 99

// exitCode returns the exit code for a program that err has ended.
func exitCode(err error) int {
	if errors.Is(err, sentinel.ErrCrashed) {
		return crashCode
	}
	return 1
}

// isSentinel reports whether the program is to run as a sentinel rather than as a data server.
func (p Program) isSentinel(called string, args []string) bool {
	return p.Serve == nil || IsSentinel(called, args)
}

// IsSentinel reports whether a program's name or its arguments ask for a sentinel.
func IsSentinel(called string, args []string) bool {
	base := filepath.Base(called)
	return strings.Contains(base, "valkey-sentinel") || strings.Contains(base, "redis-sentinel") ||
		slices.Contains(args, "--sentinel")
}

func (p Program) run(ctx context.Context, title *shell.Title, args []string, out io.Writer) error {
	if p.isSentinel(os.Args[0], nil) && wantsFront(args) {
		return runFront(ctx, args[1:], out)
	}
	if len(args) == 1 {
		switch args[0] {
		case "-v", "--version":
			// Matched by RLTest, which runs the tests of many modules: the version lies between "v=" and " sha=".
			_, err := fmt.Fprintf(out, "Valkey server v=%s sha=%s build=%[2]s go=%s release=%s\n",
				Version, p.Build, runtime.Version(), version.Release())
			return err
		case "-h", "--help":
			page := pages.Server()
			if p.isSentinel(os.Args[0], args) {
				page = pages.Sentinel()
			}
			page.WriteHelp(out, filepath.Base(os.Args[0]))
			return nil
		}
	}
	if p.isSentinel(os.Args[0], args) {
		return p.start(ctx, title, args, out, &backoff.Run{})
	}
	run, err := backoff.Begin(os.Stderr, sleep)
	switch {
	case errors.Is(err, backoff.ErrStopped):
		return nil
	case err != nil:
		return err
	}
	return p.start(ctx, title, args, out, run)
}

// sleep reports whether d has passed without a signal to stop.
func sleep(d time.Duration) bool {
	signals := shell.CatchSignals()
	select {
	case <-signals:
		return false
	case <-time.After(d):
		signal.Stop(signals)
		return len(signals) == 0
	}
}

// start reads the configuration, and serves until the end.
func (p Program) start(ctx context.Context, title *shell.Title, args []string, out io.Writer, run *backoff.Run) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	watches := p.isSentinel(os.Args[0], args)
	texts, err := shell.InheritedTexts()
	if err != nil {
		return err
	}
	config, err := configs.Load(configs.Source{
		FS: vfs.OS{}, Dir: dir, Args: args, Stdin: os.Stdin, Texts: texts, Sentinel: watches, Unprotected: p.InImage,
	})
	if err != nil {
		if refused, ok := errors.AsType[*configs.LoadError](err); ok {
			shell.LogFatal(refused.Partial, err)
		}
		return err
	}
	if err := run.Admit(config.MinSyncReplicas > 0); err != nil {
		return err
	}
	if !p.LoadsLibraries {
		if err := shell.BecomeHost(config, texts); err != nil {
			shell.LogFatal(config, err)
			return err
		}
	}
	if err := shell.CheckSyslog(&config.Server); err != nil {
		config.Warnings = append(config.Warnings, err.Error())
		if config.Daemonize && config.Logfile == "" { // A daemon without a log file would lose the warning.
			fmt.Fprintln(out, err)
		}
	}
	if done, err := shell.Daemonize(config, texts); done || err != nil {
		return err
	}
	err = p.serve(ctx, config, title, run)
	if restart, ok := errors.AsType[*shell.RestartError](err); ok {
		err = restart.Exec(dir)
	}
	if err != nil {
		shell.LogFatal(config, err)
		return err
	}
	run.End()
	return nil
}

func (p Program) serve(ctx context.Context, config *configs.Config, title *shell.Title, run *backoff.Run) error {
	if err := shell.EnterDir(config); err != nil {
		return fmt.Errorf("cannot enter dir: %w", err)
	}
	if config.Sentinel == nil {
		if err := shell.CheckDir(config); err != nil {
			if p.InImage {
				return err
			}
			config.Warnings = append(config.Warnings, err.Error()) // Only warn, since Valkey also starts in this case.
		}
		return p.Serve(ctx, config, title, run)
	}
	if os.Getenv("GOMAXPROCS") == "" {
		// A sentinel works under one lock, so more Ps than loops would only be woken at every message to look for work.
		runtime.GOMAXPROCS(min(int(config.IoThreads), runtime.GOMAXPROCS(0)))
	}
	s, err := sentinel.New(sentinel.Options{Config: config, Version: Version, Build: p.Build, Title: title})
	if err != nil {
		return err
	}
	return s.Serve(ctx)
}
