package replay

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"valkey/cli/report"
	"valkey/frontend/shell"
)

const (
	// A replay leaves a server 1/reserveParts of the machine's memory, and at least reserveBytesMin, unless it takes less
	// than it leaves.
	reserveParts    = 10
	reserveBytesMin = 256 << 20
	guardPeriod     = 20 * time.Millisecond
)

// Guard ends a replay before it takes the memory of a server on the same machine. The nil Guard allows everything.
type Guard struct {
	// room returns the limit on memory, what is free under it, and what this process has, in bytes.
	room func() (limit, free, own int)
}

// NewGuard returns nil if no server runs beside this process.
func NewGuard() *Guard {
	names, _ := filepath.Glob("/proc/[0-9]*/comm") // The pattern is valid.
	for _, file := range names {
		name, _ := os.ReadFile(file) // The process may have ended.
		if strings.HasPrefix(string(name), "valkey-server") || strings.HasPrefix(string(name), "redis-server") {
			// One command can take more than is left. The kernel should then end this process, and not the larger server.
			_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) // The guard works without that.
			return &Guard{room: readRoom}
		}
	}
	return nil
}

func readRoom() (limit, free, own int) {
	var mapped, resident, shared int
	text, _ := os.ReadFile("/proc/self/statm") // Without the figures, this process counts as small.
	_, _ = fmt.Sscan(string(text), &mapped, &resident, &shared)
	limit, free = shell.MemoryRoom()
	return limit, free, (resident - shared) * os.Getpagesize()
}

func (g *Guard) check() error {
	limit, free, own := g.room()
	if free >= min(max(limit/reserveParts, reserveBytesMin), own) {
		return nil
	}
	return fmt.Errorf("the replay has taken %s of memory, and only %s are left for the server on this machine. Run it on "+
		"another machine, or add --use-all-memory. A dump or a restore needs less with --keys", report.Size(int64(own)),
		report.Size(int64(free)))
}

// watch returns a reader that fails once memory is short, and passes the reason to stop.
func (g *Guard) watch(from io.Reader, stop func(error)) io.Reader {
	if g == nil {
		return from
	}
	return &guarded{from: from, guard: g, stop: stop}
}

type guarded struct {
	from      io.Reader
	guard     *Guard
	stop      func(error)
	checkedAt time.Time
}

func (r *guarded) Read(b []byte) (int, error) {
	if time.Since(r.checkedAt) > guardPeriod {
		if err := r.guard.check(); err != nil {
			r.stop(err)
			return 0, err
		}
		r.checkedAt = time.Now()
	}
	return r.from.Read(b)
}
