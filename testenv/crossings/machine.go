package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

// stopMax is how long a process may take to end before it is killed, as by a service manager.
const stopMax = 15 * time.Second

// machine is a host with a server, and perhaps a sentinel.
type machine struct {
	*lab.Host
	server, sentinel *process
	// disk is nil unless the trial has an operator or a power cut.
	disk *disk
	// isolated says that the machine is cut off from the others. Clients still reach it.
	isolated atomic.Bool
}

func (m *machine) processes() []*process {
	if m.sentinel == nil {
		return []*process{m.server}
	}
	return []*process{m.server, m.sentinel}
}

func (m *machine) stop(signal syscall.Signal) {
	for _, p := range m.processes() {
		p.stop(signal)
	}
}

func (m *machine) isPrimary() bool {
	info, err := m.server.info()
	return err == nil && info["role"] == "master"
}

// process is a server, sentinel or front port, across all its restarts. Only the trial's goroutine starts and stops it.
type process struct {
	child testenv.Process
	node  *ha.Node
	// stem is the common prefix of the paths of its configuration file, log and data folder.
	stem    string
	program string
	// arguments, if not nil, are passed instead of the configuration file.
	arguments []string
	// wrapper is a command prefix that execs the program, so the process id stays the same.
	wrapper []string
	// tracing holds the options of an strace to attach at each start, or nil. tracer is the running strace.
	tracing []string
	tracer  *exec.Cmd
	// clockShift is how far the process's wall clock is ahead. It is applied again after each start.
	clockShift time.Duration
	// mayGiveUp allows the process to exit with status 1, because its disk gives it a documented reason to.
	mayGiveUp bool
	// damaged says that the server's AOF is corrupt, and must be deleted before a restart if the server has exited over
	// it.
	damaged bool
	starts  int
	// death describes the first exit that the trial did not cause.
	death error
	// exited says that the process has ever ended by itself, even where it may.
	exited bool
	// wanted is false while the trial wants the process to be down.
	wanted bool
}

func (p *process) dataDir() string { return p.stem + "-data" }

func appendTo(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
}

// configure adds lines to the configuration file.
func (p *process) configure(lines string) error {
	file, err := appendTo(p.stem + ".conf")
	if err != nil {
		return err
	}
	_, err = file.WriteString(lines)
	return errors.Join(err, file.Close())
}

// start runs the program, unless it is running.
func (p *process) start() error {
	if p.running() {
		return nil
	}
	p.stop(syscall.SIGKILL)
	arguments := p.arguments
	if arguments == nil {
		arguments = []string{p.stem + ".conf"}
	}
	args := slices.Concat(p.wrapper, []string{p.program}, arguments)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = p.dataDir()
	if err := p.child.Start(cmd); err != nil {
		return err
	}
	p.wanted = true
	p.starts++
	return errors.Join(p.attachTracer(), p.shiftClock())
}

func (p *process) shiftClock() error {
	if p.clockShift == 0 {
		return nil
	}
	// A start can return before the kernel has mapped the new program's vDSO.
	return testenv.Poll(context.Background(), patience, func() error {
		err := p.child.ShiftClock(p.clockShift)
		if !p.running() { // The process may have exited right after its start.
			return nil
		}
		return err
	})
}

func (p *process) attachTracer() error {
	if p.tracing == nil {
		return nil
	}
	tracer := exec.Command("strace", append([]string{fmt.Sprint("--attach=", p.child.PID())}, p.tracing...)...)
	if err := tracer.Start(); err != nil {
		return err
	}
	p.tracer = tracer
	return nil
}

func (p *process) detachTracer() {
	if p.tracer != nil {
		_ = p.tracer.Process.Signal(syscall.SIGTERM) // strace may have ended along with the process.
		_ = p.tracer.Wait()
		p.tracer = nil
	}
}

func startAll(processes []*process) (err error) {
	for _, p := range processes {
		err = errors.Join(err, p.start())
	}
	return err
}

func (p *process) running() bool { return p.child.Running() }

// stop ends the process, and records a death if it had ended by itself or fails while it shuts down.
func (p *process) stop(signal syscall.Signal) {
	if !p.wanted {
		return
	}
	wasRunning := p.running()
	p.child.Signal(signal)
	if signal == syscall.SIGKILL && p.tracer != nil {
		_ = p.tracer.Process.Kill() // strace would hold a dying thread until its delay is over.
	}
	p.child.EndWithin(stopMax)
	if wasRunning {
		// As a service manager would, end the children that Valkey forks for its snapshots. Usually there is none.
		_ = syscall.Kill(-p.child.PID(), syscall.SIGKILL)
	}
	p.detachTracer()
	status := p.child.State()
	died := !wasRunning || status.ExitCode() > 0
	p.exited = p.exited || died
	gaveUp := p.mayGiveUp && status.ExitCode() == 1
	if died && !gaveUp && p.death == nil {
		p.death = fmt.Errorf("%s has ended by itself (%v)", p.node.Name, status)
	}
	p.wanted = false
}
