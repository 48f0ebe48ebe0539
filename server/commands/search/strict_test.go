package search_test

import (
	"testing"

	"valkey/server/engine/enginetest"
	"valkey/server/strict/barrier"
)

// TestStrictModeHoldsResults checks that a query's reply waits until every earlier write is committed, since a query
// names no keys to wait for.
func TestStrictModeHoldsResults(t *testing.T) {
	s := newServer(t)
	e := s.Engine
	s.Do("FT.CREATE", "idx", "SCHEMA", "n", "NUMERIC")
	e.History.Activate()
	b := barrier.Attach(e)
	b.Enable(barrier.Access{HasSet: true, Serves: true})
	s.Do("HSET", "k", "n", "1")
	reader := s.Client("c2")
	s.Exec(reader, enginetest.Words([]byte("*3\r\n$9\r\nFT.SEARCH\r\n$3\r\nidx\r\n$1\r\n*\r\n")))
	b.Commit(e.History.Offset() - 1)
	b.Release()
	if !reader.Holding() {
		t.Fatal("the result shows a write that is not committed")
	}
	b.Commit(e.History.Offset())
	b.Release()
	if reader.Holding() {
		t.Fatal("the result is held though everything is committed")
	}
}
