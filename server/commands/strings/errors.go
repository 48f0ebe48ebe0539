package strings

import (
	"valkey/frontend/resp"
)

// Wire errors of this family.
const (
	errDecrOverflow   = resp.Error("ERR decrement would overflow")
	errDelExType      = resp.Error("ERR Key should be of string type if conditions are specified")
	errDelExCondition = resp.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
	errDigest         = resp.Error("ERR must be exactly 16 hexadecimal characters")
	errLCSType        = resp.Error("ERR The specified keys must contain string values")
	errLCSBoth        = resp.Error("ERR If you want both the length and indexes, please just use IDX.")
	errLCSMemory      = resp.Error("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len")
	errNumKeys        = resp.Error("ERR invalid numkeys value or out of range")
	errOffset         = resp.Error("ERR offset is out of range")
)
