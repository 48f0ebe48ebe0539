package object

import (
	"hash"
	"hash/crc32"
)

// Format is the version of the objects that this release writes.
const Format = 1

// Description says what a base holds. It is never encrypted, as retention works without the key.
type Description struct {
	Format int `json:"format"`
	// Primary is the sentinels' name for the fleet, and Cluster the id of its strict cluster, if any.
	Primary string `json:"primary"`
	Cluster string `json:"cluster,omitempty"`

	// History is the replication id, and DB the database that the stream has selected.
	History string `json:"history"`
	DB      int    `json:"db"`
	// Includes maps replication ids to the offsets up to which the data descends from them.
	Includes map[string]int64 `json:"includes"`

	// Keys and Bytes measure the unpacked dump.
	Keys  int64 `json:"keys"`
	Bytes int64 `json:"bytes"`
	// Checksum is that of the dump's object as it is stored.
	Checksum uint32 `json:"crc32c"`
	// Recipients is a fingerprint of the keys that the dump is encrypted to, or "".
	Recipients string `json:"recipients,omitempty"`

	// Release 0.8.0 writes none of the following.

	// KeepSeconds and EverySeconds are the archiver's retention, and its time between two bases.
	KeepSeconds  int64 `json:"keep,omitempty"`
	EverySeconds int64 `json:"every,omitempty"`
	// TookSeconds is how long this base has taken.
	TookSeconds int64 `json:"took,omitempty"`
	// Unloadable is set if the dump has values that a replay cannot load, as those of a C module.
	Unloadable bool `json:"unloadable,omitempty"`
}

// NewChecksum returns the hash for Description.Checksum.
func NewChecksum() hash.Hash32 { return crc32.New(crc32.MakeTable(crc32.Castagnoli)) }
