// Package stamp tells which build of the project a program is.
package stamp

import (
	"runtime/debug"

	"valkey/cli/manual"
)

// Version returns the version that the Makefile has linked in. After a plain go build or go install there is none, and
// it returns the commit that Go has recorded, or else the Valkey release.
func Version(linked string) string {
	if linked != "" {
		return linked
	}
	recorded := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			recorded[s.Key] = s.Value
		}
	}
	const shortCommit = 7 // as git describe shows it
	commit := recorded["vcs.revision"]
	switch {
	case len(commit) < shortCommit:
		return manual.Version
	case recorded["vcs.modified"] == "true":
		return commit[:shortCommit] + "-dirty"
	}
	return commit[:shortCommit]
}
