package acl

import (
	"slices"

	"valkey/internal/clock"
)

// Log is what ACL LOG shows: the latest denials, the last first.
type Log struct {
	entries []Entry
	next    int64 // number of the next new entry
}

// Context is where a denied command came from.
type Context uint8

// The contexts.
const (
	TopLevel Context = iota
	InMulti
	InLua
	InScript
	InModule
)

// String is the word of ACL LOG.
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

// Entry is a denial, or several alike that followed one another.
type Entry struct {
	ID        int64
	Count     int64
	Reason    Reason
	Context   Context
	Object    string // the command, key, channel or database
	User      string
	Client    string // the last client, as CLIENT LIST describes it
	CreatedMs clock.Wall
	UpdatedMs clock.Wall
	SeenMs    clock.Instant // The entry's age counts from this time, that of the latest denial.
}

const (
	groupedMs    = 60_000 // denials alike within this time are one entry
	groupedAmong = 10     // looked for among so many of the latest
)

// Add records a denial at a time, with entry's Reason, Context, Object, User and Client. limit is acllog-max-len.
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

// Latest returns up to n entries, the last first. The slice is the log's own.
func (l *Log) Latest(n int) []Entry { return l.entries[:max(0, min(n, len(l.entries)))] }

// Reset forgets all entries; numbers go on.
func (l *Log) Reset() { l.entries = nil }
