package acl

import (
	"slices"

	"valkey/internal/clock"
)

// Log holds what ACL LOG shows: the most recent denials, newest first.
type Log struct {
	entries []Entry
	// next is the ID of the next new entry.
	next int64
}

// Context is where a denied command came from.
type Context uint8

// The contexts in which a command can be denied.
const (
	TopLevel Context = iota
	InMulti
	InLua
	InScript
	InModule
)

// String returns the context as ACL LOG shows it.
func (c Context) String() string {
	switch c {
	case TopLevel:
		return "toplevel"
	case InMulti:
		return "multi"
	case InLua:
		return "lua"
	case InScript:
		return "script"
	case InModule:
		return "module"
	}
	return "unknown"
}

// Entry records a denial, or Count identical denials that came close together.
type Entry struct {
	ID      int64
	Count   int64
	Reason  Reason
	Context Context
	// Object is the command, key, channel or database that was denied.
	Object string
	User   string
	// Client describes the most recently denied client, in the format of CLIENT LIST.
	Client    string
	CreatedMs clock.Wall
	UpdatedMs clock.Wall
	// SeenMs is the monotonic time of the latest denial. The entry's age counts from it.
	SeenMs clock.Instant
}

const (
	groupedMs    = 60_000 // Identical denials at most this many ms apart share an entry.
	groupedAmong = 10     // Only this many of the newest entries are searched for a match.
)

// Add records a denial. The caller fills in Reason, Context, Object, User and Client of e. limit is acllog-max-len.
func (l *Log) Add(e Entry, now clock.Reading, limit int) {
	if limit <= 0 {
		l.Reset()
		return
	}
	for i := range l.entries[:min(len(l.entries), groupedAmong)] {
		o := &l.entries[i]
		if o.Reason != e.Reason || o.Context != e.Context || o.Object != e.Object || o.User != e.User ||
			now.Instant().MsSince(o.SeenMs) > groupedMs {
			continue
		}
		o.Count++
		o.Client = e.Client
		o.UpdatedMs, o.SeenMs = now.Wall(), now.Instant()
		first := *o
		copy(l.entries[1:i+1], l.entries[:i])
		l.entries[0] = first
		return
	}
	e.ID = l.next
	e.Count = 1
	e.CreatedMs = now.Wall()
	e.UpdatedMs, e.SeenMs = now.Wall(), now.Instant()
	l.next++
	l.entries = slices.Insert(l.entries, 0, e)
	if len(l.entries) > limit {
		l.entries = slices.Delete(l.entries, limit, len(l.entries))
	}
}

// Latest returns up to n entries, newest first. The slice aliases the log's storage.
func (l *Log) Latest(n int) []Entry { return l.entries[:max(0, min(n, len(l.entries)))] }

// Reset drops all entries. It does not restart the entry IDs.
func (l *Log) Reset() { l.entries = nil }
