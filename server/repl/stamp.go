package repl

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/resp"
	"valkey/protocol/archival"
	"valkey/protocol/syncset"
)

// Stamp dates the writes that follow it in the stream, and says how far each archive has come. A strict primary that
// knows of an archive appends one at the start of each second. So a write has the same date for every archiver, however
// late that reads it, and a successor knows what to retain.
type Stamp struct {
	// Second is the primary's Unix time.
	Second int64
	// Archives is empty in the last stamp, after the fleet has forgotten them.
	Archives []Archive
}

// Archive is what a fleet knows of one of its archives. Times are Unix seconds by the primary's clock.
type Archive struct {
	// Place is the id of the folder or bucket.
	Place uint64
	// Offset is how much of the stream is stored there.
	Offset int64
	// Newest is the last second that can be restored, or 0 for none.
	Newest int64
	// Began and Heard are when an archiver was first and last heard.
	Began, Heard int64
}

// ArchivesMax is how many archives a fleet knows at a time.
const ArchivesMax = archival.PlacesMax

const (
	stampWord     = "STAMP "
	archiveFormat = "%x,%d,%d,%d,%d"
)

// String returns the stamp as the argument of REPLCONF GETACK, which Valkey and all our releases ignore.
func (s Stamp) String() string {
	text := strconv.AppendInt([]byte(stampWord), s.Second, 10)
	for _, a := range s.Archives {
		text = fmt.Appendf(text, " "+archiveFormat, a.Place, a.Offset, a.Newest, a.Began, a.Heard)
	}
	return string(text)
}

// ParseStamp reads what [Stamp.String] writes. It skips what a later release may append.
func ParseStamp(text []byte) (s Stamp, ok bool) {
	if len(text) < len(stampWord) || string(text[:len(stampWord)]) != stampWord {
		return s, false
	}
	second, rest, _ := strings.Cut(string(text[len(stampWord):]), " ")
	var err error
	if s.Second, err = strconv.ParseInt(second, 10, 64); err != nil || s.Second <= 0 {
		return Stamp{}, false
	}
	for word := range strings.FieldsSeq(rest) {
		var a Archive
		_, err := fmt.Sscanf(word, archiveFormat, &a.Place, &a.Offset, &a.Newest, &a.Began, &a.Heard)
		if err == nil && len(s.Archives) < ArchivesMax {
			s.Archives = append(s.Archives, a)
		}
	}
	return s, true
}

// Archive returns the entry for a place, or nil.
func (s *Stamp) Archive(place uint64) *Archive {
	if i := slices.IndexFunc(s.Archives, func(a Archive) bool { return a.Place == place }); i >= 0 {
		return &s.Archives[i]
	}
	return nil
}

// stamped is the run of stamps at the end of the stream. A new claim ends a run: after FORCE, two sites may each
// continue the same stream, and only one continuation may extend what is archived.
type stamped struct {
	last Stamp
	// from is the offset of the run's first stamp. breaks and claim are the history's at that point.
	from   int64
	breaks uint64
	claim  syncset.Number
}

// Stamp returns the last stamp. A primary updates its Archives in place, for the next.
func (h *History) Stamp() *Stamp { return &h.stamped.last }

// NoteStamp records the stamp that begins at offset.
func (h *History) NoteStamp(s Stamp, offset int64) {
	if !h.IsStamped(offset) {
		h.stamped = stamped{from: offset, breaks: h.breaks, claim: h.record.set.Number.Claim()}
	}
	h.stamped.last = s
}

// AppendStamp appends s to a primary's stream.
func (h *History) AppendStamp(s Stamp) {
	h.NoteStamp(s, h.offset)
	h.Append(AnyDB, resp.AppendCommand(nil, "REPLCONF", "GETACK", s.String()))
}

// IsStamped reports whether one run of stamps dates all of the stream from offset on.
func (h *History) IsStamped(offset int64) bool {
	s := &h.stamped
	return len(s.last.Archives) > 0 && offset >= s.from && s.breaks == h.breaks && s.claim == h.record.set.Number.Claim()
}

// Unarchived returns the offset from which some archive lacks the stream, or its end. It leaves out the archives whose
// archiver has been away for the given seconds.
func (h *History) Unarchived(awaySeconds int64) int64 {
	s, offset := &h.stamped, h.offset
	for _, a := range s.last.Archives {
		if s.last.Second-a.Heard < awaySeconds {
			offset = min(offset, max(a.Offset, s.from))
		}
	}
	return offset
}
