package scripting

import (
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/lua"
)

// flags are the flags that a script or function declares, plus two derived ones: silent (no shebang) and brief (cannot
// run for long).
type flags uint8

const (
	noWrites flags = 1 << iota
	allowOOM
	allowStale
	noCluster
	allowCrossSlot
	flagsEnd

	// silent marks a script without a shebang, which declares no flags. Its commands are checked one by one.
	silent = flagsEnd
	brief  = flagsEnd << 1 // brief marks code that cannot run for long, and so never has to yield to other clients.
)

var flagNames = [...]string{"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"}

func (f flags) has(g flags) bool { return f&g != 0 }

// names lists the flags as users write them.
func (f flags) names() (list []string) {
	for i, name := range flagNames {
		if f.has(1 << i) {
			list = append(list, name)
		}
	}
	return list
}

func flagNamed(name string) (flags, bool) {
	for i, known := range flagNames {
		if name == known {
			return 1 << i, true
		}
	}
	return 0, false
}

// of returns f, with brief added if the compiled code main cannot run for long.
func (f flags) of(main *lua.Function) flags {
	if main.Brief() {
		f |= brief
	}
	return f
}

// command returns the command flags that EVAL or FCALL has when it runs a script with the flags f. The command's
// declared flags are passed in the parameter named "of".
func (f flags) command(of command.Flag) command.Flag {
	if f.has(brief) {
		of &^= command.Yields
	}
	if f.has(silent) {
		return of
	}
	of &^= command.Stale | command.DenyOOM | command.Write | command.MayReplicate
	if !f.has(allowOOM | noWrites) {
		of |= command.DenyOOM
	}
	if !f.has(noWrites) {
		of |= command.Write
	}
	if f.has(allowStale) {
		of |= command.Stale
	}
	return of
}

// cutShebang splits the first line of source, the #! line, into words. rest starts with that line's newline, so that
// line numbers stay correct.
func cutShebang(source string) (words []string, rest string, ok bool) {
	end := strings.IndexByte(source, '\n')
	if end < 0 {
		return nil, source, false
	}
	split, ok := resp.SplitWords([]byte(source[:end]), nil)
	for _, w := range split {
		words = append(words, string(w))
	}
	return words, source[end:], ok
}

// readShebang reads the flags of a script from its first line.
func readShebang(source string) (f flags, code string, err error) {
	if !strings.HasPrefix(source, "#!") {
		return silent, source, nil
	}
	if !strings.Contains(source, "\n") {
		return 0, "", errShebang
	}
	words, code, ok := cutShebang(source)
	if !ok || len(words) == 0 || len(words[0]) < len("#!") {
		return 0, "", errShebangEngine
	}
	for _, word := range words[1:] {
		list, isFlags := strings.CutPrefix(word, "flags=")
		if !isFlags {
			return 0, "", errShebangOption(word)
		}
		for name := range strings.SplitSeq(list, ",") {
			if list == "" {
				break
			}
			g, known := flagNamed(name)
			if !known {
				return 0, "", errShebangFlag(name)
			}
			f |= g
		}
	}
	if name := words[0][len("#!"):]; !strings.EqualFold(name, engineName) {
		return 0, "", errShebangNoEngine(name)
	}
	return f, code, nil
}

// engineName is the name that replies show for Lua, the only scripting engine.
const engineName = "LUA"
