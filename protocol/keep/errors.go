package keep

import (
	"errors"

	"valkey/frontend/resp"
)

// ErrFrame means that the server's output has a malformed frame.
var ErrFrame = errors.New("the server has sent a malformed frame")

// The errors with which a server refuses a session. Only ErrNotPrimary is temporary.
const (
	ErrNotPrimary = resp.Error("READONLY This server takes no session now")
	ErrClosed     = resp.Error("NOSESSION This server has closed the session")
	ErrCommand    = resp.Error("NOSESSION The session's login or one of its settings is refused")
	ErrMessages   = resp.Error("NOSESSION The subscriber may have missed messages")
	ErrState      = resp.Error("NOSESSION The session's state is unreadable")
	ErrUnproven   = resp.Error("NOSESSION This server cannot tell which of the session's requests have run")
)
