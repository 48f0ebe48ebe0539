package aof

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

// Point is a past state of the data that can be recovered from an Archive.
type Point struct {
	// Parts are the ranges of AOF files to load, in order. None ends inside a command or a transaction.
	Parts []Extent
	// Log has all the AOF's files at their full size, since later annotations tell which kind of server wrote earlier
	// commands.
	Log []Extent
	// Unix is the timestamp of the last write in Parts, or else the time of the base, or 0 if unknown.
	Unix int64
	// SilentSince is 0, unless the server was out of touch with its primary at the requested time. It is then the Unix
	// time after which writes may be missing.
	SilentSince int64
}

// Flush is a FLUSHALL or FLUSHDB that was found in an Archive.
type Flush struct {
	// ID names the flush for as long as its file exists, whichever other files come and go.
	ID int64
	// What is a description such as "FLUSHALL" or "FLUSHDB of database 3".
	What string
	// Unix is the time of the flush, or 0 if the log has no timestamps there.
	Unix int64
	// Before is the state before the flush, or before the transaction or script that ran it.
	Before Point
}

// FlushIDMin is the lowest Flush.ID. An ID has twelve digits, so it cannot be mistaken for a count of flushes.
const FlushIDMin = 100_000_000_000

// flushID derives a flush's ID from where and when it was logged.
func flushID(file string, offset, unix int64) int64 {
	sum := sha256.Sum256(fmt.Appendln(nil, file, offset, unix))
	return FlushIDMin + int64(binary.BigEndian.Uint64(sum[:])%(9*FlushIDMin))
}

// Span is the period of time that one AOF covers, with its base file and its incremental files.
type Span struct {
	// Name is the path of the manifest.
	Name string
	// From and To are Unix times, or 0 if the log has no timestamps.
	From, To int64
	Flushes  []Flush
	// Damage is why the files cannot be read beyond To, or nil.
	Damage error
}

// Spans reads the whole archive, and returns the time span that each of its AOFs covers, oldest first.
func (a *Archive) Spans() []Span {
	spans := make([]Span, len(a.generations))
	for i, g := range a.generations {
		w := g.walk(math.MaxInt64)
		s := Span{Name: g.name, From: a.start(i), Flushes: w.flushes, Damage: w.damage}
		if s.From != 0 {
			s.To = max(s.From, w.point.Unix)
		}
		if s.From != 0 && s.Damage == nil {
			s.To = max(s.To, g.until)
		}
		spans[i] = s
	}
	return spans
}

// start returns the earliest time that can be recovered from the archive's AOF number i, or 0 if that AOF lacks the
// timestamps to tell.
func (a *Archive) start(i int) int64 {
	w := a.generations[i].walk(0)
	start := w.stoppedAt
	if w.commands == 0 && w.point.Unix != 0 {
		start = w.point.Unix
	}
	if i > 0 && start != 0 { // A base from a full sync may have been written long before it was loaded.
		start = max(start, a.generations[i-1].until)
	}
	return start
}

var errNoTimestamps = errors.New("the append-only file has no timestamps: set aof-timestamp-enabled yes")

// At returns the state at the end of the second unix. It also returns the flushes during that second, which the state
// already includes.
func (a *Archive) At(unix int64) (p Point, flushes []Flush, err error) {
	oldest := int64(0)
	// unreadable is why the oldest AOF that may hold that second does not tell its start.
	var unreadable error
	for i, g := range slices.Backward(a.generations) {
		start := a.start(i)
		if start == 0 || start > unix {
			oldest = cmp.Or(start, oldest)
			if g.until >= unix {
				unreadable = g.walk(0).damage
			}
			continue
		}
		if g.until != 0 && g.until < unix {
			return p, nil, errors.Join(fmt.Errorf("there are no timestamps or no files for that time: they break off at %s",
				FormatTime(g.until)), unreadable)
		}
		w := g.walk(unix)
		if w.damage != nil {
			return p, nil, fmt.Errorf("only times before %s can be reached: %w", FormatTime(max(start, w.stamp)), w.damage)
		}
		w.point.SilentSince = a.silentSince(i, w)
		return w.point, slices.DeleteFunc(w.flushes, func(f Flush) bool { return f.Unix != unix }), nil
	}
	if oldest == 0 {
		return p, nil, errors.Join(errNoTimestamps, a.generations[len(a.generations)-1].walk(0).damage)
	}
	err = fmt.Errorf("%s is before the oldest time that the files reach, %s. Beyond the last rewrite, "+
		"they reach as far as aof-keep-replaced-seconds and kept-max-bytes allow", FormatTime(unix), FormatTime(oldest))
	return p, nil, errors.Join(err, unreadable)
}

// Latest returns the state after the last whole command. It works without timestamps.
func (a *Archive) Latest() (Point, error) {
	w := a.generations[len(a.generations)-1].walk(math.MaxInt64)
	return w.point, w.damage
}

// LastFlush returns the latest FLUSHALL or FLUSHDB in the archive.
func (a *Archive) LastFlush() (Flush, error) {
	for _, g := range slices.Backward(a.generations) {
		w := g.walk(math.MaxInt64)
		if w.damage != nil {
			return Flush{}, fmt.Errorf("the last flush is unknown, so name one by its ID: %w", w.damage)
		}
		if n := len(w.flushes); n > 0 {
			return w.flushes[n-1], nil
		}
	}
	return Flush{}, errors.New("the files have no FLUSHALL or FLUSHDB. A rewrite removes what lies before it, unless " +
		"aof-keep-replaced-seconds is set")
}
