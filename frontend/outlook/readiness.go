package outlook

import (
	"encoding/json"
	"hash/crc32"
)

// Readiness is what a sentinel tells the others about its own ability to take part in a failover. The zero value stands
// for a sentinel that tells nothing, and shows no fault.
type Readiness struct {
	// Disk is the outcome of the sentinel's probes of the disk that has its log.
	Disk DiskState `json:"disk"`
	// DiskError is the cause of DiskFailed.
	DiskError string `json:"disk_error,omitempty"`
	// Mute says why the sentinel would report no primary down; "" if it would.
	Mute string `json:"mute,omitempty"`

	// Usual describes how the sentinel watches each primary that is not in Others.
	Usual Watch `json:"usual"`
	// Others has the exceptions to Usual, by the checksum of the primary's name.
	Others map[uint32]Watch `json:"others,omitempty"`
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

// othersMax limits the size of Readiness.Others.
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
	if json.Unmarshal([]byte(text), &r) != nil || len(r.Others) > othersMax {
		return Readiness{}
	}
	return r
}
