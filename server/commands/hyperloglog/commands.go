// Package hyperloglog holds the commands on HyperLogLogs, which estimate how many distinct elements they have seen. A
// HyperLogLog is a string in Valkey's sparse or dense encoding; package store/bits reads and writes both.
//
// A sparse value is changed in a copy that then replaces it, and a dense value is changed in place. Start reading at
// pfadd.go.
package hyperloglog

import (
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bits"
)

// Commands lists the commands of this package.
var Commands = []engine.Command{PFAdd, PFCount, PFDebug, PFMerge, PFSelfTest}

// hllOf returns the HyperLogLog stored in en, which must exist.
func hllOf(en store.Entry) (bits.HLL, error) {
	if en.Encoding() == store.Int {
		return nil, errNoHLL
	}
	b := en.Bytes(nil)
	if !bits.IsHLL(b) {
		return nil, errNoHLL
	}
	return b, nil
}

// keep stores a HyperLogLog that was changed in a copy.
func keep(w *engine.Write, b bits.HLL) { copy(w.Bytes(len(b), 0, len(b)), b) }
