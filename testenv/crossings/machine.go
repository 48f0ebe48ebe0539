package main

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

// stopMax is how long a process may take to end before it is killed, as by a service manager.
const stopMax = 15 * time.Second

// machine is a host with a server, and perhaps a sentinel.
type machine struct {
	*lab.Host
	server, sentinel *process
	// disk is the server's data folder. It is a file system of its own if the state or the event has formatted it.
	disk *lab.Disk
	// held is the set of the clients' numbered writes ever seen in the disk's files, except those that the operator has
	// removed by hand.
	held map[int64]bool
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
		p.End(signal)
	}
}

func (m *machine) isPrimary() bool {
	info, err := m.server.info()
	return err == nil && info["role"] == "master"
}

// leads reports whether the server is a strict primary that takes commands.
func (m *machine) leads() bool {
	info, err := m.server.info()
	return err == nil && info["role"] == "master" && info["sync_state"] == "leading"
}

// process is a server, sentinel or front port. Only the trial's goroutine starts and stops it. Its data is in Dir.
type process struct {
	*lab.Service
	node       *ha.Node
	configFile string
	// mayGiveUp allows the process to exit with status 1, because its disk gives it a documented reason to. That does not
	// excuse the first earlyDeaths of its Deaths.
	mayGiveUp   bool
	earlyDeaths int
	// damaged says that the server's AOF is corrupt, and must be deleted before a restart if the server has exited over
	// it.
	damaged bool
}

func appendTo(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
}

// configure adds lines to the configuration file.
func (p *process) configure(lines string) error {
	file, err := appendTo(p.configFile)
	if err != nil {
		return err
	}
	_, err = file.WriteString(lines)
	return errors.Join(err, file.Close())
}

// omit removes lines from the configuration file.
func (p *process) omit(lines []string) error {
	text, err := os.ReadFile(p.configFile)
	if err != nil {
		return err
	}
	return os.WriteFile(p.configFile, []byte(lab.WithoutLines(string(text), lines)), 0o644)
}

func startAll(processes []*process) (err error) {
	for _, p := range processes {
		err = errors.Join(err, p.Start())
	}
	return err
}

func (p *process) allowGivingUp() {
	if !p.mayGiveUp {
		p.mayGiveUp, p.earlyDeaths = true, len(p.Deaths)
	}
}

// death describes the first exit that the trial has neither caused nor allowed.
func (p *process) death() error {
	for i, status := range p.Deaths {
		if !p.mayGiveUp || i < p.earlyDeaths || status.ExitCode() != 1 {
			return fmt.Errorf("%s has ended by itself (%v)", p.Name, status)
		}
	}
	return nil
}
