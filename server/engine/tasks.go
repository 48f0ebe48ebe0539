package engine

import (
	"slices"

	"valkey/frontend/session"
)

// Task is the long part of a command on a huge value: what it reads or builds before it takes effect. Slices of it run
// between batches. Its client waits; other clients are served as if the command had not arrived yet. When the task is
// done, the command runs again from its beginning and uses the result. So permissions, the server's role, memory and
// keys are checked at that time, and the effects and events of the command are ordered there.
type Task interface {
	// Step processes about so many elements and reports whether there are more. Other tasks may have run before the first
	// call, and commands between any two.
	Step(elements int) (more bool)
	// End releases what the task holds, whether the command has used it or not.
	End()
}

// tasks are the tasks of all clients.
type tasks struct {
	waiting []clientTask                   // in order of arrival; the first one is stepped until it is done
	obeyed  clientTask                     // of the primary's stream, which steps it itself
	outside map[*session.Client]clientTask // that goroutines work on
	done    clientTask                     // its command is running
}

type clientTask struct {
	Task
	client  *session.Client
	release func() // of the command's arguments; nil if they are a copy
}

func (t clientTask) end() {
	t.End()
	if t.release != nil {
		t.release()
	}
}

// retainer is a session.Link that can leave a huge request where it was received: see netloop.Conn.Retain.
type retainer interface {
	Retain(size int) (release func())
}

const (
	// taskElements is how many elements a step gets, taskSteps how many steps a slice has at most.
	taskElements = 16
	taskSteps    = 32
	// taskSliceNs is the time after which a slice begins no further step.
	taskSliceNs = 300_000
)

// MayDefer reports whether the command may leave its long part to a task. It may not in EXEC, in scripts, in the
// append-only file, and after CLIENT REPLY SKIP, which would not cover its second run.
func (c *Call) MayDefer() bool {
	cl := c.Client
	return !cl.DenyBlocking && (!cl.Obeyed || cl.Link != nil) && cl.Reply != session.ReplySkip
}

// Defer blocks the client until a task is done; the command then runs again. The handler returns nil without a reply.
func (c *Call) Defer(t Task) {
	if c.Client.Class() == session.ClassPrimary {
		c.tasks.obeyed = c.blockFor(t)
		return
	}
	c.tasks.waiting = append(c.tasks.waiting, c.blockFor(t))
}

// DeferOutside is Defer for a task that a goroutine works on, and that is never stepped. The goroutine calls finish
// through Workers.Locked. If the client has left by then, the task has been ended and finish does nothing.
func (c *Call) DeferOutside(t Task) (finish func()) {
	e, waiting := c.Engine, c.blockFor(t)
	if e.tasks.outside == nil {
		e.tasks.outside = map[*session.Client]clientTask{}
	}
	e.tasks.outside[waiting.client] = waiting
	return func() {
		if e.tasks.outside[waiting.client].Task == t {
			delete(e.tasks.outside, waiting.client)
			e.finishTask(waiting)
		}
	}
}

func (c *Call) blockFor(t Task) clientTask {
	cl, b := c.Client, &session.Block{Kind: session.BlockTask, StartedNs: c.StartNs}
	var release func()
	b.Argv, cl.ArgvBytes, release = c.keepArgv(true)
	cl.Block = b
	return clientTask{t, cl, release}
}

// keepArgv returns arguments that outlive the batch, with their size. Those of a huge request stay where they were
// received, until release, if inPlace allows; the others are a copy, and release is nil.
func (c *Call) keepArgv(inPlace bool) (argv [][]byte, size int, release func()) {
	// A command that has waited has no size, and is a copy already.
	if r, ok := c.Client.Link.(retainer); ok && inPlace && c.Size > 0 {
		if release = r.Retain(c.Size); release != nil {
			return slices.Clone(c.Argv), c.Size, release
		}
	}
	argv, size = session.CopyArgv(c.Argv)
	return argv, size, nil
}

// Deferred returns the finished task of the command, or nil.
func (c *Call) Deferred() Task {
	if t := &c.tasks.done; t.client == c.Client {
		return t.Task
	}
	return nil
}

// stepTasks runs a slice of the first task, and its command once the task is done. It reports whether tasks are left.
func (e *Engine) stepTasks() (more bool) {
	t := &e.tasks
	if len(t.waiting) == 0 {
		return false
	}
	first := t.waiting[0]
	if e.stepTask(first) {
		return true
	}
	t.waiting = slices.Delete(t.waiting, 0, 1)
	e.finishTask(first)
	return len(t.waiting) > 0
}

// StreamBusy reports whether a command of the primary's stream waits for its task.
func (e *Engine) StreamBusy() bool { return e.tasks.obeyed.Task != nil }

// StepStream runs a slice of that task, if there is one, and reports whether there is more. The caller executes the
// stream. The command takes effect in the last slice, so the caller can count it under the same hold of the lock.
func (e *Engine) StepStream() (more bool) {
	t := e.tasks.obeyed
	if t.Task == nil {
		return false
	}
	if e.stepTask(t) {
		return true
	}
	e.tasks.obeyed = clientTask{}
	e.finishTask(t)
	return false
}

func (e *Engine) stepTask(t clientTask) (more bool) {
	start := e.Monotonic()
	for range taskSteps {
		if more = t.Step(taskElements); !more || e.Monotonic()-start >= taskSliceNs {
			break
		}
	}
	e.settle()
	return more
}

// finishTask runs the command of a task that is done, and is in no list any more.
func (e *Engine) finishTask(t clientTask) {
	e.tasks.done = t
	e.rerun([]*session.Client{t.client}, session.BlockTask)
	e.tasks.done = clientTask{}
	t.end()
	e.settle()
}

// dropTask ends the task of a client that no longer waits.
func (e *Engine) dropTask(cl *session.Client) {
	t := &e.tasks
	if t.obeyed.client == cl {
		t.obeyed.end()
		t.obeyed = clientTask{}
	} else if outside, ok := t.outside[cl]; ok {
		outside.end()
		delete(t.outside, cl)
	} else if i := slices.IndexFunc(t.waiting, func(o clientTask) bool { return o.client == cl }); i >= 0 {
		t.waiting[i].end()
		t.waiting = slices.Delete(t.waiting, i, i+1)
	}
	e.settle()
}
