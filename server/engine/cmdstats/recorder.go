// Package cmdstats measures commands: the counters of INFO commandstats, the command logs and the latency monitor.
package cmdstats

import (
	"strconv"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/metrics"
)

// Counters are the statistics of one command.
type Counters struct {
	Calls, Rejected, Failed uint64
	Ns                      int64
	// Histogram is nil until the command runs with latency-tracking on.
	Histogram *metrics.Histogram
}

// take moves the counts of from, an event loop's parallel reads, into s. Such reads never fail and are never rejected.
func (s *Counters) take(from *Counters) {
	if from.Calls == 0 {
		return
	}
	s.Calls += from.Calls
	s.Ns += from.Ns
	from.Calls, from.Ns = 0, 0
	if from.Histogram != nil {
		s.histogram().Take(from.Histogram)
	}
}

func (s *Counters) histogram() *metrics.Histogram {
	if s.Histogram == nil {
		s.Histogram = new(metrics.Histogram)
	}
	return s.Histogram
}

// LogKind is one of the command logs.
type LogKind int

// The command logs.
const (
	LogSlow LogKind = iota
	LogLargeRequest
	LogLargeReply
	LogKinds
)

// Recorder keeps the measurements of one engine. The engine lock guards it.
type Recorder struct {
	front *session.Front
	// counters is indexed by Decl.ID.
	counters []Counters
	logs     [LogKinds]metrics.CommandLog
	latency  metrics.LatencyMonitor
	// lanes holds one recorder per event loop, for reads that run in parallel. [Recorder.Of] moves their counts into
	// counters.
	lanes []*Recorder
}

// New returns a Recorder for a command table with the given number of commands.
func New(front *session.Front, commands int) *Recorder {
	return &Recorder{front: front, counters: make([]Counters, commands)}
}

// Of returns the counters of the command with this ID, summed over all event loops. Read the result at once: it does
// not stay up to date.
func (r *Recorder) Of(id int) *Counters {
	for _, lane := range r.lanes {
		r.counters[id].take(&lane.counters[id])
	}
	return &r.counters[id]
}

// NewLane returns a recorder on which one event loop calls Count under the shared lock.
func (r *Recorder) NewLane(front *session.Front) *Recorder {
	lane := New(front, len(r.counters))
	r.lanes = append(r.lanes, lane)
	return lane
}

// Grow extends the counters for a command table that now has the given number of commands.
func (r *Recorder) Grow(commands int) {
	r.counters = append(r.counters, make([]Counters, commands-len(r.counters))...)
	for _, lane := range r.lanes {
		lane.Grow(commands)
	}
}

// Forget zeroes the counters of one command.
func (r *Recorder) Forget(cmd *command.Decl) { *r.Of(cmd.ID) = Counters{} }

// Log returns a command log.
func (r *Recorder) Log(kind LogKind) *metrics.CommandLog { return &r.logs[kind] }

// Latency returns the latency monitor.
func (r *Recorder) Latency() *metrics.LatencyMonitor { return &r.latency }

// Reset zeroes the counters of all commands.
func (r *Recorder) Reset() {
	clear(r.counters)
	for _, lane := range r.lanes {
		lane.Reset()
	}
}

// CountRejected counts a call that was refused.
func (r *Recorder) CountRejected(cmd *command.Decl) { r.counters[cmd.ID].Rejected++ }

// CountWait counts a call that was answered after blocking for ns nanoseconds, without running again.
func (r *Recorder) CountWait(cmd *command.Decl, ns int64) {
	s := &r.counters[cmd.ID]
	s.Calls++
	s.Ns += ns
}

// Record adds a call that has run for ns nanoseconds. caller is the client that sent the request; for a command in a
// transaction or script, the request is the outer command.
func (r *Recorder) Record(c *session.Call, caller *session.Client, ns int64, requestBytes, replyBytes int) {
	if r.Count(c, caller, ns, requestBytes, replyBytes) {
		r.Note(c, caller, ns, requestBytes, replyBytes)
	}
}

