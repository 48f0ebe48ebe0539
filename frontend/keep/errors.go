package keep

import (
	"errors"

	"valkey/frontend/resp"
)

// ErrFrame says that a server's output is not made of frames.
var ErrFrame = errors.New("the server has sent a malformed frame")

// Refusals of a session. Only ErrNotPrimary may pass.
const (
	ErrNotPrimary = resp.Error("READONLY This server takes no session now")
	ErrClosed     = resp.Error("NOSESSION This server has closed the session")
	ErrCommand    = resp.Error("NOSESSION The session's login or one of its settings is refused")
	ErrMessages   = resp.Error("NOSESSION The subscriber may have missed messages")
	ErrState      = resp.Error("NOSESSION The session's state is unreadable")
	ErrUnproven   = resp.Error("NOSESSION This server cannot tell which of the session's requests have run")
)
