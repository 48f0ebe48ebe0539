// Package hyperloglog holds the commands on HyperLogLogs, which estimate how many different elements they have seen.
// They are strings, in Valkey's own two forms; package store/bits reads and writes those.
//
// A sparse one is changed in a copy, which then replaces it, a dense one in its place. Start reading at pfadd.go.
package hyperloglog

import (
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bits"
)

// Commands is the family.
var Commands = []engine.Command{PFAdd, PFCount, PFDebug, PFMerge, PFSelfTest}

// hllOf returns the HyperLogLog of an entry that exists.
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