// Count updates the counters, which is the part of Record that every call needs. It reports whether the caller must
// also call [Recorder.Note] to log the call.
func (r *Recorder) Count(c *session.Call, caller *session.Client, ns int64, requestBytes, replyBytes int) bool {
	r.front.Stats.Commands++
	r.front.Stats.EventLoopCommandsNs += ns
	caller.Commands++
	s := &r.counters[c.Cmd.ID]
	s.Calls++
	s.Ns += ns
	if c.Failed {
		s.Failed++
	}
	cfg, us := r.front.Config, ns/1000
	if cfg.LatencyTracking {
		s.histogram().Record(ns)
	}
	return isSpike(cfg, us) || reaches(us, cfg.CommandlogExecutionSlowerThan) ||
		reaches(int64(requestBytes), cfg.CommandlogRequestLargerThan) ||
		reaches(int64(replyBytes), cfg.CommandlogReplyLargerThan)
}

func isSpike(cfg *configs.Config, us int64) bool {
	return cfg.LatencyMonitorThreshold > 0 && us >= cfg.LatencyMonitorThreshold*1000
}

// reaches reports whether value is at or above the threshold of a command log. A negative threshold disables the log.
func reaches(value, threshold int64) bool { return threshold >= 0 && value >= threshold }

// Note adds a call to the latency monitor and to the command logs whose thresholds it has reached.
func (r *Recorder) Note(c *session.Call, caller *session.Client, ns int64, requestBytes, replyBytes int) {
	cfg, us := r.front.Config, ns/1000
	if isSpike(cfg, us) {
		event := "command"
		if c.Cmd.Flags.Has(command.Fast) {
			event = "fast-command"
		}
		r.LatencyEvent(event, time.Duration(ns))
	}
	if c.Cmd.Flags.Has(command.SkipCommandlog) {
		return
	}
	if reaches(us, cfg.CommandlogExecutionSlowerThan) {
		r.log(LogSlow, c, caller, us, cfg.CommandlogSlowExecutionMaxLen)
	}
	if reaches(int64(requestBytes), cfg.CommandlogRequestLargerThan) {
		r.log(LogLargeRequest, c, caller, int64(requestBytes), cfg.CommandlogLargeRequestMaxLen)
	}
	if reaches(int64(replyBytes), cfg.CommandlogReplyLargerThan) {
		r.log(LogLargeReply, c, caller, int64(replyBytes), cfg.CommandlogLargeReplyMaxLen)
	}
}

// LatencyEvent adds an event to the latency monitor if its duration has reached the threshold.
func (r *Recorder) LatencyEvent(event string, d time.Duration) {
	if t := r.front.Config.LatencyMonitorThreshold; t > 0 && d.Milliseconds() >= t {
		r.latency.Add(event, d.Milliseconds(), r.front.Wall().Seconds())
	}
}

func (r *Recorder) log(kind LogKind, c *session.Call, caller *session.Client, value, capacity int64) {
	if capacity <= 0 {
		return
	}
	peer := ""
	if caller.Link != nil {
		peer = caller.Link.Remote()
	}
	r.logs[kind].Add(metrics.LogEntry{
		UnixTime: r.front.Wall().Seconds(), Value: value, Argv: clipArgv(c), Peer: peer, Name: caller.Name,
		Origin: caller.Origin(),
	}, int(capacity))
}

const redactedText = "(redacted)"

// clipArgv copies arguments for a log: at most LogArgsMax of them, each at most LogBytesMax long, with a note on how
// much was left out.
func clipArgv(c *session.Call) []string {
	argv := c.Argv
	n := min(len(argv), metrics.LogArgsMax)
	out := make([]string, n)
	for i := range n {
		switch {
		case n < len(argv) && i == n-1:
			out[i] = "... (" + strconv.Itoa(len(argv)-n+1) + " more arguments)"
		case c.Redacted(i):
			out[i] = redactedText
		case len(argv[i]) > metrics.LogBytesMax:
			out[i] = string(argv[i][:metrics.LogBytesMax]) + "... (" +
				strconv.Itoa(len(argv[i])-metrics.LogBytesMax) + " more bytes)"
		default:
			out[i] = string(argv[i])
		}
	}
	return out
}
