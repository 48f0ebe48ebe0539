// Package archival is how the answer to "would a restore work?" gets from an archiver to the operator. The archiver
// finds it (catalog.Chain.Judge), and sends it to the primary as a [Verdict]. The primary shows it in INFO as a
// [State], from which status, the sentinels' page and the metrics all take it.
//
// A primary knows its archives only in memory. So the sentinels' log records which are expected, and they tell a
// primary that lacks one with an [Order]. The package is pure.
package archival

import (
	"fmt"
	"strconv"
	"strings"
)

// Fault is why a restore would fail. It is a code and no text, so that an archiver cannot put words into INFO.
type Fault string

// The faults, the gravest first.
const (
	// Broken says that a base or a segment on the way to the newest second is missing or damaged.
	Broken Fault = "broken"
	// Unreplayable says that the way has a command or a value which a replay does not know.
	Unreplayable Fault = "unreplayable"
	// Unlisted says that the archiver cannot look at the place.
	Unlisted Fault = "unlisted"
	// NoUsers says that the present users are not stored.
	NoUsers Fault = "users"
	// OldBase says that bases are overdue.
	OldBase Fault = "old-base"
	// PastDamaged says that only earlier times are affected.
	PastDamaged Fault = "past"
	// None says that nothing was found.
	None Fault = "none"
	// Unchecked is the lack of a verdict, as from an archiver of release 0.8.0.
	Unchecked Fault = "unchecked"
)

// IsFound reports whether f is a fault at all. A code of a later release is one.
func (f Fault) IsFound() bool { return f != None && f != Unchecked && f != "" }

// SeeLog is the remedy for most trouble.
const SeeLog = "see the archiver's log"

// Explain returns what a fault means to an operator.
func (f Fault) Explain() (problem, remedy string) {
	switch f {
	case Broken:
		return "an object that a restore needs is missing or damaged", "the archiver takes a new base; " + SeeLog
	case Unreplayable:
		return "it has commands or values that a restore does not know", "give the archiver --rename-command for a " +
			"renamed command; what a C module has written cannot be restored"
	case Unlisted:
		return "the archiver cannot list or read it", SeeLog
	case NoUsers:
		return "it lacks the present users", "check the archiver's password, and let its user run ACL LIST"
	case OldBase:
		return "its last base is overdue, so a restore takes ever longer and nothing expires", SeeLog
	case PastDamaged:
		return "older objects are missing or damaged", "valkey-archive verify lists the times that are left"
	default:
		return "the archiver reports the fault " + string(f), SeeLog
	}
}

// Verdict is what an archiver has found.
type Verdict struct {
	Fault Fault
	// ProvenAge is how many seconds ago the least recent part was read back, or NeverProven.
	ProvenAge int64
}

// NeverProven is the ProvenAge of an archive that its archiver has not read back yet.
const NeverProven = -1

// NoVerdict stands for that of an archiver which has sent none.
func NoVerdict() Verdict { return Verdict{Unchecked, NeverProven} }

// String returns the argument of REPLCONF ACK ... VERDICT.
func (v Verdict) String() string { return fmt.Sprintf("%s,%d", v.Fault, v.ProvenAge) }

// ParseVerdict reverses [Verdict.String]. It skips what a later release may append.
func ParseVerdict(text string) Verdict {
	const codeBytesMax = 32
	code, rest, _ := strings.Cut(text, ",")
	age, _, _ := strings.Cut(rest, ",")
	seconds, err := strconv.ParseInt(age, 10, 32)
	if err != nil || code == "" || len(code) > codeBytesMax || strings.Trim(code, "abcdefghijklmnopqrstuvwxyz-") != "" {
		return NoVerdict()
	}
	return Verdict{Fault(code), max(seconds, NeverProven)}
}
