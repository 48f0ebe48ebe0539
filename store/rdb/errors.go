package rdb

import (
	"errors"
	"fmt"
	"strings"
)

// CorruptError says that bytes are not what the format promises.
type CorruptError struct {
	Offset int64 // from the beginning of the stream
	Reason string
	Kind   CorruptKind
}

// CorruptKind tells corruptions apart that a log names in words that operators look for.
type CorruptKind uint8

// The kinds of corruption.
const (
	CorruptContent CorruptKind = iota
	CorruptType                // a type or opcode that nobody has
	CorruptChecksum
)

// Error returns reason and offset.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("Internal error in RDB reading offset %d: %s", e.Offset, e.Reason)
}

// damaged is what operators look for in a log when a value was refused.
const damaged = "integrity check failed: "

// damage says why a value of the type is refused.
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

// ForeignError says that the bytes may be sound, but are not for this server: another program's file, or a version,
// type or opcode that it does not know.
type ForeignError struct {
	Offset int64
	Reason string
	Header bool // the file's first bytes told; nothing of it was taken
	Code   int  // the type or opcode that is not known, if it is that
}

// Error returns the reason.
func (e *ForeignError) Error() string { return e.Reason }

// UnsupportedError says that a file or a payload holds something known that this server cannot represent.
type UnsupportedError struct {
	Feature string // such as: a path hash (Valkey 9.2)
	Key     []byte // nil in a payload, and for what belongs to no key
	DB      int
	Module  string // that would represent it, if it were on
	Library bool   // a library would, if it were loaded
	Type    string // This is the name of a module's type, or empty.
	Passed  bool   // the Reader stands behind it, and may continue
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

// Advice says how the keys of a type of Redis's modules get here. It is empty for a type whose library only has to be
// named.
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

// Refused reports whether an error came of a file's header, before anything of its content was taken.
func Refused(err error) bool {
	var f *ForeignError
	return errors.As(err, &f) && f.Header
}
