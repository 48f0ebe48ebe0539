package scripting

import (
	"math"
	"strconv"
	"strings"
	"unsafe"

	"valkey/internal/double"
	"valkey/server/lua"
)

// lineEnds replaces CR and LF, which a simple string or an error reply cannot contain, with spaces.
var lineEnds = strings.NewReplacer("\r", " ", "\n", " ")

// callSteps is how many interpreter steps a script is charged for each command that it calls, to bring its next time
// check closer.
const callSteps = 100

// redisCall is server.call, which raises a command's error as a Lua error.
func (s *Scripts) redisCall(state *lua.State) int {
	v, failed := s.do(state)
	if failed {
		return state.Throw(v)
	}
	state.Push(v)
	return 1
}

// redisPcall is server.pcall, which returns a command's error as a value.
func (s *Scripts) redisPcall(state *lua.State) int {
	v, _ := s.do(state)
	state.Push(v)
	return 1
}

// do runs the command given by the Lua arguments of server.call or server.pcall, and converts its reply to a Lua value.
func (s *Scripts) do(state *lua.State) (v lua.Value, failed bool) {
	if why := s.readArguments(state); why != "" {
		return errorTable(state, "ERR "+why), true
	}
	s.inScript(state)
	state.Spend(callSteps)
	d := &s.debugger
	if d.talks() {
		d.command(s.argv)
	}
	reply, err := s.run.Do(s.argv, s.run.resp)
	clear(s.argv) // Otherwise argv would keep the Lua strings alive.
	if err != nil {
		if d.talks() {
			d.log("<error> %s", err)
		}
		return callError(state, err.Error()), true
	}
	if d.talks() {
		d.logValue("<reply> " + showReply(reply))
	}
	failed = reply[0] == '-'
	if state.Unheard() && !failed {
		return lua.Value{}, false
	}
	r := reader{state, reply}
	return r.value(), failed
}

// readArguments converts the Lua arguments into a command in s.argv, without copying strings. why is empty on success,
// and otherwise says what is wrong.
func (s *Scripts) readArguments(state *lua.State) (why string) {
	n := state.Args()
	if n == 0 {
		return whyNoCommand
	}
	s.argv, s.text = s.argv[:0], s.text[:0]
	size := 0
	for i := 1; i <= n; i++ {
		switch v := state.Arg(i); v.Kind() {
		case lua.KindString:
			s.argv = append(s.argv, bytesOf(v.Text()))
			size += len(v.Text())
		case lua.KindNumber:
			at := len(s.text)
			s.text = appendNumber(s.text, v.Float())
			s.argv = append(s.argv, s.text[at:len(s.text):len(s.text)])
		default:
			why = whyArgumentType
		}
	}
	// The same string can be passed many times, so the total may far exceed the script's memory. The data set and the
	// replication stream may each make a copy.
	if why == "" && (size > memoryMax || size > measureFrom && !s.server.Memory.CanAllocate(2*size)) {
		why = whyNoMemory
	}
	if why != "" {
		clear(s.argv)
	}
	return why
}

// bytesOf returns the bytes of text without copying. They must not be modified.
func bytesOf(text string) []byte { return unsafe.Slice(unsafe.StringData(text), len(text)) }

// appendNumber formats a Lua number as a command argument. An integer never gets an exponent, which many commands would
// reject.
func appendNumber(b []byte, f float64) []byte {
	n, ok := double.Integer(f)
	switch {
	case ok:
		return strconv.AppendInt(b, n, 10)
	case math.IsNaN(f) && math.Signbit(f):
		return append(b, "-nan"...)
	}
	return double.Shortest(b, f)
}

// inScript raises a Lua error unless a script is running for a client. Otherwise a library could call an API function,
// through a reference that it has kept, while it is being loaded.
func (s *Scripts) inScript(state *lua.State) {
	if s.run.call == nil {
		state.Raise(errorTable(state, errNotRunning))
	}
}

// errorTable returns an error in the form that scripts see: a table with the field err.
func errorTable(state *lua.State, text string) lua.Value {
	t := state.NewTable(0, 0)
	t.SetText("err", state.NewString(text))
	return t.Value()
}

// callError is errorTable for the error of a called command. It is marked so that the error statistics, which counted
// it when the command failed, do not count it again.
func callError(state *lua.State, text string) lua.Value {
	v := errorTable(state, text)
	v.Table().SetText("ignore_error_stats_update", lua.Bool(true))
	return v
}
