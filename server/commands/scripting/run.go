package scripting

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/lua"
)

// run is the state of the running script or function.
type run struct {
	engine.Script
	program
	scripts *Scripts
	// call is the EVAL or FCALL being served, or nil if no script is running.
	call *engine.Call
	// resp is the RESP version in which the script gets replies.
	resp int
	// slow is set once the script has exceeded busy-reply-threshold. From then on it yields to other clients.
	slow   bool
	killed bool
}

// program is an EVAL script or a function, ready to run.
type program struct {
	state *lua.State
	main  *lua.Function
	// name is the script's SHA-1 or the function's name.
	name     string
	function bool
	flags    flags

	// keys and values are reusable tables for the arguments. They are nil for a function that might keep a reference to
	// them, which gets new tables.
	keys, values *lua.Table
}

// tickSteps is the number of interpreter steps, about 300 µs, between two calls of tick, which checks the time and
// yields to other clients.
const tickSteps = 20_000

// runProgram runs p and replies with its result. Of the arguments after numkeys, the first keys are key names and the
// others are values. readOnly forbids writes.
func (s *Scripts) runProgram(c *engine.Call, p program, keys int, readOnly bool) error {
	if err := s.admit(c, p.flags, readOnly); err != nil {
		return err
	}
	c.NoEffect()
	r := &s.run
	r.program = p
	r.Name, r.IsFunction = p.name, p.function
	r.call = c
	r.resp = 2
	r.slow = false
	r.killed = false
	r.ReadOnly = readOnly || !p.flags.has(silent) && p.flags.has(noWrites)
	r.AllowsOOM = !p.flags.has(silent) && p.flags.has(allowOOM)
	r.CrossSlot = p.flags.has(silent | allowCrossSlot)
	r.Begin(c)
	result, err := p.run(c.Argv[3:3+keys], c.Argv[3+keys:])
	r.call, r.program = nil, program{}
	r.End()
	if err != nil {
		return fail(c, err)
	}
	return reply(c, result, r.resp)
}

// run hands a program its arguments, runs it and returns its first result.
func (p *program) run(keys, values [][]byte) (lua.Value, error) {
	err := p.state.Protect(func() {
		p.keys, p.values = fill(p.state, p.keys, keys), fill(p.state, p.values, values)
	})
	var results []lua.Value
	if err == nil && p.function {
		results, err = p.state.Run(p.main, p.keys.Value(), p.values.Value())
	} else if err == nil {
		results, err = p.state.Run(p.main)
	}
	if len(results) == 0 {
		return lua.Value{}, err
	}
	return results[0], nil
}

// fill resets t to an array of words and returns it. If t is nil, it makes a new table.
func fill(state *lua.State, t *lua.Table, words [][]byte) *lua.Table {
	if t == nil {
		t = state.NewTable(len(words), 0)
	} else {
		t.Renew(len(words))
	}
	for i, word := range words {
		t.SetInt(i+1, state.NewBytes(word))
	}
	return t
}

// admit refuses a script whose flags conflict with the server's state or with a read-only command. Most of these cases
// arise only inside EXEC, because otherwise the engine has already checked the script's flags when it admitted the
// command.
func (s *Scripts) admit(c *engine.Call, f flags, readOnly bool) error {
	stale := c.Server.States.Any(state.Stale) && !c.Config.ReplicaServeStaleData
	replayed := c.Client.Replays
	switch {
	case f.has(silent) && stale:
		return engine.ErrPrimaryDown
	case f.has(silent):
		return nil
	case f.has(noCluster) && routing.Unavailable(c):
		return errNoCluster
	case stale && !f.has(allowStale):
		return errStale
	case f.has(noWrites):
		return nil
	case c.Server.States.Any(state.Replica) && c.Config.ReplicaReadOnly && !replayed:
		return errReadOnly
	case c.Server.States.Any(state.Disk) && !replayed:
		return errDisk(s.product(), c.Server.States.DiskError().Error())
	case readOnly:
		return errWrites
	case c.Server.States.Any(state.FewReplicas) && !replayed:
		return engine.ErrNoReplicas
	case c.Server.Evictor.OutOfMemory() && !f.has(allowOOM) && !replayed:
		return errOOM
	}
	return nil
}

