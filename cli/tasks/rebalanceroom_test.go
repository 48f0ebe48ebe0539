package tasks

import (
	"strings"
	"testing"

	"valkey/cli/remote"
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
