package repl

import (
	"testing"

	"valkey/frontend/resp"
	"valkey/protocol/syncset"
)

// underASet returns the history of a primary that has made one write under an in-sync set.
func underASet() *History {
	h := New(NewID(), 1<<10)
	h.Activate()
	h.AppendRecord(syncset.Set{
		Number: syncset.Number{Round: 5, Group: 1, Count: 1}, Members: []syncset.Member{{Address: "a", Run: "a", Data: "a"}},
	})
	h.Append(0, resp.AppendCommand(nil, "SET", "k", "v"))
	return h
}

func TestNoSetNamesAServerThatHasLostData(t *testing.T) {
	h := underASet()
	before := h.Holder()
	h.Void()
	if now := h.Holder(); now.Run == before.Run || now.Data == before.Data {
		t.Errorf("the server was %+v, and is %+v", before, now)
	}
}

func TestPrimaryKnowsItsLastWrite(t *testing.T) {
	h := underASet()
	written := h.Offset()
	h.Append(AnyDB, resp.AppendCommand(nil, "PING"))
	h.Shift() // A promotion is no write, and nor is the SELECT that follows it.
	h.Append(0, resp.AppendCommand(nil, "publish", "channel", "hello"))
	if got := h.Offset() - h.Source().Idle; got != written {
		t.Errorf("the last write ends at %d, want %d", got, written)
	}
	h.Append(0, resp.AppendCommand(nil, "PERSIST", "k"))
	if idle := h.Source().Idle; idle != 0 {
		t.Errorf("%d bytes are idle after a write", idle)
	}
}

func TestDeletionsByExpiryAreIdleOnlyWithoutARecord(t *testing.T) {
	lapse := func(h *History) {
		written := h.Written()
		h.Append(1, resp.AppendCommand(nil, "DEL", "k"))
		h.NoWriteSince(written)
	}
	h := New(NewID(), 1<<10)
	h.Activate()
	h.Append(0, resp.AppendCommand(nil, "SET", "k", "v"))
	written := h.Offset()
	lapse(h)
	h.Append(2, resp.AppendCommand(nil, "PUBLISH", "channel", "hello"))
	if got := h.Written(); got != written {
		t.Errorf("the last write ends at %d, want %d", got, written)
	}
	written = h.Offset()
	h.AppendRecord(underASet().Record())
	if got := h.Written(); got != written {
		t.Errorf("after the first record, the last write ends at %d, want %d", got, written)
	}
	lapse(h)
	if h.Written() != h.Offset() {
		t.Error("a deletion under a set is idle")
	}
}

func TestPositionEndsWhereTheSetDoes(t *testing.T) {
	h := underASet()
	led := h.Offset()
	h.SetUnled(true)
	for range 2 {
		h.Append(0, resp.AppendCommand(nil, "SET", "k", "stray"))
	}
	if p := h.Ancestry().Position(h.Record().Number, h.Offset()); p.Offset != led {
		t.Errorf("the position is %s, want offset %d", p, led)
	}
}
