package snapshot

import (
	"bytes"
	"io"
	"strconv"

	"valkey/store/rdb"
)

// These aux fields tell a replica where the writer's data came from.
//
// EmptyStart is "1" if the writer started without data and has had no full sync since, so whatever it held before is
// lost. UnplacedStart is present if the writer started from an RDB file without a replication position, and has had no
// full sync since; its value is the Unix time at which that file was saved. SecondID and SecondOffset are the writer's
// previous replication id, and the offset (as in PSYNC) up to which it is valid.
const (
	EmptyStart    = "repl-empty-start"
	UnplacedStart = "repl-unplaced-start"
	SecondID      = "repl-id2"
	SecondOffset  = "repl-second-offset"
)

// Earlier is the aux field that lists further replication histories that the data includes, in the form of
// repl.FormatSpans.
const Earlier = "repl-earlier"

// The aux fields of strict mode: the last in-sync set recorded in the data, and the data's ancestry. The ancestry lists
// the claims (a sentinel group's right to issue in-sync sets) under which the data was written.
const (
	SyncSet      = "repl-sync-set"
	SyncAncestry = "repl-sync-ancestry"
)

// The aux fields that tell a replica what it needs to load the data. LastDB is the highest database with a key, and is
// omitted if that is 0. BuiltinTypes lists the types of the loaded built-in modules, separated by spaces.
const (
	LastDB       = "repl-last-db"
	BuiltinTypes = "repl-builtin-types"
)

// Head is what a snapshot's header tells about the server that wrote it.
type Head struct {
	Version rdb.Version
	// Lost is true if the writer may have lost its data: there is no key, or EmptyStart is set.
	Lost bool
	// Empty is true if the snapshot has no key.
	Empty bool
	// Unplaced is the Unix time in the aux field [UnplacedStart], or 0 if the snapshot has no such field.
	Unplaced int64
	// SecondID is the writer's previous replication id, or "".
	SecondID     string
	SecondOffset int64
	Earlier      string
	// SyncSet is the last in-sync set in the data, or "".
	SyncSet      string
	SyncAncestry string
	// SlotMap is that of a strict cluster's shard, or "".
	SlotMap string

	LastDB int
	// Types lists the value types of the writer's modules, separated by spaces.
	Types string
	// UsedBytes is the memory that the writer used.
	UsedBytes int
}

// Look reads a snapshot up to its first key, and returns what the header says. whole yields the entire snapshot,
// including the bytes already read. If no key comes within lookBytes, those bytes must be functions, and the writer
// does not count as having lost its data. An error means that the snapshot ended, or was invalid, before Look could
// tell.
func Look(r io.Reader) (whole io.Reader, h Head, err error) {
	var head bytes.Buffer
	// Be lenient: the real load judges the version and the values.
	in := rdb.NewReader(io.TeeReader(io.LimitReader(r, lookBytes), &head),
		rdb.ReadOptions{Relaxed: true, IgnoreChecksum: true})
	for keys := false; !keys; {
		it, err := in.Next()
		switch {
		case in.Ended():
			h.Lost = true
			h.Empty = true
			keys = true
		case it.Key != nil, err != nil && head.Len() == lookBytes:
			keys = true
		case err != nil:
			return io.MultiReader(&head, r), Head{Version: in.Version()}, err
		case it.Kind == rdb.ItemAux:
			h.take(string(it.Name), string(it.Text))
		default:
			keys = it.Kind == rdb.ItemResizeDB && it.Keys > 0
		}
	}
	h.Version = in.Version()
	return io.MultiReader(&head, r), h, nil
}

func (h *Head) take(name, text string) {
	switch name {
	case EmptyStart:
		h.Lost = text == "1"
	case UnplacedStart:
		h.Unplaced, _ = strconv.ParseInt(text, 10, 64) // An invalid number stays 0.
	case LastDB:
		h.LastDB, _ = strconv.Atoi(text) // An invalid number stays 0.
	case "used-mem":
		h.UsedBytes, _ = strconv.Atoi(text) // An invalid number stays 0.
	case BuiltinTypes, rdb.AuxOpaqueTypes:
		h.Types += " " + text
	case Earlier:
		h.Earlier = text
	case SyncSet:
		h.SyncSet = text
	case SyncAncestry:
		h.SyncAncestry = text
	case rdb.AuxSlotMap:
		h.SlotMap = text
	case SecondID:
		h.SecondID = text
	case SecondOffset:
		h.SecondOffset, _ = strconv.ParseInt(text, 10, 64) // An invalid number stays 0, which means none.
	}
}
