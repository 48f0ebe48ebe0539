package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/testenv"
)

// Service is a program on a host of a [Bridge], across all its restarts. It must be used by one goroutine at a time.
type Service struct {
	testenv.Process
	// Command is the program and its arguments, for the next start.
	Command []string
	// Wrapper is a command prefix that execs the program, so the process id stays the same.
	Wrapper []string
	// Dir and Env are as in [exec.Cmd].
	Dir string
	Env []string
	// StopMax is how long the program may take to end before it is killed, as by a service manager.
	StopMax time.Duration
	// Starts counts the runs.
	Starts int
	// Deaths has the runs that ended by themselves, or failed while they shut down. Start and End add to it.
	Deaths []*os.ProcessState

	// wanted is true from Start until End.
	wanted bool
	// clockShift and fsyncDelay are applied again after each start.
	clockShift, fsyncDelay time.Duration
	// tracer is the strace that delays the fsyncs, or nil.
	tracer *exec.Cmd
}

// NewService returns a service that has not been started. Its output goes to name.log in the host's folder.
func (h *Host) NewService(name string, command ...string) *Service {
	return &Service{
		Process: testenv.Process{Name: h.Name + "-" + name, LogFile: h.Path(name + ".log"), Enter: h.Run},
		Command: command, StopMax: testenv.Patience,
	}
}

// Wanted reports whether the service has been started and not ended, even if it has died since.
func (s *Service) Wanted() bool { return s.wanted }

// Start runs the program, unless it is running.
func (s *Service) Start() error {
	if s.Running() {
		return nil
	}
	s.Kill()
	args := slices.Concat(s.Wrapper, s.Command)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Env = s.Dir, s.Env
	if err := s.Process.Start(cmd); err != nil {
		return err
	}
	s.wanted = true
	s.Starts++
	if s.clockShift != 0 {
		if err := s.ShiftClock(s.clockShift); err != nil {
			return err
		}
	}
	return s.DelayFsyncs(s.fsyncDelay)
}

// End sends a signal, and reports whether the program has ended within StopMax. Either way it is gone afterwards.
func (s *Service) End(signal syscall.Signal) (inTime bool) {
	if !s.wanted {
		return true
	}
	wasRunning := s.Running()
	s.Signal(signal)
	if signal == syscall.SIGKILL && s.tracer != nil {
		_ = s.tracer.Process.Kill() // strace would hold a dying thread until its delay is over.
	}
	inTime = s.EndWithin(s.StopMax)
	if wasRunning {
		// As a service manager would, end the children that Valkey forks for its snapshots. Usually there is none.
		_ = syscall.Kill(-s.PID(), syscall.SIGKILL)
	}
	s.detachTracer()
	if !wasRunning || s.State().ExitCode() > 0 {
		s.Deaths = append(s.Deaths, s.State())
	}
	s.wanted = false
	return inTime
}

// Kill is End with SIGKILL.
func (s *Service) Kill() { s.End(syscall.SIGKILL) }

// Freeze stops the program, if it runs, until Thaw or Kill.
func (s *Service) Freeze() { s.Signal(syscall.SIGSTOP) }

// Thaw lets a frozen program continue.
func (s *Service) Thaw() { s.Signal(syscall.SIGCONT) }

// AwaitReady repeats try until it succeeds. It fails at once if the program has ended.
func (s *Service) AwaitReady(ctx context.Context, try func() error) error {
	err := s.whileRunning(ctx, try)
	if !s.Running() {
		return fmt.Errorf("%s has exited:\n%s", s.Name, s.LogTail())
	}
	return err
}

// Confine makes later runs start in a cgroup with a memory limit. Call release once the service has ended.
func (s *Service) Confine(bytes int) (release func() error, err error) {
	group, err := testenv.NewMemoryGroup(bytes)
	if err != nil {
		return nil, err
	}
	s.Wrapper = append(s.Wrapper, "sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, group)
	return func() error {
		// The removal fails until a killed server's children have ended too.
		return testenv.Poll(context.Background(), testenv.Patience, func() error { return os.Remove(group) })
	}, nil
}

// ShiftClock sets how far the program's wall clock is ahead, also for later runs.
func (s *Service) ShiftClock(ahead time.Duration) error {
	s.clockShift = ahead
	// A start can return before the kernel has mapped the new program's vDSO.
	return s.whileRunning(context.Background(), func() error { return s.Process.ShiftClock(ahead) })
}

// DelayFsyncs makes every fsync take longer, also in later runs. Zero ends that. It needs strace.
func (s *Service) DelayFsyncs(delay time.Duration) error {
	s.detachTracer()
	s.fsyncDelay = delay
	if delay == 0 || !s.Running() {
		return nil
	}
	tracer := exec.Command("strace", fmt.Sprint("--attach=", s.PID()), "--follow-forks", "--trace=fsync,fdatasync",
		fmt.Sprint("--inject=fsync,fdatasync:delay_enter=", delay.Microseconds()))
	if err := tracer.Start(); err != nil {
		return err
	}
	s.tracer = tracer
	return s.whileRunning(context.Background(), func() error {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PID()))
		if strings.Contains(string(status), "TracerPid:\t0\n") {
			return errors.New("strace has not attached")
		}
		return err
	})
}

func (s *Service) detachTracer() {
	if s.tracer != nil {
		_ = s.tracer.Process.Signal(syscall.SIGTERM) // strace may have ended along with the process.
		_ = s.tracer.Wait()
		s.tracer = nil
	}
}

// whileRunning repeats try until it succeeds, or the program has ended.
func (s *Service) whileRunning(ctx context.Context, try func() error) error {
	return testenv.Poll(ctx, testenv.Patience, func() error {
		if !s.Running() {
			return nil
		}
		return try()
	})
}
