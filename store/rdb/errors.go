package rdb

import (
	"errors"
	"fmt"
	"strings"
)

// CorruptError reports input that violates the format.
type CorruptError struct {
	// Offset is the position in bytes from the start of the stream.
	Offset int64
	Reason string
	Kind   CorruptKind
}

// CorruptKind distinguishes the corruptions for which the log has a specific wording that operators search for.
type CorruptKind uint8

// The kinds of corruption.
const (
	CorruptContent CorruptKind = iota
	CorruptType                // a type or opcode that neither Redis nor Valkey has
	CorruptChecksum
)

// Error returns reason and offset.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("Internal error in RDB reading offset %d: %s", e.Offset, e.Reason)
}

// damaged is the phrase that operators search a log for when a value was refused.
const damaged = "integrity check failed: "

// damage returns the message for a corrupt value of type t, ending with the reason why.
func (t Type) damage(v Version, why string) string {
	switch t {
	case TypeHashZipmap:
		return "Zipmap " + damaged + why
	case TypeStreamListpacks, TypeStreamListpacks2, TypeStreamListpacks3:
		return "Stream listpack " + damaged + why
	}
	name := strings.ReplaceAll(v.TypeName(t), "-", " ")
	return strings.ToUpper(name[:1]) + name[1:] + " " + damaged + why
}

// ForeignError reports input that may be valid, but not for this server: another program's file, or an unknown version,
// type or opcode.
type ForeignError struct {
	Offset int64
	Reason string
	// Header says that the file was refused for its first bytes, before any content was read.
	Header bool
	// Code is the unknown type or opcode, if that is the reason.
	Code int
}

// Error returns the reason.
func (e *ForeignError) Error() string { return e.Reason }

// UnsupportedError says that a file or a payload holds something known that this server cannot represent.
type UnsupportedError struct {
	// Feature describes what was found, such as "a path hash (Valkey 9.2)".
	Feature string
	// Key is the key that holds the feature. It is nil in a payload, and for data that belongs to no key.
	Key []byte
	DB  int
	// Module is the built-in module that would support the feature if it were enabled, or empty.
	Module string
	// Library says that a module library would support the feature if it were loaded.
	Library bool
	// Type is the name of the module type concerned, or empty.
	Type string
	// Passed says that the Reader has skipped the unsupported data, and can continue.
	Passed bool
}

// Error names the key and the feature.
func (e *UnsupportedError) Error() string {
	holder := "the data"
	if e.Key != nil {
		holder = fmt.Sprintf("key %.256q in database %d", e.Key, e.DB)
	}
	if advice := Advice(e.Type); advice != "" {
		return fmt.Sprintf("%s holds %s, %s", holder, e.Feature, advice)
	}
	if e.Module != "" {
		return fmt.Sprintf("%s holds %s, whose module is off: add the line 'loadmodule %s' to the configuration and restart",
			holder, e.Feature, e.Module)
	}
	if e.Library {
		return fmt.Sprintf("%s holds %s, whose module is not loaded: add its library with 'loadmodule' and restart",
			holder, e.Feature)
	}
	return fmt.Sprintf("%s holds %s, which this server cannot represent", holder, e.Feature)
}

// Advice returns a clause for error messages that tells how to load keys of a type from one of Redis's modules. It is
// empty for a type that needs no more than 'loadmodule' with its library.
func Advice(moduleType string) string {
	switch moduleType {
	case "ReJSON-RL":
		return "whose module is off: add the line 'loadmodule json' to the configuration and restart " +
			"(for clients of RedisJSON: 'loadmodule rejson.so')"
	case "MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE":
		return "which only RedisBloom's own library reads: install valkey-server-modules, and name the module bf " +
			"only by the full path of an existing redisbloom.so in 'loadmodule'"
	case "TSDB-TYPE":
		return "which only RedisTimeSeries reads: install valkey-server-modules, and give 'loadmodule' the full path " +
			"of an existing redistimeseries.so"
	case "vectorset":
		return "for which Redis ships no library: build one from modules/vector-sets of Redis's source and name it " +
			"in 'loadmodule', or delete the key in Redis"
	case "trietype0":
		return "the suggestions of RediSearch, which do not load: delete the key in Redis, and repeat FT.SUGADD here"
	}
	return ""
}

// Refused reports whether err was caused by a file's header, before any of its content was read.
func Refused(err error) bool {
	var f *ForeignError
	return errors.As(err, &f) && f.Header
}
