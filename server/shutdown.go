package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/rs/zerolog"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/waiting"
	"valkey/server/persist"
	"valkey/server/primary/core"
)

// shutdown is the state of a shutdown in progress: requested, waiting for replicas, or done. The engine lock guards all
// fields except signal.
type shutdown struct {
	core.Shutdown
	succession core.Succession

	// signal is the number of the signal that has requested a shutdown, or 0.
	signal  atomic.Int32
	options engine.ShutdownOptions
	// held is set once it has been logged that the shutdown is waiting for a script that has changed data.
	held bool
}

// Shutdown is SHUTDOWN. It reports whether the client has to wait for the outcome.
func (h host) Shutdown(o engine.ShutdownOptions, by string) (waits bool, err error) {
	return h.s.prepareShutdown(o, by)
}

// CancelShutdown is SHUTDOWN ABORT.
func (h host) CancelShutdown() bool {
	s := h.s
	asked := s.shutdown.signal.Swap(0) != 0 || s.shutdown.succession.Waiting()
	if s.shutdown.UntilMs == 0 && !asked {
		return false
	}
	s.cancelShutdown()
	// Matched by Valkey's tests: the whole text.
	s.log.Info().Msg("Shutdown manually aborted.")
	return true
}

// ending collects the facts from which core.Shutdown decides its next step.
func (s *Server) ending() core.Ending {
	return core.Ending{
		Signalled: s.shutdown.signal.Load() != 0,
		Lagging:   s.primary.Lagging() || s.strict.AwaitsDisk() || s.sendsClientsAway() || s.movesSlots(),
		Scripting: s.engine.Busy(), Loading: s.storage.Partial(), Paused: s.engine.Switches.CronPaused,
	}
}

// sendsClientsAway reports whether front ports or cluster clients are still being directed to another server.
func (s *Server) sendsClientsAway() bool { return s.sessions.Leaving() || s.redirectsClients() }

// prepareShutdown ends the server, or begins to wait for its replicas.
func (s *Server) prepareShutdown(o engine.ShutdownOptions, by string) (waits bool, err error) {
	d, timeoutMs := &s.shutdown, s.config.ShutdownTimeout*1000
	if o.Now {
		timeoutMs = 0
	}
	if o.Failover && d.UntilMs == 0 && (s.askForSuccessor(timeoutMs) || d.succession.Waiting() && !o.Now) {
		d.options = o
		return true, nil
	}
	d.succession = core.Succession{} // Without FAILOVER, stop waiting for a successor.
	step := d.Begin(s.ending(), timeoutMs, s.engine.Now())
	if step == core.Serve {
		return true, nil
	}
	d.options = o
	s.log.Info().Msg("Shutting down" + by)
	if step == core.Finish {
		return false, s.finishShutdown()
	}
	// A former primary keeps applying the new primary's stream, since in strict mode the new primary waits for its
	// acknowledgements, and for those of a replica that the sentinels have yet to turn away from this server.
	if s.replica.On() && s.sendsClientsAway() && !s.movesSlots() {
		s.log.Info().Msg("Shutdown: waiting for front ports and clients to turn to the new primary")
		return true, nil
	}
	s.primary.AskIfQuiet()
	s.engine.Pauses.PauseWrites(waiting.ForShutdown)
	s.log.Info().Msg("Shutdown: writes are paused until the replicas catch up")
	return true, nil
}

// shutdownCron starts a shutdown that a signal has requested, and finishes a shutdown whose wait is over. It returns
// the deadline of the wait, or 0.
func (s *Server) shutdownCron(nowMs clock.Instant) (nextMs clock.Instant) {
	d := &s.shutdown
	if d.succession.Waiting() {
		s.stepSuccession(nowMs)
		return 0 // The next tick is soon enough.
	}
	if d.UntilMs == 0 && d.signal.Load() == 0 {
		return 0 // The common case: no shutdown is under way.
	}
	switch d.Next(s.ending(), nowMs) {
	case core.Finish:
		_ = s.finishShutdown() // On failure, it has logged the cause and told the clients.
	case core.StopScript:
		s.stopScript()
	case core.ObeySignal:
		if _, err := s.prepareShutdown(s.optionsOfSignal(syscall.Signal(d.signal.Load())), ""); err != nil {
			d.signal.Store(0)
		}
	case core.Serve, core.AwaitReplica:
	}
	if d.UntilMs > nowMs {
		return d.UntilMs
	}
	return 0
}

// stopScript kills a long-running script, so that the server can shut down. A script that has changed data is left to
// finish, since half of its changes must not be saved.
func (s *Server) stopScript() {
	d := &s.shutdown
	if err := s.engine.Scripts().Stop(); err != nil && !d.held {
		d.held = true
		s.log.Warn().Msg("The shutdown waits for a script that has changed data. SHUTDOWN NOSAVE ends the server at once, " +
			"without a final snapshot.")
	}
}

