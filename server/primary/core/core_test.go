package core_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/primary/core"
)

// TestScripts runs the scripts in testdata. A `run` feeds one primary its input line by line, and shows the actions. A
// snapshot that is started begins at once, unless the world says `refuses`. Time advances only in `wait`, one second at
// a time.
//
//	world keys=9 bytes=1000000 diskless delay=5 ...   the server's state; see the script's world
//	ask r1 [eof] [psync2] [rdb-only] [channel] [no-data] [version=0x080100]
//	resume r1 [loads]
//	made [failed]         the latest snapshot ends
//	sent r1, ack r1, gone r1, idle
//	taken r1 1000         r1 has been sent 1000 bytes of its snapshot, and more is ready
//	says r1               r1 sends an empty line
//	beside r1 [over]      r1's snapshot is being sent over another connection, or that has ended
//	wait 3s
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := script{t: t, replicas: map[string]*core.Follower{}, nowMs: 1_000_000}
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			for line := range strings.Lines(d.Input) {
				s.line(strings.TrimSpace(line))
			}
			defer s.out.Reset()
			return s.out.String()
		})
	})
}

type script struct {
	t        *testing.T
	out      strings.Builder
	primary  core.Primary
	world    core.World
	refuses  bool
	replicas map[string]*core.Follower
	copy     *core.Copy
	nowMs    clock.Instant
}

// words holds the arguments that follow the verb of a script line, by name.
type words map[string]string

func (w words) has(name string) bool { _, ok := w[name]; return ok }

func (w words) number(name string, def int64) int64 {
	if n, err := strconv.ParseInt(w[name], 0, 64); err == nil {
		return n
	}
	return def
}

func (s *script) line(line string) {
	verb, rest, _ := strings.Cut(line, " ")
	w, who := words{}, ""
	for i, f := range strings.Fields(rest) {
		name, value, _ := strings.Cut(f, "=")
		if i == 0 {
			who = name
		}
		w[name] = value
	}
	if verb != "world" {
		fmt.Fprintf(&s.out, "%s\n", line)
	}
	f := s.replicas[who]
	switch verb {
	case "world":
		s.setWorld(w)
	case "ask":
		f = newReplica(who, w)
		s.replicas[who] = f
		f.State = session.ReplicaWaitStart
		s.step(core.Asked{F: f})
	case "resume":
		f = newReplica(who, w)
		s.replicas[who] = f
		f.State = session.ReplicaOnline
		if w.has("loads") {
			f.State = session.ReplicaLoads
		}
		s.step(core.Resumed{F: f})
	case "made":
		s.world.Saving = false
		s.world.Copying = false
		s.world.Busy = false
		s.step(core.Made{Copy: s.copy, Failed: w.has("failed")})
		s.step(core.Idle{})
	case "sent":
		s.step(core.Sent{F: f})
	case "ack":
		s.step(core.Acked{F: f})
	case "gone":
		s.step(core.Gone{F: f})
	case "idle":
		s.world.Saving = false
		s.world.Copying = false
		s.world.Busy = false
		s.step(core.Idle{})
	case "taken":
		f.CopyWaits = true
		f.CopyAt, _ = strconv.ParseInt(strings.Fields(rest)[1], 10, 64)
	case "says":
		f.Received++
	case "beside":
		f.CopyBeside = !w.has("over")
	case "wait":
		d, err := time.ParseDuration(rest)
		if err != nil {
			s.t.Fatal(err)
		}
		for range int(d / time.Second) {
			s.nowMs += 1000
			s.step(core.Second{})
		}
	default:
		s.t.Fatalf("no such line: %s", line)
	}
}

func (s *script) setWorld(w words) {
	s.refuses = w.has("refuses")
	s.world = core.World{
		Saving: w.has("saving"), Copying: w.has("copying"), Busy: w.has("saving") || w.has("copying") || w.has("busy"),
		Replica: w.has("replica"), Keys: int(w.number("keys", 0)), Bytes: w.number("bytes", 0),
		Diskless: w.has("diskless"), DelaySeconds: w.number("delay", 0), Enough: w.number("enough", 0),
		Timeout: w.number("timeout", 60), PingPeriod: w.number("ping", 1_000_000_000),
		SavePoints: w.has("save-points"), Persistent: w.has("save-points"), RemoveFiles: w.has("remove-files"),
		Backlog: w.has("backlog"), BacklogTTL: w.number("ttl", 0), Quiet: w.has("quiet"),
		LacksSpare: w.has("no-spare"), MayOverlap: !w.has("modules"),
	}
}

func newReplica(name string, w words) *core.Follower {
	return &core.Follower{Name: name, Replica: &session.Replica{
		EOF: w.has("eof"), PSync2: w.has("psync2"), RDBOnly: w.has("rdb-only"), RDBChannel: w.has("channel"),
		NoData: w.has("no-data"), Version: int(w.number("version", 0x090102)),
	}}
}

func (s *script) step(ev core.Event) {
	for _, a := range s.primary.Step(ev, s.world, s.nowMs) {
		what := strings.TrimPrefix(fmt.Sprintf("%T", a), "core.")
		switch a := a.(type) {
		case core.Note:
			what = map[bool]string{false: "note: ", true: "warning: "}[a.Warning] + a.Text
		case core.Start:
			s.start(a)
			continue
		case core.FreeBacklog:
			s.world.Backlog = false
		case core.Await:
			what += " " + a.F.Name
		case core.Refuse:
			what += " " + a.F.Name
		case core.SendFile:
			what += " " + a.F.Name
		case core.Stream:
			what += " " + a.F.Name
		case core.SignOfLife:
			what += " " + a.F.Name
		case core.Dismiss:
			what += " " + a.F.Name
		case core.Drop:
			what += " " + a.F.Name
		}
		fmt.Fprintf(&s.out, "  %s\n", what)
	}
}

func (s *script) start(a core.Start) {
	s.copy = a.Copy
	if s.refuses {
		s.step(core.Refused{Start: a})
		return
	}
	s.world.Saving = a.Copy.ByFile
	s.world.Copying = !a.Copy.ByFile
	s.world.Busy = true
	s.step(core.Begun{Start: a})
}
