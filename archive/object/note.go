package object

import (
	"fmt"
	"path"
)

// NotesFolder has the notes of a chain. Release 0.8.0 ignores it.
const NotesFolder = "notes"

// Note is an empty object, whose name says something about an offset of the stream.
type Note struct {
	Offset, Second int64
	Writer         uint64
	Kind           NoteKind
}

// NoteKind is what a note says.
type NoteKind string

const (
	// UnknownCommand says that a command which a replay does not know ends at the offset.
	UnknownCommand NoteKind = "unknown"
	// RepeatedSecond says that the second begins at the offset, by a primary whose clock is behind the chain's date.
	RepeatedSecond NoteKind = "second"
)

const noteFormat = "%019d-%d-%016x.%s"

// Name returns the name of the note's object.
func (n Note) Name(chain string) string {
	return path.Join(chain, NotesFolder, fmt.Sprintf(noteFormat, n.Offset, n.Second, n.Writer, n.Kind))
}

// ParseNote reads the last part of such a name.
func ParseNote(file string) (n Note, ok bool) {
	_, _ = fmt.Sscanf(file, noteFormat, &n.Offset, &n.Second, &n.Writer, &n.Kind) // The comparison catches every error.
	return n, file == path.Base(n.Name(""))
}

// StandbysFolder is beside the chains, and has the objects of [StandbyMark]. Release 0.8.0 ignores it.
const StandbysFolder = "standbys"

// StandbyMark names an empty object, which says that an archiver with that retention has stood by for another.
func StandbyMark(keepSeconds int64) string {
	return path.Join(StandbysFolder, fmt.Sprint("keep-", keepSeconds))
}
