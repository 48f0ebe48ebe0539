package tidy

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// Go takes these lines from go.work, or with GOWORK=off from go.mod. The programs must be the same either way.
func TestWorkspaceBuildsTheProgramsAsTheirModuleDoes(t *testing.T) {
	settings := func(path string) []string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(?m)^(go|toolchain|godebug) .*`).FindAllString(string(text), -1)
	}
	if module, work := settings("../../go.mod"), settings("../../go.work"); !slices.Equal(module, work) {
		t.Errorf("go.mod has %q, and go.work %q", module, work)
	}
}
