package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// process is a program on a loopback port, for measurements that need no ha.Fleet.
type process struct {
	ha.Node
	child testenv.Process
	port  string
	// env holds additional environment variables.
	env []string
}

func newProcess(port int) *process {
	return &process{Node: ha.Node{Addr: "127.0.0.1:" + strconv.Itoa(port)}, port: strconv.Itoa(port)}
}

// start runs a program, which logs to a file in dir.
func (p *process) start(dir, program string, args ...string) error {
	c := exec.Command(program, args...)
	c.Env = append(os.Environ(), p.env...)
	p.child.LogFile = filepath.Join(dir, p.port+".log")
	if err := p.child.Start(c); err != nil {
		return err
	}
	p.PID = p.child.PID()
	return nil
}

// startServer starts the valkey-server in the folder bin, without persistence.
func (p *process) startServer(dir, bin string, args ...string) error {
	return p.start(dir, filepath.Join(bin, "valkey-server"), append([]string{
		"--port", p.port, "--bind", "127.0.0.1", "--dir", dir, "--dbfilename", p.port + ".rdb", "--save", "",
		"--repl-diskless-sync-delay", "0", "--repl-diskless-load", "swapdb",
	}, args...)...)
}

// startSentinel starts one of our sentinels, with lines added to its config file.
func (p *process) startSentinel(dir string, o options, lines string, args ...string) error {
	file := filepath.Join(dir, p.port+".conf")
	if err := os.WriteFile(file, []byte("bind 127.0.0.1\nport "+p.port+"\n"+lines), 0o644); err != nil {
		return err
	}
	return p.start(dir, filepath.Join(o.ours, "valkey-sentinel"), append([]string{file}, args...)...)
}

// kill sends SIGKILL to all at once, and then waits for them.
func kill(all ...*process) {
	for _, p := range all {
		p.child.Signal(syscall.SIGKILL)
	}
	for _, p := range all {
		p.child.Kill()
	}
}

// await polls check at the given interval until it returns nil, for at most failoverMax.
func await(ctx context.Context, every time.Duration, check func() error) error {
	return testenv.PollEvery(ctx, failoverMax, every, check)
}

// answers returns nil if the process replies to PING.
func (p *process) answers() error {
	_, err := ha.Ask(&p.Node, time.Second, "PING")
	return err
}
