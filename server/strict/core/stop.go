package core

import (
	"errors"
	"strings"

	"valkey/protocol/syncset"
)

// Mark is what a server writes to a file at an orderly shutdown. A restart that finds every write up to the mark has
// forgotten nothing, whatever appendfsync says. It therefore keeps its data id, the identity that proves this to the
// sentinels.
type Mark struct {
	// Data is the data id, which survives a restart only if the server has forgotten nothing.
	Data string
	// Written is the last in-sync set in the data, and the offset at which the last write ends.
	Written syncset.Position
}

var errMark = errors.New("it is not a data id and a position")

// String is the data id and the replication position, with a space between them. Files keep this text, so its format
// never changes.
func (m Mark) String() string { return m.Data + " " + m.Written.String() }

// ParseMark reads what [Mark.String] writes.
func ParseMark(text string) (Mark, error) {
	id, position, _ := strings.Cut(text, " ")
	written, err := syncset.ParsePosition(position)
	if err != nil || !syncset.IsID(id) {
		return Mark{}, errMark
	}
	return Mark{Data: id, Written: written}, nil
}

// Stop returns the Mark to save at an orderly shutdown, once the server will acknowledge nothing more. ok is false if
// the data has never had an in-sync set.
func (s *Server) Stop(d Data) (m Mark, ok bool) {
	written := syncset.Position{Set: d.Last.Number, Offset: d.written()}
	return Mark{Data: s.id.Data, Written: written}, !written.Set.IsZero()
}

// Resume is given m, the mark saved at the last orderly shutdown. If the loaded data has every write up to m, it adopts
// m's data id, which shows that the server has forgotten nothing, and returns true. The caller must have deleted the
// mark durably, since it would be wrong after further writes.
func (s *Server) Resume(m Mark, d Data) bool {
	if d.Last.Number != m.Written.Set || d.Offset < m.Written.Offset {
		return false
	}
	s.id.Data, s.stopped = m.Data, true
	return true
}

// Recorded is called with the last in-sync set in the data, and reports whether the data id has changed. A data id
// adopted from a shutdown [Mark] is replaced by the run id once an in-sync set names this process. So a copy of the
// stopped server's directory cannot later pass for this server.
func (s *Server) Recorded(last syncset.Set) (renewed bool) {
	if claim := last.Number.Claim(); claim.Above(s.latest) {
		s.latest = claim
	}
	if !s.stopped || last.Index(s.id.Run) < 0 {
		return false
	}
	s.id.Data, s.stopped = s.id.Run, false
	return true
}
