package server

import (
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/protocol/outlook"
	"valkey/server/engine/state"
)

// memoryLimitMs is how long a reading of the system's memory limit is cached.
const memoryLimitMs = 10_000

// forecaster implements info.Forecaster: it builds the outlook, the facts from which sentinels derive early warnings.
// The engine lock guards it.
type forecaster struct {
	s           *Server
	disks       diskProbe
	memoryBytes int
	readAgainMs clock.Instant
}

// Outlook returns the server's current outlook, for a sentinel.
func (f *forecaster) Outlook() outlook.Outlook {
	c := f.s.config
	if now := f.s.engine.Now(); now >= f.readAgainMs {
		f.memoryBytes, f.readAgainMs = shell.MemoryLimit(), now+memoryLimitMs
	}
	o := outlook.Outlook{
		Expiry: f.s.certificates.Expiry(), Databases: int64(c.DatabaseCount()), MemoryBytes: int64(f.memoryBytes),
		Settings:  outlook.SettingsOf(func(name string) string { return c.Get(name)[0].Value }),
		Rehearses: true, ShowsLife: true, Changes: c.Changes() + f.s.certificates.Loads(), Refusal: f.refusal(),
		Missed:   f.s.engine.History.Incomplete() && c.ReplicaPriority > 0,
		Restored: f.s.uploads.BeganHistory(),
		Relapses: f.s.replica.Relapses(), Unlogged: f.s.replica.Unlogged(),
		DiskHangs:   f.disks.hangs(f.s.engine.Now()),
		IgnoresDisk: c.ReplicaIgnoreDiskWriteErrors, TellsShardPorts: true,
	}
	if c.MinReplicasMaxLag > 0 {
		o.MinReplicas = c.MinReplicasToWrite
	}
	if lower, upper, measured := f.s.storage.Appender.SyncDelays(); measured {
		o.FsyncLowerMs, o.FsyncUpperMs = lower.Milliseconds(), upper.Milliseconds()+1
	}
	if f.disks.full.Load() || f.disks.readOnly.Load() {
		f.probeDisks() // The next rehearsal may be minutes away, and a repair should show sooner.
	}
	return o
}

func (f *forecaster) probeDisks() {
	c := f.s.config
	configFile, aofFolder := c.File, ""
	if c.Appendonly {
		aofFolder = shell.PathInDir(c, c.Appenddirname)
	}
	f.disks.begin(f.s.engine.Now(), func() error { return tryDisks(configFile, aofFolder) })
}

// refusal returns why the server would refuse writes as a primary, whatever its replicas do, or "" if it would accept
// them.
func (f *forecaster) refusal() string {
	switch e, limit := f.s.engine, f.s.config.Maxmemory; {
	case e.States.Any(state.Disk), f.disks.readOnly.Load(), f.disks.full.Load() && f.s.storage.Dispensable() == 0:
		return outlook.DiskError
	case limit > 0 && e.Memory.Used() > limit && e.Evictor.Unevictable() > limit:
		return outlook.OutOfMemory
	}
	return ""
}
