package scripting

import (
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/lua"
)

// flags are what a script or function says of itself.
type flags uint8

const (
	noWrites flags = 1 << iota
	allowOOM
	allowStale
	noCluster
	allowCrossSlot
	flagsEnd

	silent = flagsEnd      // it has no shebang: its commands are judged one by one
	brief  = flagsEnd << 1 // it ends soon by itself: nobody has to be let in meanwhile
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

// of adds what the compiled code tells.
func (f flags) of(main *lua.Function) flags {
	if main.Brief() {
		f |= brief
	}
	return f
}

// command gives the flags that a command has for a script that says this of itself.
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

// cutShebang takes a first line that begins with #! off a source. The rest begins with the end of that line, so that
// the numbers of lines stay right.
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

// engineName is the name of the only language there is, as it is shown.
const engineName = "LUA"
