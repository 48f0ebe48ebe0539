package session

import (
	"time"

	"valkey/internal/clock"
)

// RedisVersion is the Redis version that this server reports, for clients that do not know Valkey.
const RedisVersion = "7.2.4"

// Facts describes the process, for HELLO, INFO, LATENCY DOCTOR and CLIENT LIST.
type Facts struct {
	Mode       string // standalone or sentinel
	RunID      string
	Secret     string // random and never shown; see package identity
	OS         string // name, release and architecture, as from uname
	Version    string // the Valkey version that this server is compatible with
	Build      string // the build id of this program
	GoVersion  string
	Port       int
	PID        int
	Executable string
	ConfigFile string
	Supervisor string // process_supervised: the supervisor that is notified, or "no"
	StartedMs  clock.Instant
	Loops      int
	FileLimit  int
	// ShutdownMs is when a shutdown stops waiting for replicas. It is 0 if none is under way.
	ShutdownMs clock.Instant
	Listeners  []Listener
	// Unavailable, unless nil, returns why this server is of no use as a primary now, or "".
	Unavailable func() string
}

// Listener is one listening address for INFO's listenerN lines.
type Listener struct {
	Name  string // tcp, unix
	Binds []string
	Port  int
}

// Usage is the CPU time that the process has used.
type Usage struct {
	CPU, ThreadCPU CPUTime
	// ChildrenCPU counts the child processes that have ended, such as a sentinel's scripts.
	ChildrenCPU CPUTime
}

// CPUTime is time spent by a process or thread, in the kernel and outside of it.
type CPUTime struct{ System, User time.Duration }

// Traffic counts the bytes received and sent, and the system calls that moved them.
type Traffic struct {
	In, Out, Reads, Writes uint64
	// Handshakes counts TLS handshakes, which run outside the event loops.
	Handshakes uint64

	// ThreadReads, ThreadWrites and ThreadPolls count only the event loops other than the first.
	ThreadReads, ThreadWrites, ThreadPolls uint64
}
