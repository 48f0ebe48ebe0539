package keep

import (
	"strconv"
	"strings"
)

// SlowCall names a call that keeps a primary busy by its content, so that the successor recognizes it on any
// connection. The zero value names none.
type SlowCall struct {
	Fingerprint uint64
	// Onward means that the call is not to blame alone, but stands early in a slow pipeline.
	Onward bool
}

// String returns one word, or "" for the zero SlowCall.
func (s SlowCall) String() string {
	if s.Fingerprint == 0 {
		return ""
	}
	text := strconv.FormatUint(s.Fingerprint, 16)
	if s.Onward {
		text += "+"
	}
	return text
}

// ParseSlowCall reads what [SlowCall.String] writes. Malformed text names no call.
func ParseSlowCall(text string) SlowCall {
	digits, onward := strings.CutSuffix(text, "+")
	fingerprint, err := strconv.ParseUint(digits, 16, 64)
	if err != nil || fingerprint == 0 {
		return SlowCall{}
	}
	return SlowCall{Fingerprint: fingerprint, Onward: onward}
}
