package core

import "valkey/internal/clock"

// Shutdown is the end of a server on its way: it waits, while writes are held back, until the replicas have everything.
// The zero value is a server that keeps running.
type Shutdown struct {
	UntilMs clock.Instant // when the wait for replicas ends; 0 while there is none
	Done    bool          // the data is safe: nothing may change it any more
}

// Ending is how the server stands when its end is decided.
type Ending struct {
	Signalled bool // a signal asks for the end
	Lagging   bool // a replica lacks a part of the stream
	Scripting bool // a script is in the middle of its changes
	Loading   bool
	Paused    bool // background work is
}

// ShutdownStep is what comes next of a shutdown.
type ShutdownStep int

// The steps.
const (
	Serve        ShutdownStep = iota // or keep waiting
	ObeySignal                       // Begin, with the options that are configured for it
	StopScript                       // before the signal is obeyed
	AwaitReplica                     // hold writers back, and ask the replicas how far they are
	Finish                           // make the data safe; then set Done, or Cancel
)

// Begin decides when the end is asked for. With a timeout of 0 it does not wait.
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

// Next decides at the end of a batch.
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

// Cancel keeps the server running. It reports whether writers were held back.
func (s *Shutdown) Cancel() (waited bool) {
	waited, s.UntilMs = s.UntilMs != 0, 0
	return waited
}

// Saves reports whether the data is saved at the end, given the options and whether there are save points. Half of the
// data must not replace the whole, so nothing is saved during a load.
func (e Ending) Saves(save, noSave, savePoints bool) bool {
	return !e.Loading && (save || savePoints && !noSave)
}
