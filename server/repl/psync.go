package repl

import "strings"

// Verdict says whether a replica can resume with a partial resync, or why not.
type Verdict int

// The results of [History.Can].
const (
	Continue       Verdict = iota
	OtherHistory           // The replica's replication id is neither the current nor the second id.
	BeyondSecond           // The replica has the second id, but is past the offset at which this server left it.
	NoBacklog              // This server has no backlog.
	OutsideBacklog         // The requested offset is before the backlog, or after the end of the stream.
)

// Can decides whether a PSYNC with the given replication id and wire offset can be served from the backlog, or from
// the Retention.
func (h *History) Can(id string, offset int64) Verdict {
	switch {
	case strings.EqualFold(id, h.id):
	case !strings.EqualFold(id, h.id2):
		return OtherHistory
	case offset > h.second:
		return BeyondSecond
	}
	switch {
	case h.tail == nil:
		return NoBacklog
	case !h.reaches(offset - 1):
		return OutsideBacklog
	}
	return Continue
}
