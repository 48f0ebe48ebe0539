package core

import "valkey/internal/clock"

// Shutdown is the state of a shutdown in progress, which waits, with writes paused, until the replicas have the whole
// stream. The zero value is a server that keeps running.
type Shutdown struct {
	// UntilMs is when the wait for replicas times out. It is 0 while there is no such wait.
	UntilMs clock.Instant
	// Done is set once the data has been saved; nothing may change it afterwards.
	Done bool
}

// Ending is the server state from which the steps of a shutdown are decided.
type Ending struct {
	// Signalled is set if a signal has requested a shutdown.
	Signalled bool
	// Lagging is set if there is something to wait for, such as a replica that lacks part of the stream.
	Lagging bool
	// Scripting is set while a script is running, whose changes may be incomplete.
	Scripting bool
	Loading   bool
	// Paused is set while DEBUG has paused the server's background work.
	Paused bool
}

// ShutdownStep is what the shell must do next in a shutdown.
type ShutdownStep int

// The results of [Shutdown.Begin] and [Shutdown.Next].
const (
	Serve        ShutdownStep = iota // Do nothing: keep serving, or keep waiting.
	ObeySignal                       // Call Begin, with the options that are configured for the signal.
	StopScript                       // Stop the running script, so that the signal can be obeyed.
	AwaitReplica                     // Pause writes, and ask the replicas for their offsets.
	Finish                           // Save the data; then set Done, or call Cancel on failure.
)

// Begin returns the first step of a shutdown that has just been requested. With a timeoutMs of 0 it does not wait for
// replicas.
func (s *Shutdown) Begin(e Ending, timeoutMs int64, nowMs clock.Instant) ShutdownStep {
	switch {
	case s.UntilMs != 0:
		return Serve
	case timeoutMs == 0 || !e.Lagging:
		return Finish
	}
	s.UntilMs = nowMs.AddMs(timeoutMs)
	return AwaitReplica
}

// Next returns what the server should do now about shutting down. It is called after each batch of commands.
func (s *Shutdown) Next(e Ending, nowMs clock.Instant) ShutdownStep {
	switch waits := s.UntilMs != 0; {
	case s.Done, e.Paused:
		return Serve
	case waits && (nowMs >= s.UntilMs || !e.Lagging):
		return Finish
	case waits, !e.Signalled:
		return Serve
	case e.Scripting && !e.Loading:
		return StopScript
	}
	return ObeySignal
}

// Cancel abandons the shutdown. It reports whether writes had been paused to wait for replicas.
func (s *Shutdown) Cancel() (waited bool) {
	waited, s.UntilMs = s.UntilMs != 0, 0
	return waited
}

// Saves reports whether the shutdown saves the data, given its SAVE and NOSAVE options and whether there are save
// points. Nothing is saved during a load, since partial data must not overwrite a complete file.
func (e Ending) Saves(save, noSave, savePoints bool) bool {
	return !e.Loading && (save || savePoints && !noSave)
}
