package bitmaps

import (
	"strings"

	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors of this family.
const (
	errOffset   = resp.Error("ERR bit offset is not an integer or out of range")
	errBit      = resp.Error("ERR bit is not an integer or out of range")
	errBitPos   = resp.Error("ERR The bit argument must be 1 or 0.")
	errNot      = resp.Error("ERR BITOP NOT must be called with a single source key.")
	errReadOnly = resp.Error("ERR BITFIELD_RO only supports the GET subcommand")
	errOverflow = resp.Error("ERR Invalid OVERFLOW type specified")
	errField    = resp.Error("ERR Invalid bitfield type. Use something like i16 u8. " +
		"Note that u64 is not supported but i64 is.")
)

func errTwoSources(operation string) resp.Error {
	return engine.Errorf("BITOP %s must be called with at least two source keys.", strings.ToUpper(operation))
}
