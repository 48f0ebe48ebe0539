package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// outputLimit is the client-output-buffer-limit that the tests set, in bytes.
const outputLimit = 1 << 20

func limitOutput(t *testing.T, s *enginetest.Server) {
	t.Helper()
	limits := fmt.Sprintf("client-output-buffer-limit normal %d 0 0 pubsub %[1]d 0 0\n", outputLimit)
	if out := s.Step("config", limits); out != "" {
		t.Fatal(out)
	}
}

// TestOwnMessagesAreLimited makes a client subscribe to many patterns and publish to itself. The messages that are held
// back until the command's reply must count against the output limit as they accumulate.
func TestOwnMessagesAreLimited(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	limitOutput(t, s)
	s.Do("HELLO", "3")
	for i := range 100 {
		s.Do("PSUBSCRIBE", strings.Repeat("*", i+1))
	}
	c := s.Client("c1")
	s.Exec(c, [][]byte{[]byte("PUBLISH"), []byte("x"), make([]byte, outputLimit/4)})
	if !c.CloseASAP {
		t.Error("the client lives")
	}
	if n := c.OutputBytes(); n > 2*outputLimit {
		t.Errorf("%d bytes are kept for it", n)
	}
}

// TestTransactionsOutputIsLimited makes EXEC reply far more than the limit. The whole transaction must still run.
func TestTransactionsOutputIsLimited(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	limitOutput(t, s)
	s.Do("SET", "k", strings.Repeat("x", outputLimit/4))
	s.Do("MULTI")
	for range 100 {
		s.Do("GET", "k")
	}
	s.Do("SET", "done", "1")
	c := s.Client("c1")
	s.Exec(c, [][]byte{[]byte("EXEC")})
	if !c.CloseASAP {
		t.Error("the client lives")
	}
	if n := c.OutputBytes(); n > 2*outputLimit {
		t.Errorf("%d bytes are kept for it", n)
	}
	if db := s.Store.DB(0); !db.Find([]byte("done"), s.Store.Hash([]byte("done"))).Exists() {
		t.Error("the transaction's last command did not run")
	}
}

// TestLargeOutputIsOfferedFirst checks that large values and messages count against the output limit only once they
// have been offered to the socket, or once the client has read nothing for some seconds.
func TestLargeOutputIsOfferedFirst(t *testing.T) {
	for name, test := range map[string]struct {
		unsent  resp.Unsent
		seconds int
		closed  bool
	}{
		"waiting":        {resp.Unsent{Waiting: 2 * outputLimit, Chunks: 1}, 0, false},
		"for a while":    {resp.Unsent{Waiting: 2 * outputLimit, Chunks: 1}, 9, false},
		"of a stuck one": {resp.Unsent{Waiting: 2 * outputLimit, Chunks: 1}, 10, true},
		"offered":        {resp.Unsent{Offered: 2 * outputLimit, Chunks: 1}, 0, true},
		"in many chunks": {resp.Unsent{Bytes: 10, Chunks: outputLimit / 20}, 0, true},
		"its own":        {resp.Unsent{Bytes: 2 * outputLimit, Chunks: 1}, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.New(t, families.All()...)
			limitOutput(t, s)
			withLinks(s, "reader")
			c := s.Client("reader")
			link(s, "reader").unsent = test.unsent
			s.Engine.Lock()
			defer s.Engine.Unlock()
			s.Engine.Front.CheckOutput(c)
			for range test.seconds {
				s.Engine.Front.ClientsCron(1)
			}
			if c.CloseASAP != test.closed {
				t.Errorf("closed: %v", c.CloseASAP)
			}
		})
	}
}

// TestQueueIsLimited checks that the commands queued in a transaction count against client-query-buffer-limit.
func TestQueueIsLimited(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	if out := s.Step("config", "client-query-buffer-limit 1mb"); out != "" {
		t.Fatal(out)
	}
	s.Do("MULTI")
	c := s.Client("c1")
	for n := 0; !c.CloseASAP; n++ {
		if n > 11 {
			t.Fatalf("%d bytes are queued", c.QueuedBytes)
		}
		s.Do("SET", "k", strings.Repeat("x", 100<<10))
	}
	if c.QueuedBytes < 1<<20 {
		t.Errorf("closed with %d bytes", c.QueuedBytes)
	}
	if n := s.Engine.Stats.QueryLimitClosed; n != 1 {
		t.Errorf("%d closures are counted", n)
	}
}

// TestEndlessReplyIsLimited checks a reply too large for any memory: it is begun if the client has an output limit,
// which ends it, and is refused otherwise.
func TestEndlessReplyIsLimited(t *testing.T) {
	for command, fill := range map[string]string{
		"HRANDFIELD": "HSET k f v", "SRANDMEMBER": "SADD k m", "ZRANDMEMBER": "ZADD k 1 m",
	} {
		s := enginetest.New(t, families.All()...)
		s.Do(strings.Fields(fill)...)
		if got := s.Do(command, "k", "-4611686018427387000"); got != "(error) ERR value is out of range" {
			t.Errorf("%s without a limit: %.80s", command, got)
		}
		limitOutput(t, s)
		c := s.Client("c1")
		s.Exec(c, [][]byte{[]byte(command), []byte("k"), []byte("-4611686018427387000")})
		if !c.CloseASAP {
			t.Errorf("%s: the client lives", command)
		}
	}
}

// Nothing but the cron notices a short request that never ends.
func TestIdleClientIsAccountedWhenItBeginsARequest(t *testing.T) {
	const begun = 16 << 10
	s := enginetest.New(t, families.All()...)
	withLinks(s, "idle")
	c, conn := s.Client("idle"), link(s, "idle")
	s.Engine.Lock()
	defer s.Engine.Unlock()
	for range 3 {
		s.Engine.Front.ClientsCron(1)
	}
	atRest := c.Memory
	for _, conn.query = range []int{begun, 0} {
		s.Engine.Front.ClientsCron(1)
		if c.Memory != atRest+conn.query {
			t.Errorf("with a query buffer of %d bytes the client has %d, and at rest %d", conn.query, c.Memory, atRest)
		}
	}
}
