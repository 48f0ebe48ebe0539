package console

import (
	"fmt"
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/reply"
	"valkey/frontend/resp"
)

// debugger is a session with the server's Lua debugger. The server answers each command with lines of text. After a
// line that begins with endMark, it sends the reply of the script itself.
type debugger struct {
	s       *session
	started bool
	sync    bool
}

func newDebugger(s *session) *debugger { return &debugger{s: s, sync: s.set.debugSync} }

// endMark begins the last line of a session.
const endMark = "<endsession>"

// lineColours maps marks in the debugger's output to ANSI colours. The first mark found in a line wins.
var lineColours = []struct{ mark, colour string }{
	{"<value>", "35"}, {"<retval>", "35"}, {"<error>", "31"}, {"<reply>", "36"}, {"<redis>", "32"}, {"<command>", "32"},
	{"<debug>", "1"}, {"<hint>", "1"}, {"->", "33"},
}

// show prints the lines of a debugger reply, and ends the session if one begins with endMark.
func (d *debugger) show(v resp.Value) error {
	lines := v.Elems
	if v.Kind != resp.KindArray {
		lines = []resp.Value{v}
	}
	ended := false
	for _, l := range lines {
		if strings.HasPrefix(l.Str, endMark) {
			ended = true
			continue
		}
		text := string(d.s.set.style.Clean(nil, l.Str))
		for _, c := range lineColours {
			if d.s.set.style.Terminal && strings.Contains(text, c.mark) {
				text = "\x1b[" + c.colour + "m" + text + "\x1b[0m"
				break
			}
		}
		fmt.Fprintln(d.s.out, text)
	}
	if !ended {
		d.started = true
		return nil
	}
	return d.end()
}

// end shows what the script has returned, or why it did not start.
func (d *debugger) end() error {
	s := d.s
	s.debugger = nil
	s.debugEval = false
	s.set.style.Form = reply.Human
	fmt.Fprintln(s.out)
	if !d.started {
		fmt.Fprintln(s.out, "Eval debugging session can't start:")
	}
	v, err := s.conn.Reply()
	if err != nil {
		return s.lost(err)
	}
	s.show(v, false)
	s.connect(true) // The server closes the connection when the debugging session ends.
	if d.started {
		undone := " -- dataset changes rolled back"
		if d.sync {
			undone = ""
		}
		fmt.Fprintf(s.out, "\n(Lua debugging session ended%s)\n\n", undone)
	}
	return nil
}

// eval runs the script of --eval, under the debugger if --ldb was given. It runs it again whenever the user enters
// restart.
func (s *session) eval(words []string) error {
	script, err := readText(s.set.script)
	if err != nil {
		return options.Sayf("Can't open file '%s': %s", s.set.script, client.Explain(err))
	}
	args := evalArguments(script, words)
	for {
		if s.set.debug {
			if err := s.beginDebugging(script); err != nil {
				return err
			}
		}
		if err := s.issue(args, s.set.repeat); err != nil || s.debugger == nil {
			return err
		}
		if err := s.dialogue(); err != errRestart { //nolint:errorlint // never wrapped
			return err
		}
		s.connect(false)
		fmt.Fprintln(s.out)
	}
}

// beginDebugging tells the server to debug the next script.
func (s *session) beginDebugging(script string) error {
	fmt.Fprint(s.out, "Lua debugging session started, please use:\n"+
		"quit    -- End the session.\nrestart -- Restart the script in debug mode again.\n"+
		"help    -- Show Lua script debugging commands.\n\n")
	how := "yes"
	if s.set.debugSync {
		how = "sync"
	}
	request := []string{"SCRIPT", "DEBUG", how}
	if first, _, _ := strings.Cut(script, "\n"); strings.HasPrefix(first, "#!") {
		if engine, _, _ := strings.Cut(strings.TrimSpace(first[2:]), " "); !strings.EqualFold(engine, "lua") {
			request = append(request, engine)
		}
	}
	v, err := s.conn.Do(request...)
	if err != nil {
		return s.lost(err)
	}
	if v.IsError() {
		s.show(v, false)
		return errFailed
	}
	s.debugEval = true
	return nil
}

// evalArguments builds the EVAL command for script. The words are the keys, then a comma, then the other arguments.
func evalArguments(script string, words []string) []string {
	keys := len(words)
	var rest []string
	for i, word := range words {
		if word == "," {
			keys, rest = i, words[i+1:]
			break
		}
	}
	args := append([]string{"EVAL", script, strconv.Itoa(keys)}, words[:keys]...)
	return append(args, rest...)
}
