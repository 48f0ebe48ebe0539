package outlook

import (
	"encoding/json"
	"hash/crc32"
	"strings"
)

// Readiness is what a sentinel tells the others about its own ability to take part in a failover. The zero value stands
// for a sentinel that tells nothing, and shows no fault.
type Readiness struct {
	Condition
	// Faulty passes on what other sentinels have said of their faults, by id, for those that do not reach them directly.
	Faulty map[string]Condition `json:"faulty,omitempty"`

	// Usual describes how the sentinel watches each primary that is not in Others.
	Usual Watch `json:"usual"`
	// Others has the exceptions to Usual, by the checksum of the primary's name.
	Others map[uint32]Watch `json:"others,omitempty"`
}

// Condition is the part of a [Readiness] that holds for all primaries.
type Condition struct {
	// Disk is the outcome of the sentinel's probes of the disk that has its log.
	Disk DiskState `json:"disk"`
	// DiskError is the cause of DiskFailed.
	DiskError string `json:"disk_error,omitempty"`
	// Mute says why the sentinel would report no primary down; "" if it would.
	Mute string `json:"mute,omitempty"`
	// Stalls says that the sentinel has lately entered TILT mode several times.
	Stalls bool `json:"stalls,omitempty"`
}

// textMax limits the texts of a Condition, in bytes.
const textMax = 300

func (c Condition) shortened() Condition {
	shorten := func(text string) string { return strings.ToValidUTF8(text[:min(len(text), textMax)], "") }
	c.DiskError, c.Mute = shorten(c.DiskError), shorten(c.Mute)
	return c
}

// DiskState is the outcome of the probes of a disk.
type DiskState string

// The values of DiskState.
const (
	DiskWorks   DiskState = "works"
	DiskProbing DiskState = "probing" // A probe has just begun, and none has failed.
	DiskLate    DiskState = "late"    // A probe has been running for some seconds.
	DiskFailed  DiskState = "failed"  // The last probe has failed, or hangs.
)

// Watch is how a sentinel watches one primary. Its numbers are 0 if they are unknown.
type Watch struct {
	Quorum      int   `json:"quorum"`
	DownAfterMs int64 `json:"down_after_ms"`
	// Blind says that the sentinel knows replicas, and finds all of them down.
	Blind bool `json:"blind,omitempty"`
}

// othersMax limits the size of each map in a Readiness.
const othersMax = 512

// Add records how the sentinel watches the named primary. Beyond othersMax exceptions, the rest becomes unknown.
func (r *Readiness) Add(name string, w Watch) {
	switch {
	case len(r.Others) == othersMax:
		r.Usual = Watch{}
	case r.Usual == Watch{} && !w.Blind:
		r.Usual = w
	case r.Usual != w:
		if r.Others == nil {
			r.Others = map[uint32]Watch{}
		}
		r.Others[crc32.ChecksumIEEE([]byte(name))] = w
	}
}

// Of returns how the sentinel watches the named primary, if it does.
func (r *Readiness) Of(name string) Watch {
	if len(r.Others) == 0 {
		return r.Usual
	}
	if w, differs := r.Others[crc32.ChecksumIEEE([]byte(name))]; differs {
		return w
	}
	return r.Usual
}

// String encodes the report as JSON.
func (r *Readiness) String() string {
	text, _ := json.Marshal(r) // The type has nothing that JSON cannot encode.
	return string(text)
}

// ParseReadiness reads what String writes, and skips the fields of later releases. Any other text tells nothing.
func ParseReadiness(text string) (r Readiness) {
	if json.Unmarshal([]byte(text), &r) != nil || max(len(r.Others), len(r.Faulty)) > othersMax {
		return Readiness{}
	}
	r.Condition = r.shortened()
	for id, c := range r.Faulty {
		r.Faulty[id] = c.shortened()
	}
	return r
}
