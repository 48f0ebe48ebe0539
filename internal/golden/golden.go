// Package golden holds the exact bytes of every record that sentinels store or send, for the tests of the codecs.
//
// There is one file in testdata for each release, and next.txt for what no release has yet. A line is
//
//	<format>/<sample> <version> <hex>
//
// The files of releases never change. To change a format, raise its version, keep reading the older ones, and add the
// lines that the failing test prints to next.txt. `make release` moves them to the release's file.
package golden

import (
	"bytes"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"strings"
	"testing"
)

//go:embed testdata/*.txt
var files embed.FS

// unreleased is the one file to which lines may be added.
const unreleased = "testdata/next.txt"

// sample is one line of a file.
type sample struct {
	file, name string
	version    int
	data       []byte
}

// Check fails the test unless got equals the recorded bytes of the sample name, for version or the latest version
// before it.
func Check(t testing.TB, name string, version int, got []byte) {
	t.Helper()
	if err := compare(load(t), name, version, got); err != nil {
		t.Error(err)
	}
}

// Bytes returns the recorded bytes of the sample name, as the given version of its format writes them.
func Bytes(t testing.TB, name string, version int) []byte {
	t.Helper()
	s, ok := find(load(t), name, version)
	if !ok {
		t.Fatalf("golden: version %d has no sample %s", version, name)
	}
	return s.data
}

func compare(all []sample, name string, version int, got []byte) error {
	want, ok := find(all, name, version)
	if ok && bytes.Equal(got, want.data) {
		return nil
	}
	version = max(version, lastReleased(all, name)+1)
	return fmt.Errorf("golden: %s is new or has changed. It needs version %d of its format, and this line in "+
		"internal/golden/%s:\n%s %d %x\nrecorded: %x", name, version, unreleased, name, version, got, want.data)
}

// find returns the newest sample with the given name whose version is at most version.
func find(all []sample, name string, version int) (found sample, ok bool) {
	for _, s := range all {
		if s.name == name && s.version <= version && s.version > found.version {
			found, ok = s, true
		}
	}
	return found, ok
}

// lastReleased returns the highest version of a sample's format that a release has, or 0.
func lastReleased(all []sample, name string) (version int) {
	format, _, _ := strings.Cut(name, "/")
	for _, s := range all {
		if s.file != unreleased && strings.HasPrefix(s.name, format+"/") {
			version = max(version, s.version)
		}
	}
	return version
}

func load(t testing.TB) (all []sample) {
	t.Helper()
	names, err := fs.Glob(files, "testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range names {
		text, err := files.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "#") {
				continue
			}
			s, digits := sample{file: file}, ""
			if _, err = fmt.Sscan(line, &s.name, &s.version, &digits); err == nil {
				s.data, err = hex.DecodeString(digits)
			}
			if err != nil {
				t.Fatalf("golden: %s: %.60q: %v", file, line, err)
			}
			all = append(all, s)
		}
	}
	return all
}
