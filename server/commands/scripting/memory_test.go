package scripting_test

import (
	gostrings "strings"
	"testing"

	"valkey/server/commands/scripting"
)

const testMemoryMax = 16 << 20

func TestNothingLargerThanTheCapLeavesAScript(t *testing.T) {
	scripting.SetMemoryMax(t, testMemoryMax)
	s := newServer(t)
	const many = "local s, t = ('x'):rep(2^20), {} for i = 1, 100 do t[i] = s end "
	for _, source := range []string{
		many + "return t",
		many + "return {map = t}",
		many + "return redis.call('RPUSH', 'list', unpack(t))",
		many + "redis.call('SET', 'k', s) for i = 1, #t do t[i] = 'k' end return #redis.call('MGET', unpack(t))",
		"local t = {'text'} t[2], t[3] = t, t return t",
		"local t = {} for i = 1, 60 do t = {t, t} end return t",
		"local t = {} for i = 1, 1e5 do t[i] = t end return t",
	} {
		if got := s.Do("EVAL", source, "0"); !gostrings.HasPrefix(got, "(error) ERR not enough memory") {
			t.Errorf("%s: %.100s", source, got)
		}
	}
	argument := gostrings.Repeat("x", testMemoryMax)
	if got := s.Do("EVAL", "return 1", "0", argument); !gostrings.Contains(got, "not enough memory") {
		t.Errorf("an argument that does not fit: %.100s", got)
	}
	got := s.Do("EVAL", "local s, t = ('x'):rep(2^20), {} for i = 1, 10 do t[i] = {s} end return t", "0")
	if n := gostrings.Count(got, "x"); n != 10<<20 {
		t.Errorf("a large reply that fits has %d bytes of text", n)
	}
}

func TestWhatFunctionsKeepIsCounted(t *testing.T) {
	scripting.SetMemoryMax(t, testMemoryMax)
	s := newServer(t)
	s.Do("FUNCTION", "LOAD", "#!lua name=keeper\nlocal kept = {}\n"+
		"redis.register_function('keep', function() kept[#kept + 1] = ('x'):rep(2^20) return #kept end)")
	for calls := 1; ; calls++ {
		got := s.Do("FCALL", "keep", "0")
		if gostrings.Contains(got, "not enough memory") && calls == testMemoryMax>>20 {
			break
		}
		if used := s.Engine.ScriptUsage().FunctionVM; used>>20 != calls || used > testMemoryMax {
			t.Fatalf("%d bytes after %d calls: %s", used, calls, got)
		}
	}
	s.Do("FUNCTION", "DELETE", "keeper")
	if used := s.Engine.ScriptUsage().FunctionVM; used > 1<<20 {
		t.Errorf("%d bytes without the library", used)
	}
}

func TestCachedScriptsAreCounted(t *testing.T) {
	s := newServer(t)
	s.Do("SCRIPT", "LOAD", "return '"+gostrings.Repeat("x", 1<<20)+"'")
	if used := s.Engine.ScriptUsage().EvalVM; used < 1<<20 {
		t.Errorf("%d bytes", used)
	}
}
