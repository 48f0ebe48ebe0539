package frontport

import (
	"bytes"
	"slices"
	"time"

	"valkey/frontport/core/adapter"
)

// During a move, a relay withholds the errors of a server that steps down, as an adapter does, until the new route
// closes the connection. A relay cannot tell an error from a value that looks like one, so a match only delays the
// bytes.

// withholding holds a server's bytes from such an error on. The server is not read meanwhile.
type withholding struct {
	withheld   []byte
	withheldAt time.Time
}

// withhold returns the part of a server's replies that may pass now.
func (w *withholding) withhold(replies []byte) []byte {
	passed := replies
	for _, text := range adapter.DemotionTexts {
		if at := bytes.Index(passed, text); at >= 0 {
			if line := bytes.LastIndexByte(passed[:at], '\n') + 1; passed[line] == '-' {
				passed = passed[:line]
			}
		}
	}
	if len(passed) < len(replies) {
		w.withheld, w.withheldAt = slices.Clone(replies[len(passed):]), time.Now()
	}
	return passed
}

// passOverdue lets the withheld bytes of e go to its client, if the primary has stayed.
func (r *relay) passOverdue(e *end) {
	if e.withheld != nil && time.Since(e.withheldAt) >= adapter.WithholdMax {
		e.peer.unsent, e.withheld = append(e.peer.unsent, e.withheld...), nil
		r.watch(e)
	}
}
