package scripting

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/resp"
	"valkey/server/lua"
)

// debugWord is a command of the debugger.
type debugWord struct {
	name string
	// short is the abbreviation that is also accepted.
	short string
	// min is the least number of arguments.
	min int
	// max is the greatest number of arguments, or -1 for no limit.
	max int
	do  func(d *debugger, words []string) (goOn bool)
	// usage is empty for an alias, which the help omits.
	usage  string
	whatIs string
}

func debugWords() []debugWord {
	return []debugWord{
		{"help", "h", 0, 0, stay(debugHelp), "[h]elp", "Describe these commands."},
		{"maxlen", "max", 0, 1, stay((*debugger).setMax), "[max]len [length]", "Cut longer values; 0 cuts none."},
		{"step", "s", 0, 0, stepOn, "[s]tep", "Run the line and stop at the next one."},
		{"next", "n", 0, 0, stepOn, "[n]ext", "The same as step."},
		{"continue", "c", 0, 0, func(*debugger, []string) bool { return true }, "[c]ontinue", "Run to the next breakpoint."},
		{"list", "l", 0, 2, stay((*debugger).list), "[l]ist [line] [context]", "Show the source around a line."},
		{"whole", "w", 0, 0, stay(func(d *debugger, _ []string) { d.logLines(1, len(d.source)) }), "[w]hole",
			"Show the whole source."},
		{"print", "p", 0, 1, stay((*debugger).printVariable), "[p]rint [variable]",
			"Show a variable, or all local ones."},
		{"break", "b", 0, 1, stay((*debugger).setBreak), "[b]reak [line|-line]",
			"Add a breakpoint, or remove one (0: all); without a line, show them."},
		{"trace", "t", 0, 0, stay((*debugger).trace), "[t]race", "Show which function has called which."},
		{"eval", "e", 1, -1, stay((*debugger).eval), "[e]val <code>", "Run code in a new scope."},
		{"valkey", "v", 1, -1, stay((*debugger).callServer), "[v]alkey <command>", "Run a command."},
		{"redis", "r", 1, -1, stay((*debugger).callServer), "", ""},
		{"server", "server", 1, -1, stay((*debugger).callServer), "", ""},
		{"abort", "a", 0, 0, abortScript, "[a]bort", "End the script. What it has changed stays."},
	}
}

// stay adapts do into a debugger command that leaves the script stopped.
func stay(do func(*debugger, []string)) func(*debugger, []string) bool {
	return func(d *debugger, words []string) bool {
		do(d, words)
		return false
	}
}

func stepOn(d *debugger, _ []string) bool {
	d.step = true
	return true
}

func abortScript(d *debugger, _ []string) bool {
	state := d.scripts.eval
	state.Raise(errorTable(state, errAborted))
	return true
}

// obey runs one debugger command, and reports whether the script should resume.
func (d *debugger) obey(argv [][]byte) (goOn bool) {
	words := make([]string, len(argv))
	for i, word := range argv {
		words[i] = string(word)
	}
	for _, w := range debugWords() {
		n := len(words) - 1
		if (strings.EqualFold(words[0], w.name) || strings.EqualFold(words[0], w.short)) &&
			n >= w.min && (n <= w.max || w.max < 0) {
			return w.do(d, words[1:])
		}
	}
	d.log("<error> Unknown debugger command or wrong number of arguments.")
	return false
}

func debugHelp(d *debugger, _ []string) {
	d.log("%s debugger help:", engineName)
	for _, w := range debugWords() {
		if w.usage != "" {
			d.log("%-24s %s", w.usage, w.whatIs)
		}
	}
}

func (d *debugger) setMax(words []string) {
	if len(words) == 0 {
		d.log("Current maxlen is %d", d.max)
		return
	}
	n, err := strconv.Atoi(words[0])
	if err != nil || n < 0 {
		d.log("<error> Invalid maxlen value.")
		return
	}
	d.hinted = true
	if n == 0 {
		d.max = 0
		d.log("<value> replies are not truncated.")
		return
	}
	d.max = max(n, shownMin)
	d.log("<value> replies are truncated at %d bytes.", d.max)
}

func (d *debugger) list(words []string) {
	around, context := d.line, contextLine
	if len(words) > 0 {
		if n, _ := strconv.Atoi(words[0]); n > 0 {
			around = n
		}
	}
	if len(words) > 1 {
		context, _ = strconv.Atoi(words[1])
	}
	d.logLines(around, context)
}

func (d *debugger) setBreak(words []string) {
	if len(words) == 0 {
		if len(d.breaks) == 0 {
			d.log("No breakpoints set. Use 'b <line>' to add one.")
			return
		}
		d.log("%d breakpoints set:", len(d.breaks))
		for _, line := range d.breaks {
			d.logLine(line)
		}
		return
	}
	line, err := strconv.Atoi(words[0])
	at := slices.Index(d.breaks, max(line, -line))
	switch {
	case err != nil:
		d.log("Invalid argument:'%s'", words[0])
	case line == 0:
		d.breaks = nil
		d.log("All breakpoints removed.")
	case line < 0 && at >= 0:
		d.breaks = slices.Delete(d.breaks, at, at+1)
		d.log("Breakpoint removed.")
	case line < 0:
		d.log("No breakpoint in the specified line.")
	case len(d.breaks) == breaksMax:
		d.log("Too many breakpoints set.")
	case line > len(d.source):
		d.log("Wrong line number.")
	default:
		if at < 0 {
			d.breaks = append(d.breaks, line)
		}
		d.logLines(line, 1)
	}
}

