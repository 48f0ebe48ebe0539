package sentinels

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"valkey/protocol/archival"
)

// Archive is what a primary knows of one of its archives. It is part of `status --json`.
type Archive struct {
	// Place is the id of the folder or bucket.
	Place string `json:"place"`
	// Archiver is the id of the process that writes to it, or "" if none is connected.
	Archiver string `json:"archiver"`
	// NewestMs is the Unix time in milliseconds of the last second that can be restored, or 0 if none can.
	NewestMs int64 `json:"newest-ms"`
	// AgeSeconds is the age of that second, or else of the archive.
	AgeSeconds int64          `json:"age-seconds"`
	Fault      archival.Fault `json:"fault"`
	// ProvenAgeSeconds is how long ago its least recent part was read back, or -1.
	ProvenAgeSeconds int64 `json:"proven-age-seconds"`
	// Warning says why it cannot be relied on, or is "".
	Warning string `json:"warning"`

	// Offset is how much of the stream is stored.
	Offset    int64 `json:"-"`
	isUnheard bool
}

// Archives parses the lines about archives in r, a primary's INFO. The result is never nil.
func (r Row) Archives() []Archive {
	all := []Archive{}
	for {
		line, ok := r["archive"+strconv.Itoa(len(all))]
		if !ok {
			return all
		}
		s := archival.ParseState(line)
		a := Archive{
			Place: archival.Places{s.Place}.String(), NewestMs: s.Newest * 1000, AgeSeconds: s.Age,
			Fault: cmp.Or(s.Fault, archival.Unchecked), ProvenAgeSeconds: s.ProvenAge, isUnheard: s.IsUnheard,
			Offset: s.Offset,
		}
		if s.Archiver != 0 {
			a.Archiver = strconv.FormatUint(s.Archiver, 16)
		}
		if problem, remedy := s.Trouble(); problem != "" {
			a.Warning = problem + ": " + remedy
		}
		all = append(all, a)
	}
}

// IsUnheard reports whether the primary knows of the archive only from the sentinels.
func (a Archive) IsUnheard() bool { return a.isUnheard }

// line is the line of `status`, for one of so many archives.
func (a Archive) line(archives int) string {
	age := time.Duration(a.AgeSeconds) * time.Second
	text := fmt.Sprintf("the archive reaches %s (%s ago)", time.UnixMilli(a.NewestMs).Format(timeLayout), age)
	if a.isUnheard {
		text = "an archive is expected"
	} else if a.NewestMs == 0 {
		text = fmt.Sprintf("the archive has no base yet, after %s", age)
	}
	if archives > 1 {
		text += ", in the place with the id " + a.Place
	}
	switch {
	case a.Warning != "":
		return "warning: " + text + ", but " + a.Warning
	case a.NewestMs == 0:
		return text
	case a.ProvenAgeSeconds == archival.NeverProven:
		return text + "; it has not been read back yet"
	}
	return fmt.Sprintf("%s; all of it was read back within the last %s", text,
		time.Duration(a.ProvenAgeSeconds+1)*time.Second)
}
