// Package version identifies a build of the project: its release and its commit. Neither is the version of Valkey
// that the programs report to clients, which is manual.Version.
package version

import (
	"cmp"
	_ "embed" // for VERSION and ARCHIVE
	"os"
	"runtime/debug"
	"strings"
)

//go:embed VERSION
var release string

// archive is the file ARCHIVE. It begins with the commit in a tree that git archive wrote, and holds a placeholder in a
// checkout.
//
//go:embed ARCHIVE
var archive string

// linked is the commit, which the Makefile sets through the linker.
var linked string

// Release returns the latest release that this source contains. A build between two releases differs from the
// earlier one by its Commit.
func Release() string { return strings.TrimSpace(release) }

// Commit returns the abbreviated commit of this build, with "-dirty" if the tree had changes, or "unknown".
func Commit() string {
	var settings []debug.BuildSetting
	if info, ok := debug.ReadBuildInfo(); ok {
		settings = info.Settings
	}
	// The archive's commit takes precedence over Go's build info, which would describe any repository that the archive was
	// unpacked in.
	return cmp.Or(linked, archivedCommit(archive), recordedCommit(settings), "unknown")
}

// ForPerson returns the build details that valkey-cli and valkey-benchmark append to their version line, or "" unless
// out is a terminal. Scripts would mistake them for Valkey's version, which they take from the line's last word or
// numbers.
func ForPerson(out *os.File) string {
	if info, err := out.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return ""
	}
	return " sha=" + Commit() + " release=" + Release()
}

func archivedCommit(text string) string {
	if strings.HasPrefix(text, "$") {
		return ""
	}
	commit, _, _ := strings.Cut(text, " ")
	return commit
}

// recordedCommit returns the commit that go build has embedded in the program, or "".
func recordedCommit(settings []debug.BuildSetting) string {
	const digits = 8
	var commit, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "-dirty"
		}
	}
	if len(commit) < digits {
		return ""
	}
	return commit[:digits] + dirty
}
