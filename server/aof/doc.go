// Package aof is the append-only file (the "log"): it records every write, so that a restart can rebuild the data set.
//
// The log is a directory of files, its parts, and a manifest that lists them: at most one base (a snapshot, or
// commands), then the increments in order, the last of which is being written. A rewrite replaces all of them by a new
// base and one new increment. Lines that begin with "#" are annotations: timestamps, checksums, and notes, which record
// the replication position. DESIGN.md explains what survives which failure.
//
// Start with [Log]. [Log.Append] only copies a write into a buffer, under the engine lock. [Log.Commit] writes the
// buffer out after the lock is released, and before any reply that depends on it is sent. [Rewrite] is one replacement
// of the parts, [Reader] parses a part, and [Manifest] lists the parts. [Check] implements valkey-check-aof.
//
// With [Always], Commit returns only once everything appended before it is fsynced. With [Everysec], writes older than
// about a second are on disk, or two seconds if the disk is slow. With [Never], the kernel decides. A failed write is
// truncated away if the disk allows, so that no half command remains, and is retried.
package aof
