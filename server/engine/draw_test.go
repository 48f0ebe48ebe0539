package engine_test

import (
	"bytes"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// TestFairDraws checks that random elements are drawn uniformly, in small and big encodings, after most elements were
// removed.
func TestFairDraws(t *testing.T) {
	const left, each = 50, 200
	const chiSquareMax = 100 // With 49 degrees of freedom, a fair draw exceeds this limit once in 40,000 runs.
	member := regexp.MustCompile(`m\d+`)
	for _, size := range []int{100, 1000} {
		s := enginetest.New(t, families.All()...)
		for i := range size {
			s.Step("run", fmt.Sprintf("HSET h m%[1]d v\nSADD s m%[1]d\nZADD z %[1]d m%[1]d", i))
		}
		for i := left; i < size; i++ {
			s.Step("run", fmt.Sprintf("HDEL h m%[1]d\nSREM s m%[1]d\nZREM z m%[1]d", i))
		}
		for _, draw := range []string{"HRANDFIELD h", "SRANDMEMBER s", "ZRANDMEMBER z"} {
			for _, count := range []int{-10, 5, 40} {
				seen, chiSquare := map[string]float64{}, 0.0
				for range left * each / max(count, -count) {
					for _, m := range member.FindAllString(s.Step("run", fmt.Sprint(draw, " ", count)), -1) {
						seen[m]++
					}
				}
				for _, n := range seen {
					chiSquare += (n - each) * (n - each) / each
				}
				if len(seen) != left || chiSquare > chiSquareMax {
					t.Errorf("%s %d, once of %d: %d elements, chi-square %.0f", draw, count, size, len(seen), chiSquare)
				}
			}
		}
	}
}

// TestPopsInBatches checks that replicas get a large SPOP as one transaction of few commands.
func TestPopsInBatches(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	for i := range 6000 {
		s.Do("SADD", "s", fmt.Sprint(i))
	}
	got := regexp.MustCompile(`MULTI|SREM|EXEC`).FindAllString(s.Step("all", "SPOP s 2500"), -1)
	if fmt.Sprint(got) != "[MULTI SREM SREM SREM EXEC]" {
		t.Errorf("the effects are %v", got)
	}
}

// TestRepliesStopAtTheLimit checks that a short command cannot multiply one element into a reply far beyond the output
// limit.
func TestRepliesStopAtTheLimit(t *testing.T) {
	const times = 500
	long, many := strings.Repeat("x", 8<<10), func(word string) string { return strings.Repeat(" "+word, times) }
	for _, line := range []string{
		"SRANDMEMBER s -500", "ZRANDMEMBER z -500", "HRANDFIELD h -500 WITHVALUES", "HMGET h" + many("f"), "MGET" + many("k"),
		"SORT s BY nosort" + many("GET #"), "XREAD STREAMS" + many("x") + many("0"),
	} {
		s := enginetest.New(t, families.All()...)
		s.Step("run", fmt.Sprintf("SADD s %s\nZADD z 1 %[1]s\nHSET h f %[1]s\nSET k %[1]s\nXADD x 1 f %[1]s", long))
		s.Do("CONFIG", "SET", "client-output-buffer-limit", "normal 100kb 0 0")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.Exec(s.Client("c2"), bytes.Fields([]byte(line)))
		runtime.ReadMemStats(&after)
		if n := int(after.TotalAlloc - before.TotalAlloc); n > times*len(long)/2 {
			t.Errorf("%.20s allocates %d bytes", line, n)
		}
	}
}

// TestLateReplyCountsInFull checks that a reply whose length is written last counts wholly as output beyond the reply
// buffer, as in Valkey.
func TestLateReplyCountsInFull(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	for i := range 1000 {
		s.Do("SET", fmt.Sprintf("%0100d", i), "v")
	}
	s.Do("CONFIG", "SET", "client-output-buffer-limit", "normal 100000 0 0")
	c := s.Client("c2")
	s.Exec(c, bytes.Fields([]byte("KEYS *")))
	s.Engine.Front.CheckOutput(c)
	if !c.CloseASAP {
		t.Errorf("a reply of %d bytes is within the limit", len(c.W.Buf))
	}
}
