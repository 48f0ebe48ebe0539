package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/traffic"
)

const (
	// taskMax is the timeout for running a task. It is longer than the task's own timeouts.
	taskMax     = 5 * time.Minute
	newPassword = "second"
	backupFile  = "backup.rdb"
	// laterKey is written after the backup, so a restore removes it.
	laterKey = tag + "later"
)

// task runs valkey-cli on the fleet, from the clients' host. A refusal is an error with the last lines of output.
func (t *trial) task(words ...string) error {
	_, err := t.runProgram(cliProgram, t.taskArguments(words), nil)
	return err
}

// fleetArguments returns the options with which valkey-cli finds the fleet.
func (t *trial) fleetArguments() []string {
	var sentinels []string
	for _, m := range t.machines {
		if m.sentinel != nil {
			sentinels = append(sentinels, m.sentinel.node.Addr)
		}
	}
	return append(t.access.cliOptions(), "--sentinel", strings.Join(sentinels, ","))
}

func (t *trial) taskArguments(words []string) []string {
	timeout := patience
	switch {
	case t.event.harm == operated:
		timeout = adviceEvery
	case t.mustSucceed():
		timeout = recoveryMax
	}
	return slices.Concat(t.fleetArguments(), words, []string{"--timeout", fmt.Sprint(timeout.Seconds())})
}

// watcher is called with a program's output so far, whenever that grows.
type watcher func(output []byte, program *os.Process)

// watchedOutput collects the output of cmd.
type watchedOutput struct {
	cmd   *exec.Cmd
	watch watcher
	text  []byte
}

func (w *watchedOutput) Write(p []byte) (int, error) {
	w.text = append(w.text, p...)
	if w.watch != nil {
		w.watch(w.text, w.cmd.Process)
	}
	return len(p), nil
}

// runProgram runs one of the programs under test on the clients' host, and returns its output. watch may be nil.
func (t *trial) runProgram(program string, args []string, watch watcher) (string, error) {
	ctx, cancel := context.WithTimeout(t.ctx, taskMax)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(t.bin, program), args...)
	cmd.Dir = t.access.host.Dir
	cmd.Env = append(os.Environ(), "VALKEYCLI_AUTH="+serverPassword, "VALKEYCLI_SENTINEL_AUTH="+sentinelPassword,
		"VALKEYCLI_NEW_AUTH="+newPassword)
	out := watchedOutput{cmd: cmd, watch: watch}
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = time.Second
	if err := t.access.host.Run(cmd); err != nil {
		return "", err
	}
	err := cmd.Wait()
	text := strings.TrimSpace(string(out.text))
	t.say("%s %v:\n%s", program, args, text)
	t.check(checkPanic, testenv.FindCrash(program, text))
	if err != nil {
		lines := strings.Split(text, "\n")
		return text, fmt.Errorf("%w: %s", err, strings.Join(lines[max(0, len(lines)-3):], "; "))
	}
	return text, nil
}

// effect reports whether a request has changed a server.
type effect func(server *process) (bool, error)

// judgeRequest checks that an operator's request has taken effect on all running servers, or on none if refusal is not
// nil. changed detects the effect, and may be nil.
func (t *trial) judgeRequest(refusal error, changed effect) {
	kind := checkTask
	if refusal != nil {
		kind = checkRefusal
		t.say("refused: %v", refusal)
		if t.mustSucceed() {
			t.check(checkTask, refusal)
		}
	}
	t.check(kind, t.await(patience, func() error {
		for _, m := range t.copies {
			if changed == nil || !m.server.Running() {
				continue
			}
			isChanged, err := changed(m.server)
			switch {
			case refusal != nil && err == nil && isChanged:
				return fmt.Errorf("%s has changed, although the task failed with %w", m.Name, refusal)
			case refusal == nil && (err != nil || !isChanged):
				return errors.Join(err, fmt.Errorf("the task succeeded, but %s has not changed", m.Name))
			}
		}
		return nil
	}))
}

// withDump loads a dump into a server outside the fleet, and calls read with that server until read succeeds.
func (t *trial) withDump(dump []byte, read func(reader *process) error) error {
	reader, err := t.newServer(t.access.host)
	if err != nil {
		return err
	}
	err = errors.Join(reader.configure("save \"\"\n"+t.oddSetting().config),
		os.WriteFile(filepath.Join(reader.Dir, dumpFile), dump, 0o644), reader.Start())
	if err == nil {
		err = testenv.Poll(t.ctx, patience, func() error { return read(reader) })
	}
	t.dismiss(reader)
	return errors.Join(err, os.RemoveAll(reader.Dir), os.Remove(reader.configFile))
}

