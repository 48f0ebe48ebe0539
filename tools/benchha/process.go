package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"valkey/testenv/ha"
)

// process is a program on a loopback port, for measurements that need no ha.Fleet.
type process struct {
	ha.Node
	port    string
	env     []string  // more of its environment
	command *exec.Cmd // nil while it does not run
}

func newProcess(port int) *process {
	return &process{Node: ha.Node{Addr: "127.0.0.1:" + strconv.Itoa(port)}, port: strconv.Itoa(port)}
}

// start runs a program, which logs to a file in dir. It ends with this process at the latest.
func (p *process) start(dir, program string, args ...string) error {
	log, err := os.OpenFile(filepath.Join(dir, p.port+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	c := exec.Command(program, args...)
	c.Env = append(os.Environ(), p.env...)
	c.Stdout = log
	c.Stderr = log
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := c.Start(); err != nil {
		return err
	}
	p.command, p.PID = c, c.Process.Pid
	return nil
}

// startServer runs the server of a folder of binaries. It keeps nothing on disk.
func (p *process) startServer(dir, bin string, args ...string) error {
	return p.start(dir, filepath.Join(bin, "valkey-server"), append([]string{
		"--port", p.port, "--bind", "127.0.0.1", "--dir", dir, "--dbfilename", p.port + ".rdb", "--save", "",
		"--repl-diskless-sync-delay", "0", "--repl-diskless-load", "swapdb",
	}, args...)...)
}

// startSentinel runs one of our sentinels with these lines in its file.
func (p *process) startSentinel(dir string, o options, lines string) error {
	file := filepath.Join(dir, p.port+".conf")
	if err := os.WriteFile(file, []byte("bind 127.0.0.1\nport "+p.port+"\n"+lines), 0o644); err != nil {
		return err
	}
	return p.start(dir, filepath.Join(o.ours, "valkey-sentinel"), file)
}

// kill sends SIGKILL to all at once, and then waits for them.
func kill(all ...*process) {
	for _, p := range all {
		if p.command != nil {
			_ = p.command.Process.Kill() // it may have ended by itself
		}
	}
	for _, p := range all {
		if p.command != nil {
			_, p.command = p.command.Wait(), nil
		}
	}
}

// await repeats a check until it finds nothing wrong.
func await(ctx context.Context, every time.Duration, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, healthyMax)
	defer cancel()
	for {
		why := check()
		if why == nil {
			return nil
		}
		if err := pause(ctx, every); err != nil {
			return fmt.Errorf("%w: %w", err, why)
		}
	}
}

// answers is a check for await.
func (p *process) answers() error {
	_, err := ha.Ask(&p.Node, time.Second, "PING")
	return err
}
