package core_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"valkey/server/replica/core"
)

// TestScripts runs the scripts in testdata. A `run` feeds one replica its input line by line, and shows the actions and
// the state after each. Time advances only in `wait`.
//
//	own id=A offset=100 second=Z keep=60 empty     the server's state
//	own ... idle=14 heard=1000                     and what it knows of the stream's end
//	own ... promised                               it is in strict mode, and its data has an in-sync set
//	follow [resumes]                               it follows another primary
//	dial, meet, clear, copied, stream, caught-up   the event of that name
//	answer copy|old|go-on id=B offset=7
//	open [lost] [second=A offset=90] [broken]      the header of the snapshot
//	open lost empty                                the header of a snapshot without keys
//	open unplaced=900                              the header from a primary whose file had no replication id
//	lose [followed] [corrupt] [silent]
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := script{t: t}
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			for line := range strings.Lines(d.Input) {
				s.line(strings.TrimSpace(line))
			}
			defer s.out.Reset()
			return s.out.String()
		})
	})
}

// TestBriefStreams: if the primary keeps dropping the replica as soon as the stream starts, the replica slows down to
// one attempt a second, until a stream lasts.
func TestBriefStreams(t *testing.T) {
	r, now := core.New("10.0.0.1:6379", true), time.Duration(0)
	try := func(lasts time.Duration) time.Duration {
		r.Step(core.Dialing{}, core.Own{}, now)
		r.Step(core.CaughtUp{}, core.Own{}, now)
		now += lasts
		wait := r.Step(core.Lost{Followed: true}, core.Own{}, now)[0].(core.Retry).After
		now += wait
		return wait
	}
	tries := 0
	for ; now < 10*time.Second; tries++ {
		try(time.Millisecond)
	}
	if tries != 30 {
		t.Errorf("%d tries in ten seconds", tries)
	}
	try(time.Second)
	if try(0) != 20*time.Millisecond {
		t.Error("a stream that has lasted is not asked for again at once")
	}
}

type script struct {
	t       *testing.T
	out     strings.Builder
	replica *core.Replica
	own     core.Own
	now     time.Duration
}

// words holds the arguments that follow the verb of a script line, by name.
type words map[string]string

func (w words) has(name string) bool { _, ok := w[name]; return ok }

func (w words) number(name string) int64 {
	n, err := strconv.ParseInt(w[name], 10, 64)
	if err != nil {
		return -1
	}
	return n
}

func (s *script) line(line string) {
	verb, rest, _ := strings.Cut(line, " ")
	w := words{}
	for f := range strings.FieldsSeq(rest) {
		name, value, _ := strings.Cut(f, "=")
		w[name] = value
	}
	switch verb {
	case "wait":
		took, err := time.ParseDuration(rest)
		if err != nil {
			s.t.Fatal(err)
		}
		s.now += took
		return
	case "own":
		s.own = core.Own{
			ID: w["id"], Second: w["second"], Offset: w.number("offset"), Idle: max(w.number("idle"), 0), Empty: w.has("empty"),
			Heard: w.number("heard"), Strict: w.has("promised"), Promised: w.has("promised"),
			Keep: time.Duration(w.number("keep")) * time.Second,
		}
		return
	case "follow":
		s.replica = core.New("10.0.0.1:6379", w.has("resumes"))
		return
	}
	actions := s.replica.Step(s.event(verb, w), s.own, s.now)
	fmt.Fprintf(&s.out, "%s: %s, resumes %v\n", line, s.replica.State(), s.replica.Resumes())
	for _, a := range actions {
		if n, ok := a.(core.Note); ok {
			fmt.Fprintf(&s.out, "  %s: %s\n", map[bool]string{false: "note", true: "warning"}[n.Warning], n.Text)
			continue
		}
		fmt.Fprintf(&s.out, "  %s\n", strings.TrimPrefix(fmt.Sprintf("%T%+v", a, a), "core."))
	}
}

func (s *script) event(verb string, w words) core.Event {
	switch verb {
	case "dial":
		return core.Dialing{}
	case "meet":
		return core.Met{}
	case "answer":
		a := core.Answered{Verdict: core.FullCopy, Place: core.Position{ID: w["id"], Offset: w.number("offset")}}
		if w.has("go-on") {
			a.Verdict = core.GoOn
		} else if w.has("old") {
			a.Verdict = core.OldCopy
		}
		return a
	case "open":
		return core.Opened{
			Lost: w.has("lost"), Broken: w.has("broken"), SecondID: w["second"], SecondOffset: w.number("offset"),
			Empty: w.has("empty"), Unplaced: max(w.number("unplaced"), 0),
		}
	case "clear":
		return core.Cleared{}
	case "copied":
		return core.Copied{}
	case "stream":
		return core.Streams{}
	case "caught-up":
		return core.CaughtUp{}
	case "lose":
		return core.Lost{Followed: w.has("followed"), Corrupt: w.has("corrupt"), Silent: w.has("silent")}
	}
	s.t.Fatalf("no such event: %s", verb)
	return nil
}
