package sentinel

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"valkey/internal/wake"
	"valkey/sentinel/monitor"
	"valkey/sentinel/scripts"
)

// scripting runs the operator's notification and reconfiguration scripts. The sentinel's lock guards queue. The child
// processes belong to runScripts, because starting one takes too long to hold the lock.
type scripting struct {
	queue *scripts.Queue
	// changed wakes runScripts when the queue has new work. Its capacity is 1.
	changed chan struct{}

	children map[*scripts.Job]*os.Process
	// exits has capacity for every script that can run at once, so a send never blocks.
	exits chan scriptExit
}

// scriptExit is how a script's process ended: with an exit code, or by a signal.
type scriptExit struct {
	job          *scripts.Job
	code, signal int
}

// execFailed is the exit code of a program that could not be run, as in Valkey.
const execFailed = 2

func newScripting(report func(monitor.Emit)) scripting {
	return scripting{
		queue: scripts.New(report), changed: make(chan struct{}, 1),
		children: map[*scripts.Job]*os.Process{}, exits: make(chan scriptExit, 2*scripts.RunningMax),
	}
}

// queueScript schedules a script to run.
func (s *Sentinel) queueScript(script monitor.Script) {
	if j := s.scripting.queue.Add(script, s.now()); j != nil {
		s.log.Warn().Str("path", j.Path).Strs("args", j.Args).
			Msg("Too many scripts are waiting, so the oldest is dropped. SENTINEL PENDING-SCRIPTS shows which ones hang")
	}
	wake.Up(s.scripting.changed)
}

// timeScripts applies new values for the scripts' timeout and retry delay.
func (s *Sentinel) timeScripts(t monitor.Timings) {
	s.scripting.queue.SetTimings(t)
	wake.Up(s.scripting.changed)
}

// runScripts starts scripts and kills overdue ones until ctx ends. Scripts that are running at that point are left
// running.
func (s *Sentinel) runScripts() {
	v := &s.scripting
	due := time.NewTimer(time.Hour)
	defer due.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-v.changed:
		case <-due.C:
		case e := <-v.exits:
			delete(v.children, e.job)
			s.enter()
			v.queue.Ended(e.job, e.code, e.signal, s.now())
			s.leave()
		}
		s.enter()
		for _, j := range v.queue.Overdue(s.now()) {
			_ = v.children[j].Kill() // The process may have exited already.
		}
		next := v.queue.Next(s.now())
		if at, ok := v.queue.Deadline(); ok {
			due.Reset(at - s.now())
		}
		s.leave()
		if next != nil {
			s.startScript(next)
		}
	}
}

// startScript starts a script with the sentinel's environment and working folder, and no open file but the standard
// three.
func (s *Sentinel) startScript(j *scripts.Job) {
	v := &s.scripting
	cmd := &exec.Cmd{
		Path: j.Path, Args: append([]string{j.Path}, j.Args...), Dir: s.config.Dir, Stdout: os.Stdout, Stderr: os.Stderr,
	}
	if !filepath.IsAbs(cmd.Path) {
		cmd.Path = filepath.Join(cmd.Dir, cmd.Path) // A relative path is never looked up in PATH.
	}
	err := cmd.Start()
	s.enter()
	defer s.leave()
	defer wake.Up(v.changed) // The queue's deadline may have changed.
	switch {
	case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.ENOMEM), errors.Is(err, syscall.EMFILE):
		v.queue.Postpone(j, s.now())
	case err != nil:
		v.queue.Ended(j, execFailed, 0, s.now())
	default:
		v.queue.Started(j, cmd.Process.Pid)
		v.children[j] = cmd.Process
		go func() { v.exits <- waitScript(j, cmd) }() // The goroutine ends when the script exits.
	}
}

func waitScript(j *scripts.Job, cmd *exec.Cmd) scriptExit {
	_ = cmd.Wait() // cmd.ProcessState has the outcome.
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return scriptExit{job: j, signal: int(status.Signal())}
	}
	return scriptExit{job: j, code: cmd.ProcessState.ExitCode()}
}

// pendingScripts answers PENDING-SCRIPTS.
func pendingScripts(c *call) error {
	jobs := c.s.scripting.queue.Jobs()
	now := c.s.now()
	w := c.Reply
	w.Array(len(jobs))
	for _, j := range jobs {
		w.Map(5)
		w.BulkString("argv")
		w.Array(1 + len(j.Args))
		w.BulkString(j.Path)
		for _, a := range j.Args {
			w.BulkString(a)
		}
		state := "scheduled"
		period := "run-delay"
		t := max(j.At-now, 0)
		if j.Running {
			state = "running"
			period = "run-time"
			t = now - j.At
		}
		w.BulkString("flags")
		w.BulkString(state)
		w.BulkString("pid")
		w.BulkInt(int64(j.PID))
		w.BulkString(period)
		w.BulkInt(t.Milliseconds())
		w.BulkString("retry-num")
		w.BulkInt(int64(j.Tries))
	}
	return nil
}
