package aof

import (
	"bytes"
	"strconv"
	"strings"

	"valkey/frontend/resp"
	"valkey/internal/integer"
)

// Position is a point in a replication history. The AOF records positions in annotations (notes): replaying it up to a
// note gives the data at that position. The zero value means no position.
type Position struct {
	// ID is the replication id.
	ID string
	// Offset is the replication offset.
	Offset int64
	// DB is the database that the replication stream has selected at Offset.
	DB int
	// Source identifies the primary that a replica got the stream from.
	Source Source

	// The remaining fields are for strict mode. Each is empty or one word.

	// Set is the last in-sync set recorded in the data.
	Set string
	// Ancestry lists the claims (each a sentinel group's series of in-sync sets) that the data descends from. It changes
	// only when Set does.
	Ancestry string
	// Data is the data id, which a server keeps across a restart only if it has lost no write. It is set only while the
	// log holds every write that the server has acknowledged.
	Data string
}

// A note is an annotation with a replication position. Its full form is "#RH:<start> <id> <offset> <db>", to which a
// replica adds its Source. The short form "#RH:<start> <offset>" keeps the id and database of the previous note. Other
// programs skip notes, like every line that begins with "#".
//
// A note vouches for exactly the bytes before it. A torn write loses the note too, and commands that another program
// appends have none. start is the byte offset at which the note was written, so inserting or deleting earlier bytes
// invalidates it.
//
// A position with an in-sync set or a data id has the prefix "#RS:" instead. Whenever those two change, they precede
// the note as "#SET:<data id> <set>", continued in "#SET+" lines since an annotation's length is limited. The ancestry
// follows them in the same way, as "#ANC:" and "#ANC+".
const (
	notePrefix         = resp.PositionNote
	strictNotePrefix   = resp.StrictPositionNote
	setPrefix          = resp.SetNote
	setMorePrefix      = resp.SetMoreNote
	ancestryPrefix     = resp.AncestryNote
	ancestryMorePrefix = resp.AncestryMoreNote
	setLineBytes       = 900
	setBytesMax        = 64 << 10
)

func (p *Position) strict() bool { return p.Set != "" || p.Data != "" }

// InSet reports whether the last in-sync set in the data has members, which means that strict mode was on at p.
func (p *Position) InSet() bool { return strings.Contains(p.Set, ";") }

// noteFullEvery is the most bytes between two full notes. A note follows every batch, and the short form in between
// keeps small batches from being mostly notes.
const noteFullEvery = 4 << 10

// notes tracks which position notes a Log has written. The engine lock guards it.
type notes struct {
	// at is the position last passed to Mark.
	at Position
	// written is the position in the last note.
	written Position
	// full is true if the last position note had the full form, with the replication id and database as well as the
	// offset.
	full bool
	// bytes is how much has been appended since the last position note in the full form (id, offset and database).
	bytes int64
	// behind is true if commands have been appended since the last note.
	behind bool
}

// Mark tells the log that everything appended so far reaches replication position p. It appends a note if there are new
// commands or p has changed, since the stream also advances without writes. Call it before every commit, never in the
// middle of a command, with the engine lock held.
func (l *Log) Mark(p Position) {
	l.notes.at = p
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.file != nil && (l.notes.behind || p != l.notes.written) {
		l.note(false)
	}
	if l.mu.file != nil && l.unchecked() >= checksumEvery {
		l.noteSum()
	}
	l.mu.markAppended = l.markOf(p.Offset)
}

// markOf returns the mark for the current replication offset. Unlike offsets, marks never go back, so an fsync from
// before a rewind cannot vouch for later writes at the same offsets. The lock is held.
func (l *Log) markOf(offset int64) int64 {
	l.mu.rewound = max(l.mu.rewound, l.mu.markAppended-offset)
	return offset + l.mu.rewound
}

// offsetOf is the reverse of markOf. The lock is held.
func (l *Log) offsetOf(mark int64) int64 { return max(mark-l.mu.rewound, 0) }

// Note appends an annotation with the replication position last passed to Mark, in its full form (id, offset and
// database), unless the last such annotation had that form. It is called periodically, with the engine lock held.
func (l *Log) Note() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := &l.notes; l.mu.file != nil && !n.full {
		l.note(true)
	}
}

