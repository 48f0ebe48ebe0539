package search_test

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/server/engine/enginetest"
)

// withRows returns a server with an index of n hashes. Each has one of the numbers from 1 to n, and a text of textBytes
// bytes.
func withRows(t *testing.T, n, textBytes int) *enginetest.Server {
	t.Helper()
	s := newServer(t)
	s.Do("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")
	for i := range n {
		s.Do("HSET", "k"+strconv.Itoa(i), "n", strconv.Itoa(i+1), "text", strings.Repeat("x", textBytes))
	}
	return s
}

func ask(s *enginetest.Server, line string) string { return strings.TrimSpace(s.Step("run", line)) }

func expect(t *testing.T, s *enginetest.Server, line, want string) {
	t.Helper()
	if got := ask(s, line); !strings.Contains(got, want) {
		t.Errorf("%s:\n got %.300s\nwant %s", line, got, want)
	}
}

var cursorID = regexp.MustCompile(`\(integer\) (\d+)\]$`)

// open returns the id of a new cursor.
func open(t *testing.T, s *enginetest.Server, clauses string) string {
	t.Helper()
	reply := ask(s, "FT.AGGREGATE i * "+clauses)
	id := cursorID.FindStringSubmatch(reply)
	if id == nil || id[1] == "0" {
		t.Fatalf("no cursor: %.300s", reply)
	}
	return id[1]
}

func usedMemory(s *enginetest.Server) int { return int(s.Engine.Memory.Used()) }

func TestCursorReturnsEachRowOnce(t *testing.T) {
	s := withRows(t, 5, 1)
	id := open(t, s, "SORTBY 1 @n WITHCURSOR COUNT 1")
	s.Do("DEL", "k1")
	expect(t, s, "FT.CURSOR READ i "+id, `[[(integer) 5, [n, "2"]], (integer) `+id+"]")
	expect(t, s, "FT.CURSOR READ i "+id+" COUNT 3", `[n, "3"], [n, "4"], [n, "5"]], (integer) 0]`)
	expect(t, s, "FT.CURSOR READ i "+id, "Cursor not found")
}

func TestCursorEnds(t *testing.T) {
	for name, end := range map[string]func(s *enginetest.Server, id string){
		"deleted": func(s *enginetest.Server, id string) { s.Do("FT.CURSOR", "DEL", "i", id) },
		"idle":    func(s *enginetest.Server, _ string) { s.Advance(6 * time.Second) },
		"dropped": func(s *enginetest.Server, _ string) {
			s.Do("FT.DROPINDEX", "i")
			s.Do("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")
			s.Advance(2 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withRows(t, 11, 100_000)
			id := open(t, s, "LOAD 1 @text WITHCURSOR COUNT 1 MAXIDLE 5000")
			if held := s.Engine.Memory.NotEvictable(); held < 1_000_000 || usedMemory(s) < 2_000_000 {
				t.Errorf("ten rows count as %d bytes, of %d in use", held, usedMemory(s))
			}
			end(s, id)
			expect(t, s, "FT.CURSOR READ i "+id, "Cursor not found")
			if held := s.Engine.Memory.NotEvictable(); held != 0 {
				t.Errorf("%d bytes are left", held)
			}
		})
	}
}

func TestCursorIsItsUsers(t *testing.T) {
	s := withRows(t, 3, 1)
	id := open(t, s, "WITHCURSOR COUNT 1")
	ask(s, "ACL SETUSER other on nopass +@all ~*\nc2: AUTH other any")
	expect(t, s, "c2: FT.CURSOR READ i "+id, "Cursor not found")
	expect(t, s, "c2: FT.CURSOR DEL i "+id, "Cursor does not exist")
	ask(s, "ACL SETUSER default resetkeys ~some*")
	expect(t, s, "FT.CURSOR READ i "+id, "does not have permission")
}

func TestCursorsAreLimited(t *testing.T) {
	s := withRows(t, 2, 1)
	for range 128 {
		open(t, s, "WITHCURSOR COUNT 1")
	}
	expect(t, s, "FT.AGGREGATE i * WITHCURSOR COUNT 1", "INDEX_CURSOR_LIMIT")
	expect(t, s, "FT.AGGREGATE i * WITHCURSOR", "(integer) 0]")
}

func TestAggregationsShareAQuarterOfMaxmemory(t *testing.T) {
	s := withRows(t, 60, 100_000)
	s.Step("config", "maxmemory 40mb")
	id := open(t, s, "LOAD 1 @text WITHCURSOR COUNT 1")
	expect(t, s, "FT.AGGREGATE i * LOAD 1 @text", "OOM aggregations and cursors would hold more than 10485760 bytes")
	expect(t, s, "FT.AGGREGATE i * LOAD * GROUPBY 0 REDUCE COUNT 0 AS rows", `[rows, "60"]`)
	s.Do("FT.CURSOR", "DEL", "i", id)
	expect(t, s, "FT.AGGREGATE i * LOAD 1 @text", "[(integer) 60, ")
}

func TestProfileAddsToTheReply(t *testing.T) {
	s := withRows(t, 2, 1)
	nameAsRedis(s)
	expect(t, s, "FT.PROFILE i SEARCH QUERY @n:[2,2] NOCONTENT", `[[(integer) 1, "k1"], [[Total profile time, "`)
	expect(t, s, "FT.PROFILE i AGGREGATE LIMITED QUERY *", "Counter, (integer) 2")
	ask(s, "HELLO 3")
	expect(t, s, "FT.PROFILE i SEARCH QUERY *", "warning, [], profile, map [Total profile time, (double) ")
}