func (d *debugger) printVariable(words []string) {
	state := d.scripts.eval
	if len(words) == 0 {
		found := false
		state.Locals(0, func(name string, v lua.Value) {
			found = true
			d.logValue("<value> " + name + " = " + showValue(state, v, 0))
		})
		if !found {
			d.log("No local variables in the current context.")
		}
		return
	}
	for level := 0; ; level++ {
		if _, ok := state.Level(level); !ok {
			break
		}
		var v lua.Value
		found := false
		state.Locals(level, func(name string, local lua.Value) {
			if !found && name == words[0] {
				v, found = local, true
			}
		})
		if found {
			d.logValue("<value> " + showValue(state, v, 0))
			return
		}
	}
	if words[0] == "KEYS" || words[0] == "ARGV" {
		d.logValue("<value> " + showValue(state, state.Globals().GetText(words[0]), 0))
		return
	}
	d.log("No such variable.")
}

func (d *debugger) trace([]string) {
	for level := 0; ; level++ {
		l, ok := d.scripts.eval.Level(level)
		if !ok {
			return
		}
		if l.Line < 0 {
			continue
		}
		from, name := "From", l.Name
		if level == 0 {
			from = "In"
		}
		if name == "" {
			name = "top level"
		}
		d.log("%s %s:", from, name)
		d.logLine(l.Line)
	}
}

func (d *debugger) eval(words []string) {
	state, code := d.scripts.eval, strings.Join(words, " ")
	f, err := state.Load("@ldb_eval", "return "+code)
	if err != nil {
		f, err = state.Load("@ldb_eval", code)
	}
	if err != nil {
		d.log("Error compiling code: %s", err)
		return
	}
	results, raised := state.Try(f.Value())
	switch {
	case raised != nil:
		text, _ := errorOf(raised.Value)
		d.log("<error> %s", strings.TrimPrefix(text, "ERR "))
	case len(results) == 0:
		d.log("<retval> nil")
	default:
		d.logValue("<retval> " + showValue(state, results[0], 0))
	}
}

// callServer runs a command through server.call, with stepping on so that the command and its reply are shown.
func (d *debugger) callServer(words []string) {
	state := d.scripts.eval
	args := make([]lua.Value, len(words))
	for i, word := range words {
		args[i] = state.NewString(word)
	}
	d.step = true
	// The error is ignored, since stepping has already shown it.
	_, _ = state.Try(state.Globals().GetText("server").Table().GetText("call"), args...)
	d.step = false
}

// showDepth is how many levels of nested tables the debugger shows.
const showDepth = 10

// showValue formats a Lua value for display in the debugger.
func showValue(state *lua.State, v lua.Value, depth int) string {
	switch v.Kind() {
	case lua.KindTable:
	case lua.KindNumber:
		return strconv.FormatFloat(v.Float(), 'g', 6, 64)
	case lua.KindNil, lua.KindBool, lua.KindString:
		return state.ToString(v).Text()
	default:
		kind, address, _ := strings.Cut(state.ToString(v).Text(), ": ")
		return fmt.Sprintf(" \"%s@%s\"", kind, address)
	}
	if depth == showDepth {
		return "<max recursion level reached! Nested table?>"
	}
	var list, pairs strings.Builder
	isList, next := true, 1
	t := v.Table()
	for k, e, at := t.Walk(0); !k.IsNil(); k, e, at = t.Walk(at) {
		isList = isList && k.Same(lua.Int(next))
		next++
		text := showValue(state, e, depth+1)
		list.WriteString(text + "; ")
		pairs.WriteString("[" + showValue(state, k, depth+1) + "]=" + text + "; ")
	}
	if isList {
		return "{" + list.String() + "}"
	}
	return "{" + pairs.String() + "}"
}

// showReply formats a RESP reply for display in the debugger.
func showReply(reply []byte) string {
	v, err := resp.NewReader(bytes.NewReader(reply)).Read()
	if err != nil {
		return "" // The reply is nested too deeply to parse.
	}
	return showElement(v, reply[0] == '_')
}

func showElement(v resp.Value, third bool) string {
	elements := func(open, end string) string {
		list := make([]string, len(v.Elems))
		for i := range v.Elems {
			list[i] = showElement(v.Elems[i], third)
		}
		return open + strings.Join(list, ",") + end
	}
	switch v.Kind {
	case resp.KindInt:
		return strconv.FormatInt(v.Int, 10)
	case resp.KindSimple, resp.KindError:
		return string(resp.AppendQuoted(nil, []byte(string(rune(v.Kind))+v.Str)))
	case resp.KindNull:
		if third {
			return "(null)"
		}
		return "NULL"
	case resp.KindBool:
		return map[int64]string{0: "#false", 1: "#true"}[v.Int]
	case resp.KindDouble:
		return "(double) " + v.Str
	case resp.KindArray:
		return elements("[", "]")
	case resp.KindSet:
		return elements("~(", ")")
	case resp.KindMap:
		var list []string
		for i := 0; i+1 < len(v.Elems); i += 2 {
			list = append(list, showElement(v.Elems[i], third)+" => "+showElement(v.Elems[i+1], third))
		}
		return "{" + strings.Join(list, ",") + "}"
	}
	return string(resp.AppendQuoted(nil, []byte(v.Str)))
}
