package server

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
)

// stacksBytes limits the size of the goroutine stack dump in a report.
const stacksBytes = 1 << 20

// stacks writes what every goroutine is doing to the log.
func (s *Server) stacks(title string) {
	buf := make([]byte, stacksBytes)
	buf = buf[:runtime.Stack(buf, true)]
	s.log.Warn().Msg("------ STACK TRACE (" + title + ") ------")
	for line := range strings.Lines(string(buf)) {
		s.log.Warn().Msg(strings.TrimRight(line, "\n"))
	}
	s.log.Warn().Msg("------ STACK TRACE DONE ------")
}

// crashCode is the exit code of a panic.
const crashCode = 2

// reportCrash is deferred wherever commands run. It logs a panic, including an invalid memory access, with the stacks
// of all goroutines, and exits.
func (s *Server) reportCrash() {
	v := recover()
	if v == nil {
		return
	}
	what := fmt.Sprintf("panic: %v", v)
	if err, ok := v.(runtime.Error); ok && strings.Contains(err.Error(), "invalid memory address") {
		what = fmt.Sprintf("signal: %d (%v)", syscall.SIGSEGV, v)
	}
	// Matched by Valkey's tests: "crashed by signal".
	s.log.Error().Msgf("Valkey %s crashed by %s", s.facts.Version, what)
	s.stacks("crash")
	os.Exit(crashCode) // Panicking again would repeat the report, and run deferred calls on broken state.
}

// onCrashSignals logs all goroutine stacks on SIGALRM and on SIGABRT. SIGABRT then kills the process. It returns when
// ctx ends.
func (s *Server) onCrashSignals(ctx context.Context) {
	ch := make(chan os.Signal, 1)
	signal.Notify(ch, syscall.SIGABRT, syscall.SIGALRM)
	defer signal.Stop(ch)
	for {
		select {
		case <-ctx.Done():
			return
		case sig := <-ch:
			if sig == syscall.SIGALRM {
				// Matched by Valkey's tests: the whole text.
				s.log.Warn().Msg("Received SIGALRM")
				s.stacks("SIGALRM")
				continue
			}
			// Matched by Valkey's tests: "crashed by signal".
			s.log.Error().Msgf("Valkey %s crashed by signal: %d", s.facts.Version, syscall.SIGABRT)
			s.stacks("SIGABRT")
			signal.Reset(syscall.SIGABRT)
			_ = syscall.Kill(os.Getpid(), syscall.SIGABRT) // A process may always signal itself.
		}
	}
}
