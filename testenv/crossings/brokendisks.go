package main

import (
	"errors"
	"os"
	"path/filepath"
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
	if t.persistence == aofAlways {
		server.allowGivingUp() // As in Valkey, it exits if it cannot log a write.
	}
	return errors.Join(t.formatDisk(diskOf(server)), server.configure("replica-ignore-disk-write-errors yes\n"))
}

// giveSentinelDisk runs a sentinel from a copy of its configuration file on a new disk, since it keeps the group's log
// beside that file.
func giveSentinelDisk(t *trial, sentinel *process) error {
	config, err := os.ReadFile(sentinel.configFile)
	if err := errors.Join(err, t.formatDisk(diskOf(sentinel))); err != nil {
		return err
	}
	path := filepath.Join(sentinel.Dir, "sentinel.conf")
	sentinel.Command[1] = path
	return os.WriteFile(path, config, 0o644)
}

func abortDisk(_ *trial, p *process) error { return diskOf(p).Abort() }

func exhaustDisk(_ *trial, p *process) error { return diskOf(p).Fill() }

// hangDisk holds every fsync. On a frozen file system, the trial could not kill the process.
func hangDisk(_ *trial, p *process) error { return p.DelayFsyncs(hangTime) }
