package args

import (
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// Wire errors of shared arguments.
const (
	errSlot      = resp.Error("ERR Invalid or out of range slot")
	errSlotTwice = resp.Error("ERR SLOT option can only be specified once")

	ErrCursor = resp.Error("ERR invalid cursor")

	errNoValues   = resp.Error("ERR NOVALUES option can only be used in HSCAN")
	errNoScores   = resp.Error("ERR NOSCORES option can only be used in ZSCAN")
	errTimeout    = resp.Error("ERR timeout is not a float or out of range")
	errConditions = resp.Error("ERR NX and XX, GT or LT options at the same time are not compatible")
	errGTLT       = resp.Error("ERR GT and LT options at the same time are not compatible")
)

func errTypeName(name []byte) resp.Error { return session.Errorf("unknown type name '%s'", name) }

func errOption(word []byte) resp.Error { return session.Errorf("Unsupported option %s", word) }

// ErrExpireTime returns the error for a TTL or expiry time that is out of range.
func ErrExpireTime(c *session.Call) resp.Error {
	return session.Errorf("invalid expire time in '%s' command", c.Cmd.FullName)
}