func (s *Server) optionsOfSignal(sig syscall.Signal) engine.ShutdownOptions {
	f := s.config.ShutdownOnSigterm
	if sig == syscall.SIGINT {
		f = s.config.ShutdownOnSigint
	}
	has := func(flag configs.ShutdownFlags) bool { return f&flag != 0 }
	return engine.ShutdownOptions{
		Save: has(configs.ShutdownSave), NoSave: has(configs.ShutdownNosave), Now: has(configs.ShutdownNow),
		Force: has(configs.ShutdownForce), Safe: has(configs.ShutdownSafe), Failover: has(configs.ShutdownFailover),
	}
}

// finishShutdown saves the data and stops the loops. If it cannot, it logs why, cancels the shutdown, and returns an
// error.
func (s *Server) finishShutdown() error {
	d := &s.shutdown
	s.primary.TellLagging()
	if err := s.makeSafe(d.options); err != nil {
		// Matched by Valkey's tests: "Errors trying to shut down".
		s.log.Warn().Msg("Errors trying to shut down, so the server keeps running; the lines above give the cause")
		s.cancelShutdown()
		return engine.ErrShutdown
	}
	if d.options.Failover {
		s.nameHeir()
	}
	s.engine.Observers.Announce(observe.Announcement{Kind: observe.ShutsDown})
	d.Done = true
	s.engine.Pauses.PauseWrites(waiting.ForShutdown) // Commands that were waiting must not write either.
	// A client that sees its connection close must not be able to reconnect.
	s.loops.CloseListeners()
	s.stop()
	return nil
}

func (s *Server) makeSafe(o engine.ShutdownOptions) error {
	if err := s.checkSafeExit(o); err != nil {
		return err
	}
	if s.storage.Scheduler.Jobs.Abort(persist.ErrUnwanted, persist.Save, persist.Sync) {
		s.log.Warn().Msg("There is a background save. Cancelling it!")
	}
	if err := s.storage.Appender.FinishLog(o.Force); err != nil {
		return err
	}
	if !s.ending().Saves(o.Save, o.NoSave, len(s.config.Save) > 0) {
		return nil
	}
	s.log.Info().Msg("Shutdown: saving a snapshot")
	err := s.storage.Saver.SaveNow()
	switch {
	case err != nil && o.Force:
		s.log.Warn().Msg("The snapshot could not be saved, but the shutdown is forced")
	case err != nil:
		// Matched by Valkey's tests: the whole text.
		s.log.Warn().Msg("Error trying to save the DB, can't exit.")
		return err
	}
	return nil
}

// cancelShutdown resumes normal service. Clients that wait in SHUTDOWN get an error.
func (s *Server) cancelShutdown() {
	d := &s.shutdown
	d.signal.Store(0)
	d.held, d.succession = false, core.Succession{}
	if d.Cancel() {
		s.engine.Pauses.End(waiting.ForShutdown)
	}
	s.engine.Waiting.EndShutdownWaits(engine.ErrShutdown)
}

// onSignals asks for a shutdown at SIGTERM or SIGINT, as shutdown-on-sigterm and shutdown-on-sigint say. A SIGINT while
// one is under way ends the process at once. It returns when ctx ends.
func (s *Server) onSignals(ctx context.Context, ch chan os.Signal) {
	defer signal.Stop(ch)
	for {
		select {
		case <-ctx.Done():
			return
		case sig := <-ch:
			was := s.shutdown.signal.Swap(int32(sig.(syscall.Signal)))
			if was != 0 && sig == syscall.SIGINT {
				s.log.Warn().Msg("A second signal ends the process at once")
				removeTempFiles()
				os.Exit(1)
			}
			shell.TellSignal(s.log.Logger, sig)
			s.loops.Wake()
		}
	}
}

// removeStaleFiles removes the temporary files in dir that were left by processes that have exited. A file with this
// process's pid must come from an earlier process with the same pid.
func removeStaleFiles(log zerolog.Logger, dir string) {
	for _, pattern := range []string{"temp-*.rdb", "temp-*.spill"} {
		names, _ := filepath.Glob(filepath.Join(dir, pattern)) // Glob fails only on a malformed pattern.
		for _, name := range names {
			var pid int
			if n, _ := fmt.Sscanf(filepath.Base(name), "temp-%d", &pid); n == 0 || pid <= 0 {
				continue
			}
			if pid != os.Getpid() && !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
				continue
			}
			if err := datafile.Remove(vfs.OS{}, name, datafile.Temporary); err != nil {
				log.Warn().Err(err).Msg("Cannot remove an earlier process's temporary file")
				continue
			}
			log.Info().Str("file", filepath.Base(name)).Msg("Removed a temporary file of an earlier process")
		}
	}
}

// removeTempFiles removes this process's temporary files from the working directory.
func removeTempFiles() {
	for _, pattern := range []string{"temp-%d.*", "temp-%d-*"} {
		names, _ := filepath.Glob(fmt.Sprintf(pattern, os.Getpid())) // Glob fails only on a malformed pattern.
		for _, name := range names {
			_ = datafile.Remove(vfs.OS{}, name, datafile.Temporary) // The process is exiting, so a failure is not reported.
		}
	}
}
