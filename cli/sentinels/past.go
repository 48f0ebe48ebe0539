package sentinels

import (
	"fmt"
	"strings"
	"time"
)

// past says how far back the AOFs of a fleet reach. It is part of `status --json`.
type past struct {
	// OldestMs is the Unix time in milliseconds from which on every second can be recovered, or 0 if none can.
	OldestMs int64 `json:"aof-oldest-ms"`
	// Server is the address of the server whose files reach that far.
	Server string `json:"aof-oldest-server"`
	// Short has the addresses of the servers that keep less history than configured, for lack of room.
	Short []string `json:"aof-history-short,omitempty"`
}

// past returns how far back the AOFs of the servers reach. Servers that do not tell are left out.
func (v *survey) past() (longest past) {
	for _, s := range v.servers {
		ms := s.info.Int("aof_oldest_time") * 1000
		if ms > 0 && (longest.OldestMs == 0 || ms < longest.OldestMs) {
			longest.OldestMs, longest.Server = ms, s.record.Addr()
		}
		if s.info.Int("aof_history_short") == 1 {
			longest.Short = append(longest.Short, s.record.Addr())
		}
	}
	return longest
}

// timeLayout is how `status` writes a time.
const timeLayout = "2006-01-02 15:04:05 -07:00"

// String is the line of `status`.
func (p past) String() string {
	oldest := time.UnixMilli(p.OldestMs)
	return fmt.Sprintf("can go back as far as %s (%s ago), with the AOF of %s", oldest.Format(timeLayout),
		max(time.Since(oldest), 0).Truncate(time.Second), p.Server)
}

// warning is the line of `status` if p.Short is not empty.
func (p past) warning() string {
	return "the history is shorter than aof-keep-replaced-seconds on " + strings.Join(p.Short, ", ") +
		", for lack of room: enlarge the disk, or raise kept-max-bytes"
}
