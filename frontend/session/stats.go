package session

import (
	"strings"
	"time"

	"valkey/frontend/acl"
	"valkey/internal/clock"
)

// Stats are the server-wide counters behind INFO. They are plain fields, written under the lock. The data server and
// the sentinel show the same INFO fields, so the counters about data are here too, and stay zero in a sentinel.
type Stats struct {
	Connections         uint64
	RejectedConnections uint64
	RejectedPriority    uint64 // rejected connections that came from priority-subnets
	Commands            uint64
	KeyspaceHits        uint64
	KeyspaceMisses      uint64
	ExpiredKeys         uint64
	// hash fields that have expired
	ExpiredFields           uint64
	ExpiredTimeCapped       uint64
	ExpiredStalePerc        float64
	ExpireCycleCPUNs        int64
	CompactNs               int64 // time spent on activedefrag
	EvictedKeys             uint64
	EvictedClients          uint64
	EvictedAbsent           uint64 // absent sessions that have given way
	EvictedScripts          uint64 // scripts evicted from EVAL's cache
	EvictionExceeded        int64  // total ns spent above maxmemory
	EvictionSinceNs         int64  // Clock.Monotonic when memory rose above maxmemory; 0 while below
	UnexpectedErrors        uint64
	ErrorReplies            uint64
	Denied                  [acl.Reasons]uint64 // ACL denials, by reason
	FullSyncs               uint64              // full syncs begun
	PartialSyncs            uint64              // partial resyncs granted
	PartialSyncsRefused     uint64
	ReserveDropped          uint64 // buffered blocks of the primary's stream left to the GC by a failed full sync
	SlotImportBytes         uint64
	SlotExportBytes         uint64
	QueryLimitClosed        uint64
	OutputLimitClosed       uint64
	ReplyShrinks            uint64 // times that a reply buffer has shrunk
	ReplyExpands            uint64
	PayloadsChecked         uint64 // payloads validated by RESTORE
	PrefetchBatches         uint64 // batches prefetched by the event loops other than the first
	PrefetchCommands        uint64 // commands in those batches
	PeakMemory              uint64
	EventLoopCycles         uint64
	EventLoopNs             int64
	Loops                   []LoopStats // never reset
	EventLoopCommandsNs     int64
	EventLoopNsMax          int64  // duration of the longest cycle
	LoopCommandsMax         uint64 // most commands in one cycle
	CronNs                  int64
	Errors                  map[string]uint64 // error replies, by code
	OpsPerSecond            Rate
	InputPerSecond          Rate
	OutputPerSecond         Rate
	ReplicationInPerSecond  Rate
	ReplicationOutPerSecond Rate
	CyclesPerSecond         Rate
	NsPerCycle              Rate
}

// LoopStats are the counters of one event loop.
type LoopStats struct {
	BusyNs int64
	// ActiveMs is when the loop last ran a command.
	ActiveMs clock.Instant
}

// ResetStats resets the counters for CONFIG RESETSTAT. It keeps the ACL denials, the peak memory and the per-loop
// counters.
func (f *Front) ResetStats() {
	old := f.Stats
	f.Stats = Stats{
		PeakMemory: old.PeakMemory, Loops: old.Loops, Errors: make(map[string]uint64),
		Denied: old.Denied,
	}
	f.traffic = f.Host.Traffic()
}

// Traffic returns the totals of all client connections since the last reset of the statistics.
func (f *Front) Traffic() Traffic {
	now, then := f.Host.Traffic(), f.traffic
	return Traffic{
		In: now.In - then.In, Out: now.Out - then.Out, Reads: now.Reads - then.Reads, Writes: now.Writes - then.Writes,
		Handshakes: now.Handshakes - then.Handshakes, ThreadReads: now.ThreadReads - then.ThreadReads,
		ThreadWrites: now.ThreadWrites - then.ThreadWrites, ThreadPolls: now.ThreadPolls - then.ThreadPolls,
	}
}

// EndCycle counts one cycle of an event loop: how long it was busy, and how many commands it had to execute.
func (f *Front) EndCycle(loop int, busy time.Duration, commands int) {
	s := &f.Stats
	for loop >= len(s.Loops) {
		s.Loops = append(s.Loops, LoopStats{})
	}
	s.Loops[loop].BusyNs += int64(busy)
	if commands > 0 {
		s.Loops[loop].ActiveMs = f.Now()
	}
	s.EventLoopCycles++
	s.EventLoopNs += int64(busy)
	s.EventLoopNsMax = max(s.EventLoopNsMax, int64(busy))
	s.LoopCommandsMax = max(s.LoopCommandsMax, uint64(commands))
}

// SampleRates reads the counters behind the instantaneous figures of INFO.
func (f *Front) SampleRates(nowMs clock.Instant) {
	s, t := &f.Stats, f.Traffic()
	s.OpsPerSecond.Sample(s.Commands, nowMs)
	s.InputPerSecond.Sample(t.In, nowMs)
	s.OutputPerSecond.Sample(t.Out, nowMs)
	s.CyclesPerSecond.Sample(s.EventLoopCycles, nowMs)
	s.NsPerCycle.SampleBy(uint64(s.EventLoopNs), int64(s.EventLoopCycles), 1)
}

// Rate is how fast a counter grows, averaged over the last rateSamples readings.
type Rate struct {
	samples   [rateSamples]float64
	at        int
	lastValue uint64
	lastBase  int64
}

const rateSamples = 16

// Sample records the counter's value at the time nowMs, for a rate per second.
func (r *Rate) Sample(value uint64, nowMs clock.Instant) { r.SampleBy(value, int64(nowMs), 1000) }

// SampleBy records one sample: the growth of value, divided by the growth of base, times factor.
func (r *Rate) SampleBy(value uint64, base int64, factor float64) {
	if d := base - r.lastBase; r.lastBase != 0 && d > 0 {
		r.samples[r.at] = float64(value-min(value, r.lastValue)) * factor / float64(d)
		r.at = (r.at + 1) % rateSamples
	}
	r.lastValue, r.lastBase = value, base
}

// Average is the average over the samples.
func (r *Rate) Average() float64 {
	sum := 0.0
	for _, s := range r.samples {
		sum += s
	}
	return sum / rateSamples
}

// CountError counts an error reply of the server's by its code, the first word of its text.
func (s *Stats) CountError(text string) {
	s.ErrorReplies++
	code, _, _ := strings.Cut(text, " ")
	s.Errors[code]++
}

// CountScriptError is CountError for an error that a script has created. Scripts can invent any number of codes, so it
// enforces errorKindsMax.
func (s *Stats) CountScriptError(text string) {
	code, _, _ := strings.Cut(text, " ")
	if _, known := s.Errors[code]; !known && len(s.Errors) >= errorKindsMax {
		text = "ERRORSTATS_OVERFLOW"
	}
	s.CountError(text)
}
