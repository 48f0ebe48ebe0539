package main

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	// hangTime outlasts every trial.
	hangTime = 5 * time.Minute
	// hangNoticed exceeds the ten seconds after which, by the manual, a slow write has failed.
	hangNoticed = 12 * time.Second
)

var (
	giveServersDisks   = onEach(serverOf, giveServerDisk)
	giveSentinelsDisks = onEach(sentinelOf, giveSentinelDisk)
)

func giveServerDisk(t *trial, server *process) error {
	server.mayGiveUp = t.persistence == aofAlways // As in Valkey, it exits if it cannot log a write.
	return errors.Join(t.formatDisk(diskOf(server)), server.configure("replica-ignore-disk-write-errors yes\n"))
}

// giveSentinelDisk runs a sentinel from a copy of its configuration file on a new disk, since it keeps the group's log
// beside that file.
func giveSentinelDisk(t *trial, sentinel *process) error {
	config, err := os.ReadFile(sentinel.stem + ".conf")
	if err := errors.Join(err, t.formatDisk(diskOf(sentinel))); err != nil {
		return err
	}
	path := filepath.Join(sentinel.dataDir(), "sentinel.conf")
	sentinel.arguments = []string{path}
	return os.WriteFile(path, config, 0o644)
}

// abortDisk makes a disk read-only, also for open files, as the kernel does after a storage error.
func abortDisk(_ *trial, p *process) error {
	return runTool("mount", "-o", "remount,abort", p.dataDir())
}

// exhaustDisk takes the last blocks by writing, because the count of free blocks is inexact while the process writes.
func exhaustDisk(_ *trial, p *process) error {
	const lastBytes = 1 << 20
	d := diskOf(p)
	if err := errors.Join(d.sync(), d.cramp(lastBytes)); err != nil {
		return err
	}
	filler, err := appendTo(d.filler())
	if err != nil {
		return err
	}
	defer filler.Close()
	for page := make([]byte, os.Getpagesize()); err == nil; {
		_, err = filler.Write(page)
	}
	if errors.Is(err, syscall.ENOSPC) {
		return nil
	}
	return err
}

// hangDisk holds every fsync. A frozen file system would leave processes that cannot be killed if the run were.
func hangDisk(t *trial, p *process) error { return t.delayFsyncsOf(p, hangTime) }
