package adapter

import (
	"bytes"
	"time"
)

// When Redis or Valkey steps down, it answers its waiting clients with errors, on which workers such as RQ's exit. They
// do survive a closed connection. So such an error is withheld until the session is handed over, or a new primary
// closes it.

// WithholdMax is how long such an error waits for a new primary.
const WithholdMax = 2 * time.Second

// DemotionTexts are parts of those errors. A transaction wraps them in an error of its own, as does a script of Redis
// 6.2.
var DemotionTexts = [...][]byte{[]byte(unblocked), []byte(readOnly), []byte(redirected), []byte(unlinked)}

// IsDemotion reports whether a line is such an error.
func IsDemotion(line []byte) bool {
	for _, text := range DemotionTexts {
		if bytes.HasPrefix(line, []byte("-")) && bytes.Contains(line, text) {
			return true
		}
	}
	return false
}

func isUnblocked(output []byte) bool { return bytes.HasPrefix(output, []byte(unblocked)) }

// Withholds reports whether such an error has come. The server must not be read meanwhile.
func (a *Adapter) Withholds() bool { return a.output.withheld != nil }

// PassOverdue appends the frames for the withheld output, if that has waited for WithholdMax.
func (a *Adapter) PassOverdue(frames []byte, now time.Duration) []byte {
	o := &a.output
	if !a.Withholds() || now-o.withheldAt < WithholdMax {
		return frames
	}
	b := o.withheld
	o.withheld, o.passesErrors = nil, true
	frames = a.Replies(frames, b, now)
	o.passesErrors = false
	return frames
}