// note appends an annotation with the replication position last passed to Mark, and a checksum. full forces the full
// form, which includes the id and database. The lock is held.
func (l *Log) note(full bool) {
	n := &l.notes
	if n.at.ID == "" {
		return
	}
	l.continueSums()
	l.noteBase()
	setChanged := n.at.Set != n.written.Set || n.at.Data != n.written.Data
	n.full = full || setChanged || n.at.ID != n.written.ID || n.at.DB != n.written.DB || n.at.Source != n.written.Source ||
		n.bytes >= noteFullEvery
	before := len(l.mu.buf)
	if l.stamps && n.written.Source.Heard != 0 && n.at.Source.Heard == 0 {
		l.stamp() // A promotion ends a replica's silence (see silence.go), and the next write may come much later.
	}
	b, prefix := l.mu.buf, notePrefix
	if n.at.strict() {
		prefix = strictNotePrefix
		if setChanged {
			b = appendLines(b, setPrefix, setMorePrefix, n.at.Data+" "+n.at.Set)
			b = appendLines(b, ancestryPrefix, ancestryMorePrefix, n.at.Ancestry)
		}
	}
	start := l.mu.appended - l.mu.origin + int64(len(b)-before)
	b = append(strconv.AppendInt(append(b, prefix...), start, 10), ' ')
	if n.full {
		b = append(append(b, n.at.ID...), ' ')
	}
	b = strconv.AppendInt(b, n.at.Offset, 10)
	if n.full {
		b = strconv.AppendInt(append(b, ' '), int64(n.at.DB), 10)
		if n.at.Source != (Source{}) {
			b = n.at.Source.Append(append(b, ' '))
		}
		n.bytes = 0
	}
	l.mu.buf = append(b, '\r', '\n')
	l.mu.appended += int64(len(l.mu.buf) - before)
	l.noteSum()
	// A restart would need this record of the position, so Commit must fsync it like a command.
	if setChanged || n.behind && n.at.Data != "" {
		l.mu.effects = l.mu.appended
	}
	if setChanged { // Reports to the sentinels name both, and nothing holds those back.
		l.mu.overlap.awaited = l.end()
	}
	n.written, n.behind = n.at, false
}

func appendLines(b []byte, first, more, text string) []byte {
	for prefix := first; text != ""; prefix = more {
		n := min(len(text), setLineBytes)
		b = append(append(append(b, prefix...), text[:n]...), '\r', '\n')
		text = text[n:]
	}
	return b
}

// noteReader parses the annotations with replication positions in one file of the AOF.
type noteReader struct {
	// last is the position in the last note.
	last Position
	// set is the content of the last "#SET" annotation lines: the data id and the in-sync set.
	set string
	// ancestry is the content of the "#ANC" lines that follow the last "#SET" lines.
	ancestry string
}

// read parses the annotation line at byte offset start. ok is false if it is not a position note.
func (r *noteReader) read(line []byte, start int64) (p Position, ok bool) {
	prefix := string(line[:min(len(line), len(setPrefix))])
	switch {
	case prefix == setPrefix:
		r.set, r.ancestry = "", ""
		fallthrough
	case prefix == setMorePrefix && len(r.set) < setBytesMax:
		r.set += string(bytes.TrimRight(line[len(prefix):], "\r\n"))
	case (prefix == ancestryPrefix || prefix == ancestryMorePrefix) && len(r.ancestry) < setBytesMax:
		r.ancestry += string(bytes.TrimRight(line[len(prefix):], "\r\n"))
	case strings.HasPrefix(prefix, notePrefix):
		p, ok = parseNote(line[len(notePrefix):], start, r.last)
		p.Data = ""
		p.Set = ""
		p.Ancestry = ""
	case strings.HasPrefix(prefix, strictNotePrefix):
		if p, ok = parseNote(line[len(strictNotePrefix):], start, r.last); p.ID != "" {
			p.Data, p.Set, _ = strings.Cut(r.set, " ")
			p.Ancestry = r.ancestry
		}
	}
	if ok {
		r.last = p
	}
	return p, ok
}

// beginNotes resets the position notes and checksums for a new incremental file, and begins the file with a note of the
// full replication position, if that is known. The lock is held.
func (l *Log) beginNotes() {
	l.notes, l.mu.origin = notes{at: l.notes.at}, l.mu.appended
	// A "#MEANING:" annotation that has yet to be written is still needed, as the old AOF files stay if the rewrite fails.
	l.beginSums(l.mu.meaningNote != "")
	// The new incremental file will outlast the current base file, so it must not record that base's size.
	l.mu.unnotedBase = 0
	if l.stamps { // Begin with a timestamp, which dates the new base.
		l.continueSums()
		before := len(l.mu.buf)
		l.stampAt = 0
		l.stamp()
		l.mu.appended += int64(len(l.mu.buf) - before)
	}
	l.note(true)
}

// Note is a position note that a Reader has found.
type Note struct {
	Position
	// Before is how many commands of the batch precede the note.
	Before int
	// At is the byte offset just after the note and its checksum.
	At int64
}

// parseNote parses rest, the text after a note's prefix. start is the note's byte offset, and last is the previous
// note. A note that is not at the offset where it was written yields the zero Position, since the file was edited.
func parseNote(rest []byte, start int64, last Position) (p Position, ok bool) {
	written, rest, _ := bytes.Cut(rest, []byte(" "))
	if at, ok := integer.Parse(written); !ok || at != start {
		return Position{}, true
	}
	words := strings.Fields(string(rest))
	switch p = last; {
	case len(words) == 3, len(words) == 4:
		p = Position{ID: words[0]}
		if len(words) == 4 {
			p.Source = ParseSource(words[3])
		}
		db, ok := integer.Parse([]byte(words[2]))
		if !ok || db < 0 || len(p.ID) != noteIDBytes {
			return Position{}, false
		}
		p.DB, words = int(db), words[1:]
	case len(words) != 1 || last.ID == "":
		return Position{}, false
	}
	p.Offset, ok = integer.Parse([]byte(words[0]))
	return p, ok && p.Offset >= 0
}

// noteIDBytes is the length of a replication id.
const noteIDBytes = 40
