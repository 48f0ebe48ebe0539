package rdb

import "fmt"

// Redis and Valkey share the format up to version 11 and type 21. Above those each has its own numbers, so the version
// in a file's header, or in a payload's footer, decides what a type or opcode means.

// meaning is what a number above the shared ones stands for.
type meaning struct {
	name    string // as valkey-check-rdb prints it
	feature string // what this server cannot represent; empty for a type that it reads
	opcode  bool   // no key follows it
}

const (
	withTemplate  = "a hash with a template (Redis 8.10 or later)"
	withDeadlines = "a set whose members expire"
)

var redisMeanings = map[Type]meaning{
	22:  {name: "hash-hashtable-ttl-rc"},
	23:  {name: "hash-listpack-ttl-rc"},
	24:  {name: "hash-hashtable-ttl"},
	25:  {name: "hash-listpack-ttl"},
	26:  {name: "stream-v4"},
	27:  {name: "stream-v5", feature: "a stream in the form of Redis 8.8 (XNACK)"},
	28:  {name: "array", feature: "an array (Redis 8.8)"},
	29:  {name: "hash-template", feature: withTemplate},
	30:  {name: "hash-template", feature: withTemplate},
	31:  {name: "hash-template", feature: withTemplate},
	32:  {name: "hash-template", feature: withTemplate},
	33:  {name: "bitmap", feature: "a compressed bitmap (Redis 8.10 or later)"},
	34:  {name: "set-ttl", feature: withDeadlines},
	35:  {name: "set-ttl", feature: withDeadlines},
	36:  {name: "gcra", feature: "a GCRA rate limiter"},
	241: {feature: "keys that are exempt from eviction", opcode: true},
	242: {feature: "hash templates (Redis 8.10 or later)", opcode: true},
}

const typePathHash Type = 23

var valkeyMeanings = map[Type]meaning{
	typePathHash: {name: "path-hash", feature: "a path hash (Valkey 9.2)"},
	242:          {feature: "commands inside the snapshot (forkless sync of Valkey 9.2)", opcode: true},
}

// meaningOf returns what a number that is no opcode of all versions means in this one.
func (v Version) meaningOf(t Type) (m meaning, ok bool) {
	switch {
	case t < sharedTypeEnd || t == TypeHash2 && v > foreignMax:
		return meaning{name: typeNames[t]}, t.known()
	case v.Foreign():
		m, ok = redisMeanings[t]
	case v > V80:
		m, ok = valkeyMeanings[t]
	}
	return m, ok
}

// TypeName returns the name of a type in the version, as valkey-check-rdb prints it.
func (v Version) TypeName(t Type) string {
	if m, _ := v.meaningOf(t); m.name != "" {
		return m.name
	}
	return fmt.Sprintf("type %d", int(t))
}

// unknown is the error for a number that has no meaning in the input's version.
func (in *input) unknown(t Type) error {
	var format string
	switch v := in.version; {
	case v.Foreign():
		format = "Unknown object type %d in RDB file with foreign version %d"
	case v > V80:
		format = "Unknown object type %d in RDB file with future version %d"
	case v < V80 && t >= sharedTypeEnd:
		format = "type or opcode %d does not exist in version %d"
	default:
		return in.corruptBy(CorruptType, "no value and no opcode begins with %d", int(t))
	}
	return &ForeignError{Offset: in.offset(), Reason: fmt.Sprintf(format, int(t), in.version), Code: int(t)}
}

// unsupported passes over a value that no kind reads, if its layout is known, and says what it is.
func (in *input) unsupported(t Type, m meaning) (err error) {
	refusal := &UnsupportedError{Feature: m.feature}
	switch {
	case t == typePathHash && !in.version.Foreign():
		err, refusal.Passed = in.pathHash(), true
	case m.feature == "":
		refusal.Feature = "a value of type " + m.name
	}
	if err != nil {
		return err
	}
	return refusal
}

// pathHash skips paths, each with its fields and values.
func (in *input) pathHash() error {
	paths, err := in.count()
	for ; paths > 0 && err == nil; paths-- {
		var fields uint64
		if _, err = in.text(); err == nil {
			fields, err = in.count()
		}
		for ; fields > 0 && err == nil; fields-- {
			if _, err = in.text(); err == nil {
				_, err = in.text()
			}
		}
	}
	return err
}
