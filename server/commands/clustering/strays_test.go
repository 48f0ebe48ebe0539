package clustering_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"valkey/server/cluster/routing"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
)

// enter makes s a node of a strict cluster in the given state.
func enter(s *enginetest.Server, states state.Set) {
	router(s).SetTopology(viewOf("a 0-16383"))
	s.Engine.States.Set(state.Unsharded|state.SoleShard, false)
	s.Engine.States.Set(states, true)
	router(s).SetStrict(routing.Strict{})
}

func TestKeysOutsideTheRoutedSlotAreCounted(t *testing.T) {
	const reads = "redis.call('GET', '{b}1') redis.call('GET', '{b}2')"
	const crossing = "#!lua flags=allow-cross-slot-keys\n" + reads
	const library = "#!lua name=l\nredis.register_function('f', function() " + reads + " end)"
	// Semicolons separate commands, and bars their words.
	for commands, kind := range map[string]string{
		"EVAL|" + reads + "|1|b":                          "",
		"EVAL|redis.call('TIME')|1|a":                     "",
		"MULTI;GET|b;EVAL|" + reads + "|0;EXEC":           "",
		"WATCH|{b}1;MULTI;GET|b;EXEC":                     "",
		"EVAL|" + reads + "|1|a":                          "script-keys",
		"GET|b;EVAL|" + reads + "|0":                      "script-keys",
		"EVAL_RO|" + reads + "|1|a":                       "script-keys",
		"EVAL|#!lua\n" + reads + "|0":                     "script-keys",
		"EVAL|" + crossing + "|1|a":                       "script-keys",
		"EVAL|redis.call('KEYS', '*')|0":                  "script-keys",
		"MULTI;EVAL|" + reads + "|1|a;EXEC":               "script-keys",
		"FUNCTION|LOAD|REPLACE|" + library + ";FCALL|f|0": "function-keys",
		"WATCH|a;MULTI;GET|b;EXEC":                        "watch-slots",
	} {
		s := newNode(t)
		for _, states := range []state.Set{state.Unsharded, state.SoleShard} {
			enter(s, states)
			for command := range strings.SplitSeq(commands+";"+commands, ";") {
				s.Do(strings.Split(command, "|")...)
			}
			got := router(s).Misfits()
			if kind == "" && len(got) > 0 || kind != "" && (len(got) != 1 || got[0].Kind != kind || got[0].Count != 2) {
				t.Errorf("two runs of %q count as %v, want %q", commands, got, kind)
			}
		}
	}
}

func TestGeneratedScriptsAreCountedTogether(t *testing.T) {
	s := newNode(t)
	enter(s, state.Unsharded)
	for i := range 100 {
		s.Do("EVAL", fmt.Sprintf("redis.call('GET', %d)", i), "0")
	}
	rest := routing.MisfitCount{Misfit: routing.Misfit{Kind: "script-keys", Subject: "(others)"}, Count: 36}
	if got := router(s).Misfits(); len(got) != 65 || !slices.Contains(got, rest) || router(s).Strays() != 100 {
		t.Errorf("100 scripts count as %v", got)
	}
}
