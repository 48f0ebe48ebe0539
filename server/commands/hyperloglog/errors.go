package hyperloglog

import (
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// Wire errors of this family.
const (
	errNoHLL     = resp.Error("WRONGTYPE Key is not a valid HyperLogLog string value.")
	errCorrupt   = resp.Error("INVALIDOBJ Corrupted HLL object detected")
	errMissing   = resp.Error("ERR The specified key does not exist")
	errOnOff     = resp.Error("ERR Argument must be ON or OFF")
	errNotSparse = resp.Error("ERR HLL encoding is not sparse")
	errRegisters = resp.Error("ERR TESTFAILED registers do not keep their values")
	errForms     = resp.Error("ERR TESTFAILED dense/sparse disagree")
	errEstimate  = resp.Error("ERR TESTFAILED Too big error.")
)

func errSubcommand(name []byte) resp.Error {
	return session.Errorf("Unknown PFDEBUG subcommand '%s'", name)
}
