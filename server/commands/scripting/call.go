package scripting

import (
	"math"
	"strconv"
	"strings"
	"unsafe"

	"valkey/internal/double"
	"valkey/server/lua"
)

// lineEnds are what no line of a reply may have.
var lineEnds = strings.NewReplacer("\r", " ", "\n", " ")

// callSteps is what a command counts for in the steps of a script, beside what it does itself.
const callSteps = 100

// redisCall is server.call: an error of the command ends the script.
func (s *Scripts) redisCall(state *lua.State) int {
	v, failed := s.do(state)
	if failed {
		return state.Throw(v)
	}
	state.Push(v)
	return 1
}

// redisPcall is server.pcall: an error is a result.
func (s *Scripts) redisPcall(state *lua.State) int {
	v, _ := s.do(state)
	state.Push(v)
	return 1
}

// do runs the command that a script's arguments are.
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
	clear(s.argv) // or it would keep the strings alive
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

// readArguments makes a command of a script's arguments, or says what is wrong with them. Strings are not copied.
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
	// One string may stand there many times. The data and the replication stream may each get a copy.
	if why == "" && (size > memoryMax || size > measureFrom && !s.server.Memory.CanAllocate(2*size)) {
		why = whyNoMemory
	}
	if why != "" {
		clear(s.argv)
	}
	return why
}

// bytesOf gives the bytes of a string, which must not be written to.
func bytesOf(text string) []byte { return unsafe.Slice(unsafe.StringData(text), len(text)) }

// appendNumber writes a number as an argument: one that is an integer never has an exponent, as many commands would not
// read it.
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

// inScript raises an error in functions that are called while there is nobody to call them for: a library that is being
// loaded may have kept them.
func (s *Scripts) inScript(state *lua.State) {
	if s.run.call == nil {
		state.Raise(errorTable(state, errNotRunning))
	}
}

// errorTable is an error as scripts see it.
func errorTable(state *lua.State, text string) lua.Value {
	t := state.NewTable(0, 0)
	t.SetText("err", state.NewString(text))
	return t.Value()
}

// callError is an error of a command, which was counted when that failed.
func callError(state *lua.State, text string) lua.Value {
	v := errorTable(state, text)
	v.Table().SetText("ignore_error_stats_update", lua.Bool(true))
	return v
}
