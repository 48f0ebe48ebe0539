package tasks

import (
	"strings"
	"testing"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

func TestSlotsMoveOnlyToServersWithTheModulesOfTheSource(t *testing.T) {
	withModules := func(names ...string) *remote.Node {
		var info strings.Builder
		for _, name := range names {
			info.WriteString("module:name=" + name + ",ver=1\r\n")
		}
		return fakeNode(t, "server", func(string) string { return bulk(info.String()) })
	}
	source, richer, poorer := withModules("json"), withModules("json", "search"), withModules("search")
	must(t, checkModules(source, []*remote.Node{richer}))
	err := checkModules(source, []*remote.Node{richer, poorer})
	if err == nil || !strings.Contains(err.Error(), poorer.String()+" lacks the module json") {
		t.Errorf("the error is %v", err)
	}
}

func TestAChunkThatHasOutgrownThePlanStays(t *testing.T) {
	shardNamed := func(name string) *strictShard {
		n := fakeNode(t, "server", func(command string) string {
			if command == "SLOTMAP BYTES" {
				return "*1\r\n*2\r\n:7\r\n:600\r\n"
			}
			return "*0\r\n"
		})
		n.Info = sentinels.Row{"maxmemory": "1000"}
		return &strictShard{fleet: &fleet{name: name, primary: n}}
	}
	source, target := shardNamed("one"), shardNamed("two")
	task := &reshaping{runner: quietRunner(t), sizes: map[string]*measurement{"one": {}}}
	task.ui.Yes = false
	check := func() error { return task.checkChunk(t.Context(), source, target, slot.Every()) }
	must(t, check())
	target.primary.Info["repl_backlog_size"] = "500"
	if err := check(); err == nil {
		t.Error("the chunk moves although it does not fit beside the backlog")
	}
	task.shortSince = task.shortSince.Add(-briefTrouble)
	if err := check(); !retry.IsFinal(err) {
		t.Errorf("a lasting shortage gives %v", err)
	}
	task.ui.Yes = true
	must(t, check())
	target.primary.Info["repl_backlog_size"], target.primary.Info["mem_unevictable"] = "0", "401"
	if err := check(); !retry.IsFinal(err) {
		t.Errorf("with --yes, a target that spares too much gives %v", err)
	}
	target.primary.Info["repl_backlog_size"] = "500"
	delete(target.primary.Info, "mem_unevictable")
	target.primary.Info["maxmemory_policy"] = "noeviction"
	if err := check(); !retry.IsFinal(err) {
		t.Errorf("with --yes, a target that would refuse writes gives %v", err)
	}
	task.overfilled = []string{"two"}
	must(t, check())
}
