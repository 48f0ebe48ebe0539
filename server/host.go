package server

import (
	"time"

	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/vfs"
	"valkey/protocol/outlook"
	"valkey/server/engine/state"
	"valkey/server/persist"
	"valkey/server/strict/barrier"
)

// host adapts the Server to the interfaces that the engine calls: session.Host, engine.Process, engine.Topology and
// engine.Replicas. Its methods run under the engine lock.
type host struct{ s *Server }

// Log writes a line to the server's log.
func (h host) Log(level int, message string, fields ...session.LogField) {
	h.s.log.Line(level, message, fields...)
}

// Facts returns what INFO shows about the process, such as its port, mode and configuration file.
func (h host) Facts() session.Facts {
	f := h.s.facts
	if f.Port = int(h.s.config.Port); f.Port == 0 {
		f.Port = int(h.s.config.TlsPort)
	}
	f.Mode = mode(h.s.engine.Clustered())
	f.Loops = h.s.Loops()
	f.ConfigFile = h.s.config.File
	f.Listeners = shell.Listeners(h.s.config)
	f.ShutdownMs = h.s.shutdown.UntilMs
	f.Unavailable = h.unavailable
	return f
}

func (h host) unavailable() string {
	switch e := h.s.engine; {
	case e.States.Any(state.Replica):
		return "it is a replica"
	case e.States.Any(state.Loading):
		return outlook.LoadingCause
	case !barrier.Of(&e.Parts).Serves():
		return "it has no lease from its in-sync replicas"
	}
	return ""
}

// Usage returns the process's resource usage.
func (host) Usage() session.Usage { return shell.Usage() }

// SystemMemory returns the resident memory of the process and the total memory of the machine, in bytes.
func (host) SystemMemory() (resident, machine uint64) {
	return shell.ResidentBytes(), shell.MachineBytes()
}

// LoadUsers reads the ACL file.
func (h host) LoadUsers() error { return shell.LoadUsers(&h.s.engine.Front) }

// SaveUsers writes the ACL file.
func (h host) SaveUsers() error { return shell.SaveUsers(&h.s.engine.Front) }

// Traffic adds up the loops' counters.
func (h host) Traffic() session.Traffic { return shell.Traffic(h.s.loops) }

// RewriteConfig writes the current configuration to the file that the server was started with. A sentinel asks
// for that to store a new role, and its failover must not undo edits that wait for a restart.
func (h host) RewriteConfig(all bool) error {
	rewrite := h.s.config.Rewrite
	switch {
	case all:
		rewrite = h.s.config.RewriteAll
	case h.s.engine.Front.OrderedBySentinel():
		rewrite = h.rewriteRole
	}
	if err := rewrite(vfs.OS{}, h.s.config.File); err != nil {
		h.s.log.Warn().Err(err).Msg("Cannot rewrite the configuration file")
		return err
	}
	h.s.log.Info().Msg("Rewrote the configuration file")
	return nil
}

func (h host) rewriteRole(fsys vfs.FS, path string) error {
	isUnsaved, err := h.s.config.RewriteRole(fsys, path)
	if err == nil && isUnsaved {
		h.s.log.Info().Msg("A configuration file has been edited, so only the role is saved")
	}
	return err
}

// debugging implements engine.Debug, the hooks of the DEBUG command.
type debugging struct {
	s *Server
	// Storage provides Reload and LoadLog.
	*persist.Storage
}

// SlowLog is [persist.Appender.SlowLog].
func (d debugging) SlowLog(pause time.Duration) { d.Appender.SlowLog(pause) }

// PauseSweep stops, or lets resume, the loops' reclaiming of query buffers from idle connections.
func (d debugging) PauseSweep(on bool) { d.s.loops.PauseSweep(on) }

// StopAtCopies implements DEBUG PAUSE-AFTER-FORK. This server does not fork, so it stops itself during a full sync
// instead.
func (d debugging) StopAtCopies(on bool) { d.s.pause.Set(on) }

// KeepStreams implements DEBUG DELAY-RDB-CLIENT-FREE-SECONDS: it sets how long the stream is kept for a dual-channel
// replica after its snapshot connection has closed.
func (d debugging) KeepStreams(t time.Duration) { d.s.primary.KeepStreams(t) }
