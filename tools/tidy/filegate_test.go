package tidy

import "testing"

func TestFileGate(t *testing.T) {
	const past = " destroys a file past internal/datafile"
	run(t, []breach{
		{"however a file is reached", checkFileGate, `-- internal/vfs/vfs.go --
package vfs
type FS interface{ Remove(string) error }
-- cli/tasks/a.go --
package tasks
import system "os"
var a = system.Rename
func b(f *system.File) { f.Truncate(0) }
func c() { system.OpenFile("dump.rdb", system.O_TRUNC, 0) }
-- server/aof/a.go --
package aof
import "valkey/internal/vfs"
type log struct{ vfs.FS }
func a(l log) { l.Remove("base") }`, []string{
			"cli/tasks/a.go:3: Rename" + past, "cli/tasks/a.go:4: Truncate" + past, "cli/tasks/a.go:5: O_TRUNC" + past,
			"server/aof/a.go:4: Remove" + past,
		}},
		{"an order that is not listed", checkFileGate, `-- internal/datafile/a.go --
package datafile
func Ordered(string) error { return nil }
-- server/aof/check.go --
package aof
import "valkey/internal/datafile"
var listed = datafile.Ordered
var further = datafile.Ordered`, []string{
			"server/aof/check.go:4: Ordered checks nothing, and no order is listed for it",
		}},
		{"namesakes, and files without data", checkFileGate, `-- server/a.go --
package server
import "bytes"
func a(b *bytes.Buffer) { b.Truncate(0) }
-- server/strict/stop.go --
package strict
import "os"
func a() { os.Remove("mark") }`, nil},
	})
}
