package streams

import (
	"bytes"
	"math"

	"valkey/server/commands/args"
	"valkey/store/streams"
)

// idTextMax is the longest accepted text of an ID, including leading zeros.
const idTextMax = 127

// parseID parses an ID of the form ms-seq, ms or ms-*. For ms alone, the parameter missing is used as the sequence
// number. whole is false for ms-*.
func parseID(b []byte, missing uint64) (id streams.ID, whole bool, err error) {
	if len(b) > idTextMax {
		return id, false, errID
	}
	ms, seq, both := bytes.Cut(b, []byte{'-'})
	var ok bool
	if id.Ms, ok = args.ParseCursor(ms); !ok { // Each half of an ID is parsed like a SCAN cursor.
		return id, false, errID
	}
	if !both {
		id.Seq = missing
		return id, true, nil
	}
	if string(seq) == "*" {
		return id, false, nil
	}
	if id.Seq, ok = args.ParseCursor(seq); !ok {
		return id, false, errID
	}
	return id, true, nil
}

// exactID parses the ID of a single entry: ms-seq, or ms with sequence number 0.
func exactID(b []byte) (streams.ID, error) {
	id, whole, err := parseID(b, 0)
	if err == nil && !whole {
		err = errID
	}
	return id, err
}

// ParseID parses an ID for the module API. It accepts - and +, and takes a missing sequence number as 0.
func ParseID(b []byte) (streams.ID, error) { return looseID(b, 0) }

// looseID parses an ID, or - for the lowest and + for the highest. The parameter missing is the sequence number for an
// ID that has none.
func looseID(b []byte, missing uint64) (id streams.ID, err error) {
	switch string(b) {
	case "-":
		return streams.ID{}, nil
	case "+":
		return streams.MaxID, nil
	}
	id, whole, err := parseID(b, missing)
	if err == nil && !whole {
		err = errID
	}
	return id, err
}

// startID parses the start of an interval as an inclusive ID. A leading "(" excludes the given ID.
func startID(b []byte) (streams.ID, error) {
	if len(b) < 2 || b[0] != '(' {
		return looseID(b, 0)
	}
	id, err := exactID(b[1:])
	if err != nil {
		return id, err
	}
	id, ok := id.Next()
	if !ok {
		return id, errStart
	}
	return id, nil
}

// endID parses the end of an interval as an inclusive ID. A leading "(" excludes the given ID.
func endID(b []byte) (streams.ID, error) {
	if len(b) < 2 || b[0] != '(' {
		return looseID(b, math.MaxUint64)
	}
	id, whole, err := parseID(b[1:], math.MaxUint64)
	if err != nil || !whole {
		return id, errID
	}
	id, ok := id.Prev()
	if !ok {
		return id, errEnd
	}
	return id, nil
}

// exactIDs parses each word as an ID and appends it to room.
func exactIDs(words [][]byte, room []streams.ID) ([]streams.ID, error) {
	for _, b := range words {
		id, err := exactID(b)
		if err != nil {
			return nil, err
		}
		room = append(room, id)
	}
	return room, nil
}

// usualIDs is the size of the stack buffers for a command's IDs. More IDs cause an allocation.
const usualIDs = 8
