package aof

import (
	"bytes"
	"strconv"
	"strings"

	"valkey/internal/integer"
)

// Position is a place in a replication history: what the data is that the log makes, up to where it is noted. The zero
// value is none.
type Position struct {
	ID     string // of the history
	Offset int64  // in it
	DB     int    // that the stream has selected there
	Source Source // from whom a replica has it
}

// A note is an annotation with a position, "#RH:<start> <id> <offset> <db>", or "#RH:<start> <offset>" in the history
// and database of the note before it. A replica's full note has its source as a fifth word. Programs that do not know a
// note pass it over, as they do with every line that begins with "#". It vouches for exactly the bytes before it: what
// is torn off takes the note with it, what others append has none, and what they take out or put in moves it away from
// start, the place in the file at which it was written.
const notePrefix = "#RH:"

// noteFullEvery is how many bytes are between two full notes at most: a note follows every batch, and small ones should
// not be mostly notes.
const noteFullEvery = 4 << 10

// notes is what a log has noted. Under the engine lock.
type notes struct {
	at      Position // as Mark told it last
	written Position // the last note
	full    bool     // that is a full one
	bytes   int64    // appended since the last full note
	behind  bool     // commands have been appended since the last note
}

// Mark says which position of the replication stream what has been appended until now reaches, and notes it where that
// is a new one: the stream moves without commands, too. It belongs before every commit, and between commands: engine
// lock held.
func (l *Log) Mark(p Position) {
	l.notes.at = p
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.file != nil && (l.notes.behind || p != l.notes.written) {
		l.note(false)
	}
	l.mu.markAppended = p.Offset
}

// Note notes in full what Mark told last, if the log does not end with that: now and then. Engine lock held.
func (l *Log) Note() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := &l.notes; l.mu.file != nil && !n.full {
		l.note(true)
	}
}

// note appends a note; the lock is held.
func (l *Log) note(full bool) {
	n := &l.notes
	if n.at.ID == "" {
		return
	}
	n.full = full || n.at.ID != n.written.ID || n.at.DB != n.written.DB || n.at.Source != n.written.Source ||
		n.bytes >= noteFullEvery
	before := len(l.mu.buf)
	b := append(l.mu.buf, notePrefix...)
	b = append(strconv.AppendInt(b, l.mu.appended-l.mu.origin, 10), ' ')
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
	n.written, n.behind = n.at, false
}

// beginNotes begins a file with a note, if anything is known to be noted; the lock is held.
func (l *Log) beginNotes() {
	l.notes, l.mu.origin = notes{at: l.notes.at}, l.mu.appended
	l.note(true)
}

// Note is a position in a part.
type Note struct {
	Position
	Before int   // how many commands of the batch stand before it
	At     int64 // where what follows it begins in the file
}

// parseNote reads an annotation that starts at a place of the file, with the note before it. It is not ok if that is no
// note. One that has been moved says that the data is at no position.
func parseNote(line []byte, start int64, last Position) (p Position, ok bool) {
	rest, ok := bytes.CutPrefix(line, []byte(notePrefix))
	if !ok {
		return Position{}, false
	}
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

// noteIDBytes is the length of a history's id.
const noteIDBytes = 40