func (s *Scripts) product() string {
	if s.server.Config.ExtendedRedisCompatibility {
		return "Redis"
	}
	return "Valkey"
}

// tick is called every tickSteps steps. It times out a library that is loading, and makes a slow script yield to other
// clients. An error ends the script.
func (r *run) tick() error {
	s := r.scripts
	if !s.functions.deadline.IsZero() && time.Now().After(s.functions.deadline) {
		return errLoadTime
	}
	if r.call == nil {
		return nil
	}
	if !r.slow {
		limit := s.server.Config.BusyReplyThreshold
		took := s.server.Front.Duration(r.call.StartNs).Milliseconds()
		if limit == 0 || took < limit {
			return nil
		}
		r.slow = true
		// Matched by Valkey's tests: "Slow script detected".
		s.server.Front.Host.Log(session.LogWarning, "Slow script detected", session.LogText("name", r.name),
			session.LogInt("running_ms", took), session.LogText("stop_with", r.container()+" KILL"))
	}
	r.call.Yield(errBusy(s.product(), r.container()))
	switch {
	case !r.killed:
		return nil
	case r.function:
		return errKilledFunction
	}
	return errKilledScript
}

// container returns the command whose KILL subcommand can end the running script.
func (r *run) container() string {
	if r.function {
		return "FUNCTION"
	}
	return "SCRIPT"
}

// kill is SCRIPT KILL, or FUNCTION KILL.
func (r *run) kill(c *engine.Call, functions bool) error {
	if err := r.unkillable(); err != nil {
		return err
	}
	if r.function != functions {
		return errBusy(r.scripts.product(), r.container())
	}
	r.stop()
	c.Reply.OK()
	return nil
}

// unkillable returns the reason why no script can be killed now, or nil. A script that has written cannot be killed,
// because its changes would be left half done.
func (r *run) unkillable() error {
	switch {
	case r.call == nil:
		return errNotBusy
	case r.Caller().Replays:
		return errReplayed
	case r.Wrote:
		return errWrote
	}
	return nil
}

// stop makes the script end at its next tick.
func (r *run) stop() {
	r.killed = true
	r.call.StopListening()
}

// Stop ends the running script as SCRIPT KILL does, or returns why it cannot. It implements engine.Scripts.
func (s *Scripts) Stop() error {
	if err := s.run.unkillable(); err != nil {
		return err
	}
	s.run.stop()
	return nil
}

// fail replies with the error that ended a script, and the source line where it occurred.
func fail(c *engine.Call, err error) error {
	var e *lua.Error
	if !errors.As(err, &e) {
		return engine.Errorf("%v", err)
	}
	text, counted := errorOf(e.Value)
	if e.Cause != nil {
		text = e.Cause.Error()
		c.Front.Host.Log(session.LogNotice, strings.TrimPrefix(text, "ERR "))
	}
	if e.Source != "" {
		text += fmt.Sprintf(" script: on %s:%d.", e.Source, e.Line)
	}
	w := writer{Writer: c.Reply, c: c}
	w.error(text, counted)
	return nil
}

// errorOf returns the text of a Lua error value. counted is true if the error still has to be added to the error
// statistics; the error of a called command was added when that command failed.
func errorOf(v lua.Value) (text string, counted bool) {
	t := v.Table()
	if t == nil {
		return "ERR " + cText(v), true
	}
	text = errUnknown
	if err := t.GetText("err"); err.IsString() || err.IsNumber() {
		text = cText(err)
	}
	ignored := t.GetText("ignore_error_stats_update")
	return text, !(ignored.Kind() == lua.KindBool && ignored.Truthy())
}

// cText is like cString, for an error value of any type. It allocates nothing in the Lua state, which may be out of
// memory.
func cText(v lua.Value) string {
	text, _, _ := strings.Cut(v.String(), "\x00")
	return text[:min(len(text), lineBytesMax)]
}

// cString returns the string v up to its first zero byte, as C code would see it.
func cString(v lua.Value) string {
	text, _, _ := strings.Cut(v.Text(), "\x00")
	return text
}
