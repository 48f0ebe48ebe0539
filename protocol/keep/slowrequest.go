package keep

import (
	"strconv"
	"strings"
)

// SlowRequest names the requests of a session that keep a primary busy. The primary tells its replicas, so that its
// successor does not run them too. The zero value names none.
type SlowRequest struct {
	// Session is the hash of the session's recovery token, in hexadecimal.
	Session string
	// Request is the position in the session's input at which the request ends. Release 0.6.0 leaves it 0.
	Request uint64
	// Onward means that no single request is to blame, but the pipeline from Request on.
	Onward bool

	// Call is set apart from the other fields, for any client. Releases up to 0.7.0 must not be sent one.
	Call SlowCall
}

// String returns one word, or "" for the zero SlowRequest.
func (s SlowRequest) String() string {
	if call := s.Call.String(); call != "" {
		return s.position() + "#" + call
	}
	return s.position()
}

func (s SlowRequest) position() string {
	if s.Request == 0 {
		return s.Session
	}
	text := s.Session + "@" + strconv.FormatUint(s.Request, 10)
	if s.Onward {
		text += "+"
	}
	return text
}

// ParseSlowRequest reads what [SlowRequest.String] writes. If the request is malformed, it is left out.
func ParseSlowRequest(text string) SlowRequest {
	text, call, _ := strings.Cut(text, "#")
	session, request, _ := strings.Cut(text, "@")
	request, onward := strings.CutSuffix(request, "+")
	end, err := strconv.ParseUint(request, 10, 63)
	if err != nil || end == 0 {
		return SlowRequest{Session: session, Call: ParseSlowCall(call)}
	}
	return SlowRequest{Session: session, Request: end, Onward: onward, Call: ParseSlowCall(call)}
}
