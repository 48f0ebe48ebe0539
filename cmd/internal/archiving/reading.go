package archiving

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/archive/place"
	"valkey/archive/replay"
	"valkey/cli/dumps"
	"valkey/cli/report"
	"valkey/cli/tasks"
	"valkey/server/aof"
)

const readerGCPercent = 30

// open completes s.reader.
func (s *settings) open(ctx context.Context) error {
	if s.place == "" {
		return errors.New("--from is missing: name a folder, or s3://bucket/prefix")
	}
	p, err := place.Open(s.place, s.bucket)
	if err != nil {
		return err
	}
	s.reader.UI = report.NewConsole(os.Stdout)
	if doubt := place.Doubt(p, s.place); doubt != "" {
		s.reader.UI.Say("Warning: %s.", doubt)
	}
	if !s.usesAllMemory {
		s.reader.Guard = replay.NewGuard()
	}
	if os.Getenv("GOGC") == "" { // The heap has only buffers, which are cheap to collect and would otherwise double.
		debug.SetGCPercent(readerGCPercent)
	}
	place.WaitOutOutages(p, tellOfWaits())
	return unlessInterrupted(ctx, s.reader.Open(ctx, p, s.request))
}

// tellOfWaits returns a function that names a failure every few seconds. Any goroutine may call it.
func tellOfWaits() func(error) {
	const period = 5 * time.Second
	var toldAt atomic.Pointer[time.Time]
	return func(failure error) {
		last := toldAt.Load()
		if (last == nil || time.Since(*last) >= period) && toldAt.CompareAndSwap(last, new(time.Now())) {
			fmt.Printf("A request has failed, and is repeated for up to %.0f minutes: %v\n", place.OutageMax.Minutes(), failure)
		}
	}
}

func (s *settings) list(ctx context.Context, _ []string) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	return s.reader.List(ctx, s.request)
}

func (s *settings) verify(ctx context.Context, _ []string) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	return unlessInterrupted(ctx, s.reader.Verify(ctx, s.request, s.following.SpoolFolder))
}

func (s *settings) choose(ctx context.Context) (*replay.Choice, error) {
	if s.request.At != 0 && s.request.Flush != "" {
		return nil, errors.New("--at and --before-flush exclude each other")
	}
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	return s.reader.Choose(ctx, s.request)
}

// writeDump writes the chosen state to file, and says what that is.
func (s *settings) writeDump(ctx context.Context, choice *replay.Choice, file string) error {
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	got, err := s.reader.Dump(ctx, choice, s.keys, file)
	if err != nil {
		return unlessInterrupted(ctx, err)
	}
	when := aof.FormatTime(choice.Second)
	if s.request.Flush != "" {
		when = "the flush at " + when
	}
	s.reader.UI.Say("The writes up to %s give %s.", when, report.Count(got.Keys, "key"))
	if got.Expired > 0 {
		s.reader.UI.Say("The deadlines of %d of them have passed by now, so a server will drop those.", got.Expired)
	}
	return nil
}

func (s *settings) dump(ctx context.Context, args []string) error {
	file, err := dumps.CheckDestination(args[0])
	if err == nil && s.usersFile != "" {
		s.usersFile, err = dumps.CheckDestination(s.usersFile)
	}
	if err != nil {
		return err
	}
	if filepath.Clean(file) == filepath.Clean(s.usersFile) {
		return errors.New("the users need a file of their own")
	}
	choice, err := s.choose(ctx)
	if err != nil {
		return err
	}
	if err := s.writeDump(ctx, choice, file); err != nil {
		return err
	}
	s.reader.UI.Say("Wrote %s.", args[0])
	if s.usersFile == "" {
		return nil
	}
	users, err := s.reader.Users(ctx, choice)
	if err != nil {
		return err
	}
	return os.WriteFile(s.usersFile, []byte(users), 0o600)
}

func (s *settings) restore(ctx context.Context, _ []string) error {
	group, err := s.group()
	if err != nil {
		return err
	}
	_, notTerminal := unix.IoctlGetTermios(int(os.Stdin.Fd()), unix.TCGETS)
	shell := tasks.Shell{
		Group: group, SharedPassword: os.Getenv(sentinelPassword) == "",
		In: os.Stdin, Out: os.Stdout, Errs: os.Stderr, Terminal: notTerminal == nil,
	}
	dump, err := s.prepareRestore(ctx, &shell)
	if err != nil {
		return fmt.Errorf("%w\nNothing was changed", unlessInterrupted(ctx, err))
	}
	defer dump.Close()
	s.releaseSignals()
	return tasks.Run(slices.Concat([]string{"restore", fmt.Sprint("/proc/self/fd/", dump.Fd())}, s.passed), shell)
}

// prepareRestore fills in shell.Archived, and returns the dump. That has no name, so a killed task leaves no file.
func (s *settings) prepareRestore(ctx context.Context, shell *tasks.Shell) (*os.File, error) {
	if err := describeTarget(&s.request, shell.Group); err != nil {
		return nil, err
	}
	choice, err := s.choose(ctx)
	if err != nil {
		return nil, err
	}
	isWhole, err := tasks.CheckRestore(ctx, s.passed, *shell)
	if err != nil {
		return nil, err
	}
	shell.Archived.Name = s.reader.Catalog.String()
	if isWhole && !s.noUsers {
		if shell.Archived.Users, err = s.reader.NewestUsers(ctx, choice); err != nil {
			return nil, fmt.Errorf("cannot read the users, which --no-users leaves out: %w", err)
		}
	}
	folder, err := os.MkdirTemp(s.following.SpoolFolder, "valkey-archive-*")
	if err != nil {
		return nil, fmt.Errorf("cannot use the folder of --spool: %w", err)
	}
	defer func() { _ = os.RemoveAll(folder) }() // It has only a copy.
	file := filepath.Join(folder, "dump.rdb")
	if err := s.writeDump(ctx, choice, file); err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return os.Open(file)
}
