package resp

import "slices"

// The prefixes of the annotations that our releases write between the commands of an append-only file. Package aof
// defines their formats. The request parser treats such a line as blank, so that the file can be piped into a server.
const (
	TimeNote           = "#TS:"
	ChecksumNote       = "#CK:"
	BaseNote           = "#BASE:"
	MeaningNote        = "#MEANING:"
	PositionNote       = "#RH:"
	StrictPositionNote = "#RS:"
	SetNote            = "#SET:"
	SetMoreNote        = "#SET+"
	AncestryNote       = "#ANC:"
	AncestryMoreNote   = "#ANC+"
)

var notes = []string{
	TimeNote, ChecksumNote, BaseNote, MeaningNote, PositionNote, StrictPositionNote, SetNote, SetMoreNote, AncestryNote,
	AncestryMoreNote,
}

// IsNote reports whether line is an AOF annotation. Any other line that begins with # is a command, as in Valkey.
func IsNote(line []byte) bool {
	begins := func(prefix string) bool { return len(line) >= len(prefix) && string(line[:len(prefix)]) == prefix }
	return begins("#") && slices.ContainsFunc(notes, begins)
}
