package scripting

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/lua"
)

// debugger lets a client step through an EVAL script. After SCRIPT DEBUG, the client's next EVAL stops before its first
// line, and the client's further requests are debugger commands. Meanwhile other clients get BUSY, whereas in Valkey
// they wait.
type debugger struct {
	scripts *Scripts
	// client is the client that sent SCRIPT DEBUG, or nil. Only one can debug at a time.
	client *session.Client
	// forks is set by SCRIPT DEBUG YES, which asks for a forked copy of the data. That is unsupported, so the EVAL fails.
	forks bool

	// on is set while a script is being debugged.
	on     bool
	source []string
	line   int
	// breaks holds the line numbers of the breakpoints.
	breaks []int
	// step makes the script stop at the next line.
	step bool
	// asked also makes the script stop at the next line, because it has called server.breakpoint.
	asked bool
	logs  []string
	// max is the length at which displayed values are truncated; 0 means never.
	max int
	// hinted is set once the client knows about truncation, so the hint is not repeated.
	hinted bool
}

const (
	breaksMax   = 64
	shownMax    = 256 // the default of debugger.max, until the maxlen command changes it
	shownMin    = 60
	contextLine = 5
)

// enable turns on debugging for the next EVAL of cl.
func (d *debugger) enable(cl *session.Client, forks bool) {
	*d = debugger{scripts: d.scripts, client: cl, forks: forks, step: true, max: shownMax}
}

func (d *debugger) disable() { d.client, d.on = nil, false }

// wants reports whether the client's next script is to be debugged.
func (d *debugger) wants(cl *session.Client) bool { return d.client != nil && d.client == cl }

// run handles EVAL for a client that has turned on debugging.
func (d *debugger) run(c *engine.Call, readOnly bool) error {
	s := d.scripts
	if d.forks {
		d.disable()
		return errFork
	}
	keys, err := keyCount(c)
	if err == nil {
		err = d.session(c, keys, readOnly)
	}
	d.log("<endsession>")
	c.Converse(d.flush(), false, errBusy(s.product(), "SCRIPT"))
	d.disable()
	c.Client.CloseAfter = true
	return err
}

func (d *debugger) session(c *engine.Call, keys int, readOnly bool) error {
	s := d.scripts
	body := string(c.Argv[1])
	f, code, err := readShebang(body)
	if err != nil {
		return err
	}
	main, err := s.eval.LoadDebug("@user_script", code)
	if err != nil {
		return errCompileScript(err)
	}
	d.source = strings.Split(strings.TrimRight(body, "\r\n"), "\n")
	d.on = true
	s.eval.SetLineHook(d.reach)
	name := nameOf(c.Argv[1])
	return s.runProgram(c, s.program(main, string(name[:]), f), keys, readOnly)
}

// reach is the line hook, called before each line runs. If the script should stop there, it serves debugger commands
// until one resumes the script.
func (d *debugger) reach(line int) {
	if !d.on {
		return
	}
	d.line = line
	reason := "step over"
	switch {
	case d.asked:
		reason = "server.breakpoint() called"
	case slices.Contains(d.breaks, line):
		reason = "break point"
	case !d.step:
		return
	}
	d.step, d.asked = false, false
	d.log("* Stopped at %d, stop reason = %s", line, reason)
	d.logLine(line)
	s := d.scripts
	for {
		words := s.run.call.Converse(d.flush(), true, errBusy(s.product(), "SCRIPT"))
		if words == nil { // The client is gone, so let the script run to its end.
			d.breaks = nil
			return
		}
		if d.obey(words) {
			return
		}
	}
}

func (d *debugger) log(format string, args ...any) {
	d.logs = append(d.logs, fmt.Sprintf(format, args...))
}

// logValue is like log, but truncates text to d.max bytes.
func (d *debugger) logValue(text string) {
	if d.max == 0 || len(text) <= d.max {
		d.logs = append(d.logs, text)
		return
	}
	d.logs = append(d.logs, text[:d.max]+" ...")
	if !d.hinted {
		d.hinted = true
		d.log("<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.")
	}
}

// flush empties the log and returns its lines as a RESP array.
func (d *debugger) flush() []byte {
	var w resp.Writer
	w.Array(len(d.logs))
	for _, text := range d.logs {
		w.Simple(oneLine(text))
	}
	d.logs = nil
	return w.Buf
}

// logLine logs a line of the source, marked if it is the current line or has a breakpoint.
func (d *debugger) logLine(line int) {
	mark := []byte("   ")
	if line == d.line {
		copy(mark, "->")
	}
	if slices.Contains(d.breaks, line) {
		mark[2] = '#'
	}
	text := "<out of range source code line>"
	if line > 0 && line <= len(d.source) {
		text = d.source[line-1]
	}
	d.log("%s%-3d %s", mark, line, text)
}

func (d *debugger) logLines(around, context int) {
	for line := max(1, around-context); line <= min(len(d.source), around+context); line++ {
		d.logLine(line)
	}
}

// talks reports whether the script's commands and their replies are shown, which they are while stepping.
func (d *debugger) talks() bool { return d.on && d.step }

func (d *debugger) command(argv [][]byte) {
	shown, more := argv, ""
	if len(argv) > 10 {
		shown, more = argv[:10], fmt.Sprintf(" ... (%d more)", len(argv)-11)
	}
	d.log("<command> %s%s", bytes.Join(shown, []byte(" ")), more)
}

// breakpoint is server.breakpoint. It stops the script at the next line if it is being debugged.
func (d *debugger) breakpoint(state *lua.State) int {
	d.asked = d.on
	state.Push(lua.Bool(d.on))
	return 1
}

// say is server.debug.
func (d *debugger) say(state *lua.State) int {
	if !d.on {
		return 0
	}
	var values []string
	for i := 1; i <= state.Args(); i++ {
		values = append(values, showValue(state, state.Arg(i), 0))
	}
	d.log("<debug> line %d: %s", d.line, strings.Join(values, ", "))
	return 0
}
