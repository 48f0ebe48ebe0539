package testenv

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// Process is a child program that can be restarted, with the output of all its runs in one log file. The tests, the
// crossings, the benchmarks and `make up` use it for every long-lived process. It must be used by only one goroutine.
type Process struct {
	// Name identifies the process in messages.
	Name    string
	LogFile string
	// Detached lets the process outlive the program that starts it. Otherwise the kernel kills it when that program ends.
	Detached bool
	// Enter is called in place of cmd.Start if it is not nil, for example to enter a network namespace first.
	Enter func(*exec.Cmd) error

	cmd           *exec.Cmd
	ended         chan struct{} // ended is closed once cmd has been waited for.
	crashExpected bool
}

// Start runs cmd; any earlier run must have ended. Stdout and Stderr go to the log unless cmd sets them.
func (p *Process) Start(cmd *exec.Cmd) error {
	log, err := os.OpenFile(p.LogFile, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	if cmd.Stdout == nil {
		cmd.Stdout = log
	}
	if cmd.Stderr == nil {
		cmd.Stderr = log
	}
	if raceEnabled {
		cmd.Env = append(cmd.Environ(), "GORACE=halt_on_error=1 atexit_sleep_ms=0")
	}
	// With either Setpgid or Setsid, a signal to the parent's process group does not reach the child.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if p.Detached {
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	}
	start := p.Enter
	if start == nil {
		start = (*exec.Cmd).Start
	}
	started, ended := make(chan error), make(chan struct{})
	// This goroutine ends with the process. It locks its OS thread, because the kernel sends Pdeathsig when the thread
	// that started the child exits.
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(ended)
		err := start(cmd)
		started <- err
		if err == nil {
			_ = cmd.Wait() // The State method reports the outcome.
		}
	}()
	if err := <-started; err != nil {
		return err
	}
	p.cmd, p.ended = cmd, ended
	return nil
}

// PID returns the process id of the latest run.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Running reports whether the process has been started and has not ended.
func (p *Process) Running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return p.cmd != nil
	}
}

// State returns how the latest run ended. The process must not be running.
func (p *Process) State() *os.ProcessState { return p.cmd.ProcessState }

// Signal sends a signal, if the process runs.
func (p *Process) Signal(signal syscall.Signal) {
	if p.cmd != nil {
		_ = p.cmd.Process.Signal(signal) // The process may have ended already.
	}
}

// EndWithin waits up to limit for the process to end, and then kills it. It reports whether the process ended by
// itself.
func (p *Process) EndWithin(limit time.Duration) bool {
	if p.cmd == nil {
		return true
	}
	select {
	case <-p.ended:
		return true
	case <-time.After(limit):
		p.Kill()
		return p.State().Exited()
	}
}

// Kill ends the process with SIGKILL, if it runs. Its ports and files are free afterwards.
func (p *Process) Kill() {
	if p.cmd != nil {
		p.Signal(syscall.SIGKILL)
		<-p.ended
	}
}

// killWithChildren is like Kill, and also kills the group of a process that still runs. A child that Valkey has forked
// for a save would otherwise write to the test's folder while that is being removed.
func (p *Process) killWithChildren() {
	if p.Running() {
		_ = syscall.Kill(-p.PID(), syscall.SIGKILL) // The group may have ended meanwhile.
	}
	p.Kill()
}

// Stop sends SIGTERM and returns the exit code.
func (p *Process) Stop(t testing.TB) int {
	t.Helper()
	p.Signal(syscall.SIGTERM)
	return p.Wait(t)
}

// Wait waits for the process to end by itself and returns its exit code.
func (p *Process) Wait(t testing.TB) int {
	t.Helper()
	if !p.EndWithin(Patience) {
		t.Fatalf("testenv: %s did not end within %v", p.Name, Patience)
	}
	return p.State().ExitCode()
}
