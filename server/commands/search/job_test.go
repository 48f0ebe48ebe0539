package search_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/server/engine/enginetest"
)

// stage is a test server that runs jobs on goroutines. It pauses a job whenever the job is about to take the engine
// lock, so that a test can run commands between the job's steps.
type stage struct {
	*enginetest.Server
	ctx     context.Context
	running sync.WaitGroup
	steps   chan step
	// pause is the simulated time that passes before each step.
	pause time.Duration
	// during, unless nil, runs under the engine lock before the first step of the next query.
	during func()
}

// step is a function that a job wants to run under the engine lock. The last step runs the job's command again, to send
// the reply.
type step struct {
	run  func()
	last bool
	done chan struct{}
}

func newStage(t *testing.T, setup ...string) *stage {
	t.Helper()
	return stageOf(t, newServer(t), setup...)
}

func stageOf(t *testing.T, server *enginetest.Server, setup ...string) *stage {
	t.Helper()
	s := &stage{Server: server, ctx: t.Context(), steps: make(chan step)}
	s.Engine.Workers = s
	t.Cleanup(s.running.Wait)
	s.do(setup...)
	return s
}

func (s *stage) Go(f func(context.Context)) { s.running.Go(func() { f(s.ctx) }) }
func (s *stage) Hold(f func())              { s.await(step{run: f}) }
func (s *stage) Locked(f func())            { s.await(step{run: f, last: true}) }
func (s *stage) NodeTLS() *tls.Config       { return nil }
func (s *stage) Lock(bool) bool             { panic("BUG: a search takes the lock only for a function") }
func (s *stage) Unlock()                    {}

func (s *stage) await(next step) {
	next.done = make(chan struct{})
	s.steps <- next
	<-next.done
}

func (s *stage) do(lines ...string) {
	for _, line := range lines {
		s.Do(strings.Fields(line)...)
	}
}

// query runs the command line, and runs the meanwhile commands after it has searched the index but before it reads any
// key. It returns the reply, with line ends replaced by blanks.
func (s *stage) query(line string, meanwhile ...string) string {
	c := s.Client("asker")
	s.Exec(c, bytes.Fields([]byte(line)))
	for last := false; !last; meanwhile = nil {
		next := <-s.steps
		s.Sleep(s.pause)
		s.do(meanwhile...)
		s.Engine.Lock()
		s.Engine.Begin(s.Now())
		if s.during != nil {
			s.during()
			s.during = nil
		}
		next.run()
		s.Engine.Unlock()
		close(next.done)
		last = next.last && len(c.W.Buf) > 0 // Otherwise the command has started over.
	}
	reply := strings.Join(strings.Fields(string(c.W.Buf)), " ")
	c.W.Buf = nil
	return reply
}

func TestChangesDuringAQuery(t *testing.T) {
	const (
		both  = "*5 :2 $1 a *2 $1 n $1 1 $1 b *2 $1 n $1 2"
		onlyB = "*3 :1 $1 b *2 $1 n $1 2"
	)
	for _, c := range []struct{ name, meanwhile, want string }{
		{"another field", "HSET a other 1", both},
		{"a value that still matches", "HSET a n 3", "*5 :2 $1 b *2 $1 n $1 2 $1 a *2 $1 n $1 3"},
		{"a value that does not", "HSET a n 9", onlyB},
		{"a deletion", "DEL a", onlyB},
		{"another type", "SET a 1", onlyB},
		{"a new key with the number of a deleted one", "DEL a; HSET c n 1", onlyB},
		{"a swap", "SWAPDB 0 1", both},
		{"a flush", "FLUSHDB", "-ERR the index was dropped or flushed while the query ran"},
		{"a lost permission", "ACL SETUSER default -ft.search", "-NOPERM"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStage(t, "FT.CREATE idx SCHEMA n NUMERIC", "HSET a n 1", "HSET b n 2")
			got := s.query("FT.SEARCH idx @n:[0,5] SORTBY n RETURN 1 n", strings.Split(c.meanwhile, ";")...)
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

// TestTimeoutNamesTheBackfill checks that a query which times out waiting for a backfill says so. The test engine does
// only one slice of indexing after each command, far less than the backfill needs.
func TestTimeoutNamesTheBackfill(t *testing.T) {
	s := newStage(t)
	// Keep each MSET small: the invariant checks compare each key of a command with all others.
	for first := 0; first < 100_000; first += 100 {
		keys := []string{"MSET"}
		for i := range 100 {
			keys = append(keys, strconv.Itoa(first+i), "")
		}
		s.Do(keys...)
	}
	s.do("FT.CREATE idx SCHEMA n NUMERIC")
	got := s.query("FT.SEARCH idx * TIMEOUT 1")
	if !strings.HasPrefix(got, "-Index 'idx' is incomplete") || !strings.HasSuffix(got, "within the timeout") {
		t.Error(got)
	}
}

// TestALongQueryHoldsNobodyUp checks that other clients are served while a query runs, and that the query's whole
// duration is logged.
func TestALongQueryHoldsNobodyUp(t *testing.T) {
	s := newStage(t, "FT.CREATE idx SCHEMA n NUMERIC", "HSET a n 1")
	s.pause = time.Second
	if got := s.query("FT.SEARCH idx * NOCONTENT", "SET other 1"); got != "*2 :1 $1 a" {
		t.Error(got)
	}
	if got := s.Do("GET", "other") + s.Do("SLOWLOG", "LEN"); got != `"1"(integer) 1` {
		t.Error(got)
	}
}
