//go:build e2e

package e2e

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// scale is enough elements for every structure to have several segments or levels, and for a quadratic command to
// exceed linearMax.
const scale = 100_000

// linearMax bounds a server's CPU time, which a busy machine does not stretch.
const linearMax = 20 * time.Second

// startLinear starts a server and returns a client of it. The test fails if the server uses more CPU time than
// linearMax.
func startLinear(t *testing.T) *testenv.Client {
	t.Helper()
	s := testenv.Start(t)
	t.Cleanup(func() {
		if used, err := testenv.CPUTime(s.PID()); err != nil || used > linearMax {
			t.Errorf("the server has used %v of CPU time (%v)", used, err)
		}
	})
	return s.Client(t)
}

// forEach sends command for each number from 1 to scale, with # replaced by the number, in random order if rng is not
// nil. Each reply must print as want.
func forEach(t *testing.T, c *testenv.Client, rng *rand.Rand, command, want string) {
	t.Helper()
	numbers := make([]string, scale)
	for i := range numbers {
		numbers[i] = strconv.Itoa(i + 1)
	}
	if rng != nil {
		rng.Shuffle(scale, func(i, j int) { numbers[i], numbers[j] = numbers[j], numbers[i] })
	}
	for ; len(numbers) > 0; numbers = numbers[1000:] {
		batch := make([][]any, 1000)
		for i := range batch {
			for word := range strings.FieldsSeq(strings.ReplaceAll(command, "#", numbers[i])) {
				batch[i] = append(batch[i], word)
			}
		}
		for i, got := range c.Pipeline(batch...) {
			if want := strings.ReplaceAll(want, "#", numbers[i]); fmt.Sprint(got) != want {
				t.Fatalf("%v: got %v, want %s", batch[i], got, want)
			}
		}
	}
}

// TestEmptiedInAnyOrder fills and empties big values in random order. No element may be lost while the upper levels of
// their internal structures split and merge.
func TestEmptiedInAnyOrder(t *testing.T) {
	c, rng := startLinear(t), rand.New(rand.NewPCG(1, 0))
	for _, commands := range [][]string{
		{"SADD k m#", "SREM k m#"},
		{"HSET k f# v", "HDEL k f#"},
		{"HSETEX k EX 1000# FIELDS 1 f# v", "HDEL k f#"},
		{"ZADD k # m#", "ZADD k CH 0 m#", "ZREMRANGEBYLEX k [m# [m#"},
	} {
		for _, command := range commands {
			forEach(t, c, rng, command, "1")
		}
		if left := c.Do("EXISTS", "k"); left != int64(0) {
			t.Fatalf("%v: EXISTS says %v", commands, left)
		}
	}
	forEach(t, c, nil, "XADD k #-1 f v", "#-1")
	c.Do("XGROUP", "CREATE", "k", "g", "$")
	forEach(t, c, rng, "XCLAIM k g c# 0 #-1 FORCE JUSTID", "[#-1]")
	c.Do("COPY", "k", "copy")
	forEach(t, c, rng, "XGROUP DELCONSUMER copy g c#", "1")
	forEach(t, c, rng, "XACK k g #-1", "1")
	forEach(t, c, rng, "XDEL k #-1", "1")
}

// TestManySmallOperands: combining a big value with many small ones takes linear time.
func TestManySmallOperands(t *testing.T) {
	c := startLinear(t)
	forEach(t, c, nil, "SADD big kept# m#", "2")
	forEach(t, c, nil, "SADD small# m#", "1")
	keys := []any{"big"}
	for i := range scale {
		keys = append(keys, fmt.Sprint("small", i+1))
	}
	for operation, want := range map[string]int64{"DIFF": scale, "UNION": 2 * scale, "INTER": 0} {
		for _, call := range [][]any{{"S" + operation + "STORE", "to"}, {"Z" + operation + "STORE", "to", len(keys)}} {
			if got := c.Do(append(call, keys...)...); got != want {
				t.Errorf("%s: got %v, want %d", call[0], got, want)
			}
		}
	}
}

// TestDrawingAmongExpiredFields checks that random draws from a hash of mostly expired fields search for the live
// fields once, not once per draw.
func TestDrawingAmongExpiredFields(t *testing.T) {
	c := startLinear(t)
	c.Do("CONFIG", "SET", "import-mode", "yes")
	forEach(t, c, nil, "HSETEX h PXAT # FIELDS 1 f# v", "1")
	c.Do("HSET", "h", "left", "v")
	if got := strings.Count(fmt.Sprint(c.Do("HRANDFIELD", "h", -scale)), "left"); got != scale {
		t.Errorf("%d fields, want %d", got, scale)
	}
}