// readDump returns the contents of a file that a task has written.
func (t *trial) readDump(name string) (c contents, err error) {
	dump, err := os.ReadFile(filepath.Join(t.access.host.Dir, name))
	if err != nil {
		return c, err
	}
	err = t.withDump(dump, func(reader *process) error {
		c, err = readContents(reader, nil)
		return err
	})
	return c, err
}

func backUp(t *trial) error {
	due := t.clients.Writes()
	refusal := t.task("backup", backupFile)
	t.judgeRequest(refusal, func(*process) (bool, error) {
		_, err := os.Stat(filepath.Join(t.access.host.Dir, backupFile))
		return err == nil, nil
	})
	if refusal != nil {
		return nil
	}
	dump, err := t.readDump(backupFile)
	if err == nil {
		err = errors.Join(t.state.data.verify(dump), describeLoss(history.Journal{Writes: due}.Audit(dump.journal).Lost))
	}
	if err != nil {
		t.check(checkLoss, fmt.Errorf("in the backup: %w", err))
	}
	return nil
}

func prepareRestore(t *trial) error {
	return errors.Join(t.task("backup", backupFile), t.write(command{"SET", laterKey, 1}))
}

func restore(t *trial) error {
	const replacedFile = "replaced.rdb"
	refusal := t.task("restore", backupFile, "--yes", "--save-to", replacedFile)
	if t.state.isMove() {
		// Refresh t.copies, the machines that hold the data, which change when the slot move ends. A failure here is reported
		// later, when the trial repairs the fleet.
		_ = t.await(patience, t.whole)
	}
	t.judgeRequest(refusal, func(server *process) (bool, error) {
		// The task skips a replica whose full disk keeps it from syncing with the primary. That replica's data is checked at
		// the end of the trial, once the disk has space again.
		if refusal == nil && t.state.name == fullDisk && server == t.victim.server && !t.victim.isPrimary() {
			return true, nil
		}
		reply, err := server.read(command{"EXISTS", laterKey})
		return err == nil && reply[0] == int64(0), err
	})
	if refusal != nil {
		return nil
	}
	replaced, err := t.readDump(replacedFile)
	t.check(checkLoss, err)
	t.replaced = replaced.journal
	return nil
}

func changeSetting(t *trial) error {
	const directive, wanted = "slowlog-max-len", "4321"
	t.judgeRequest(t.task("config", "set", directive, wanted), func(server *process) (bool, error) {
		reply, err := server.ask("CONFIG", "GET", directive)
		return strings.Contains(reply, wanted), err
	})
	return nil
}

func rotatePassword(t *trial) error {
	refusal := t.task("rotate-password")
	t.judgeRequest(refusal, func(server *process) (bool, error) { return accepts(server, newPassword) })
	if refusal != nil {
		return nil
	}
	t.judgeRequest(t.task("rotate-password", "--finish"), func(server *process) (bool, error) {
		accepted, err := accepts(server, serverPassword)
		return !accepted, err
	})
	return nil
}

func accepts(server *process, password string) (bool, error) {
	_, err := server.ask("AUTH", password)
	if traffic.ErrorCode(err) == "WRONGPASS" {
		return false, nil
	}
	return err == nil, err
}

// roll runs the task `rolling`. For each machine, the task's --exec command creates a file and waits for it to vanish;
// roll restarts the machine and then removes the file.
func roll(t *trial) (trouble error) {
	done := make(chan error, 1)
	// This goroutine ends with the task, for which the loop waits.
	go func() {
		done <- t.task("rolling", "--yes", "--exec", "touch {host}; while [ -e {host} ]; do sleep 0.2; done")
	}()
	for {
		select {
		case refusal := <-done:
			var restarted effect
			if refusal == nil { // A task that failed may have stopped after any machine.
				restarted = func(server *process) (bool, error) { return server.Starts > 1, nil }
			}
			t.judgeRequest(refusal, restarted)
			return trouble
		case <-time.After(pollEvery):
		}
		for _, m := range t.machines {
			request := filepath.Join(t.access.host.Dir, m.IP.String())
			if _, err := os.Stat(request); err == nil {
				t.say("restarting %s", m.Name)
				m.stop(syscall.SIGTERM)
				trouble = errors.Join(trouble, startAll(m.processes()), os.Remove(request))
			}
		}
	}
}
