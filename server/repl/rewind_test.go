package repl

import (
	"bytes"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/golden"
	"valkey/protocol/syncset"
)

func appendAll(h *History, db int, commands ...string) {
	for _, c := range commands {
		h.Append(db, resp.AppendCommand(nil, strings.Fields(c)...))
	}
}

func appendSet(h *History, round, count uint64) {
	x := underASet().Record()
	x.Number.Round += round
	x.Number.Count += count
	h.AppendRecord(x)
}

// parted returns a primary and its promoted replica, which have the same stream so far.
func parted(isStrict bool) (former, successor *History) {
	id := NewID()
	former, successor = New(id, 64<<10), New(id, 64<<10)
	for _, h := range []*History{former, successor} {
		h.Activate()
		if isStrict {
			appendSet(h, 0, 0)
		}
		appendAll(h, 3, "SET k "+strings.Repeat("v", 40<<10), "PING")
	}
	successor.Shift()
	return former, successor
}

// rewinds negotiates a junction through its texts, and rewinds the replica to it.
func rewinds(t *testing.T, replica, primary *History, accepted syncset.Number) bool {
	t.Helper()
	offer, offers := replica.RewindRange()
	rewindRange, _ := ParseRewindRange(offer.String())
	answer, found := primary.Junction(rewindRange, accepted)
	if !offers || !found {
		return false
	}
	if j, ok := ParseJunction(answer.String()); !ok || !replica.Rewind(j) {
		t.Fatalf("the replica offers %s, and refuses %s", offer, answer)
	}
	return true
}

func restartAsPrimary(h *History) {
	end, db := Span{h.id, h.offset}, h.db
	last, source := h.record, h.source
	*h = *New(NewID(), h.limit)
	h.Restore(end.ID, end.End, db, false)
	h.RestoreRecord(last.text, last.ancestryText)
	h.SetSource(source)
}

func backlogFrom(h *History, offset int64) (all []byte) {
	h.scan(offset, h.offset, func(p []byte) { all = append(all, p...) })
	return all
}

func TestRewindDropsOnlyWhatChangedNothing(t *testing.T) {
	tail := func(commands ...string) func(*History) {
		return func(h *History) { appendAll(h, 5, commands...) }
	}
	set := func(round, count uint64) func(*History) {
		return func(h *History) { appendSet(h, round, count) }
	}
	type steps []func(*History)
	for name, tt := range map[string]struct {
		steps steps
		want  bool
	}{
		"probes":                 {steps{tail("PING", "REPLCONF GETACK *")}, true},
		"messages":               {steps{tail("MULTI", "PUBLISH c m", "SPUBLISH c m", "EXEC")}, true},
		"more than the backlog":  {steps{tail("PUBLISH c " + strings.Repeat("m", 1<<20))}, true},
		"a further set":          {steps{set(0, 1)}, true},
		"a restart":              {steps{restartAsPrimary}, true},
		"probes and a restart":   {steps{tail("PING"), restartAsPrimary}, true},
		"a futile promotion":     {steps{(*History).Shift, set(0, 1), tail("PING")}, true},
		"a write":                {steps{tail("DEL k", "PING")}, false},
		"a write and a restart":  {steps{tail("DEL k", "PING"), restartAsPrimary}, false},
		"a restart and a write":  {steps{restartAsPrimary, tail("DEL k")}, false},
		"a set of another claim": {steps{set(1, 0)}, false},
		"a restore":              {steps{tail("PING"), (*History).Outgrow}, false},
		"a failed command":       {steps{tail("PING"), func(h *History) { h.Miss("set") }}, false},
	} {
		t.Run(name, func(t *testing.T) {
			former, successor := parted(true)
			id, offset := former.ID(), former.Offset()
			record := former.RecordText()
			for _, step := range tt.steps {
				step(former)
			}
			appendSet(successor, 2, 0)
			if got := rewinds(t, former, successor, syncset.Number{}); got != tt.want {
				t.Fatalf("rewinds: %t", got)
			}
			if !tt.want {
				return
			}
			if former.ID() != id || former.Offset() != offset || former.DB() != 3 || former.RecordText() != record {
				t.Fatalf("at %s:%d in database %d, under %s", former.ID(), former.Offset(), former.DB(), former.RecordText())
			}
			former.AppendRaw(backlogFrom(successor, offset), 3)
			if from := former.First() - 1; !bytes.Equal(backlogFrom(former, from), backlogFrom(successor, from)) {
				t.Error("the backlogs differ")
			}
		})
	}
}

func TestRewindNeedsALaterSet(t *testing.T) {
	former, successor := parted(true)
	appendAll(former, AnyDB, "PING")
	successor.Elect()
	if rewinds(t, former, successor, syncset.Number{}) {
		t.Fatal("a position goes back for a primary without a set")
	}
	if !rewinds(t, former, successor, successor.Record().Number.Next()) {
		t.Error("a primary that waits to lead requires a full sync")
	}
}

func TestAsynchronousRewind(t *testing.T) {
	former, successor := parted(false)
	appendAll(former, AnyDB, "PING")
	if rewinds(t, former, successor, syncset.Number{}) {
		t.Fatal("a promotion by hand allows a rewind")
	}
	successor.Elect()
	if !rewinds(t, former, successor, syncset.Number{}) {
		t.Fatal("a PING costs a full sync")
	}
	written := former.Written()
	appendAll(former, 3, "DEL evicted")
	former.NoWriteSince(written)
	if rewinds(t, former, successor, syncset.Number{}) {
		t.Error("an eviction is dropped from the history")
	}
}

func TestGoldenRewind(t *testing.T) {
	h := New(strings.Repeat("a", 40), 1<<10)
	h.Activate()
	appendSet(h, 0, 0)
	appendSet(h, 1, 0)
	appendAll(h, 3, "SET k v", "PING")
	offer, _ := h.RewindRange()
	golden.Check(t, "rewind/leeway", 1, []byte(offer.String()))
	if got, ok := ParseRewindRange(string(golden.Bytes(t, "rewind/leeway", 1))); !ok {
		t.Errorf("the range is read as %s", got)
	}
	answer := Junction{Span: Span{h.ID(), offer.From}, DB: 3, Set: h.Record()}
	golden.Check(t, "rewind/junction", 1, []byte(answer.String()))
	if got, ok := ParseJunction(string(golden.Bytes(t, "rewind/junction", 1))); !ok {
		t.Errorf("the junction is read as %s", got)
	}
}

// FuzzRewind checks that no text makes a primary read outside its backlog, or a replica drop a write.
func FuzzRewind(f *testing.F) {
	f.Add("rewind=0,0.0.0,0,ID@50000,ID@7")
	f.Add("ID 41020 3")
	f.Add("ID 5 3 " + underASet().RecordText())
	f.Fuzz(func(t *testing.T, text string) {
		former, successor := parted(true)
		text, written := strings.ReplaceAll(text, "ID", former.ID()), former.Written()
		if r, ok := ParseRewindRange(text); ok {
			if j, found := successor.Junction(r, syncset.Number{}); found && !successor.holds(j.End) {
				t.Errorf("%s is outside the backlog", j)
			}
		}
		if j, ok := ParseJunction(text); ok && former.Rewind(j) && former.Offset() < written {
			t.Errorf("%s drops a write", j)
		}
	})
}
