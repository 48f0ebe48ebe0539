// Package keyrestore restores some keys of a backup, as an ordinary client of primaries that go on serving.
//
// A [Job] compares the backup's keys (source.go) with those of the primaries (target.go), and lists the differences in
// a scratch file (compare.go). Then, batch by batch, it saves the present values (saved.go), and replaces each key only
// if it still has the saved value (swap.go).
package keyrestore
