package frontport

import (
	"bytes"
	"slices"
	"time"
)

// When Redis or Valkey hands over, it answers its waiting clients with errors, on which workers such as RQ's exit. They
// do survive a closed connection. So during a move a relay withholds such an error, until the new route closes the
// connection. A relay cannot tell an error from a value that looks like one, so a match only delays the bytes.

// withholdMax is how long an error waits for a new route.
const withholdMax = 2 * time.Second

// demotionErrors are the beginnings of those errors. None of their commands has run.
var demotionErrors = [...][]byte{
	[]byte("-UNBLOCKED force unblock"),
	[]byte("-READONLY You can't write"),
	[]byte("-EXECABORT Transaction discarded because of: READONLY"),
}

// withholding holds a server's bytes from such an error on. The server is not read meanwhile.
type withholding struct {
	withheld   []byte
	withheldAt time.Time
}

// withhold returns the part of a server's replies that may pass now.
func (w *withholding) withhold(replies []byte) []byte {
	passed := replies
	for _, text := range demotionErrors {
		if at := bytes.Index(passed, text); at == 0 || at > 0 && passed[at-1] == '\n' {
			passed = passed[:at]
		}
	}
	if len(passed) < len(replies) {
		w.withheld, w.withheldAt = slices.Clone(replies[len(passed):]), time.Now()
	}
	return passed
}

// passOverdue lets the withheld bytes of e go to its client, if the primary has stayed.
func (r *relay) passOverdue(e *end) {
	if e.withheld != nil && time.Since(e.withheldAt) >= withholdMax {
		e.peer.unsent, e.withheld = append(e.peer.unsent, e.withheld...), nil
		r.watch(e)
	}
}
