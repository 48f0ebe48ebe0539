package keytransfer

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// The errors that clients get when the network fails, one for each stage of a migration.
const (
	errConnecting = resp.Error("IOERR error or timeout connecting to the client")
	errWriting    = resp.Error("IOERR error or timeout writing to target instance")
	errReading    = resp.Error("IOERR error or timeout reading to target instance")
)

func errTarget(reply []byte) resp.Error {
	return engine.Errorf("Target instance replied with error: %s", reply)
}

func errReplicas(have, wanted int) resp.Error {
	return engine.Errorf("Only %d of the target's %d replicas got the keys in time, so they stay here", have, wanted)
}
