package netloop

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"valkey/frontend/resp"
)

// bank is a Lender backed by the heap. It overwrites the buffers that it gets back, to expose later use.
type bank struct{ lent, out atomic.Int64 }

func (b *bank) lend(head, n int) ([]byte, func()) {
	buf := make([]byte, head+n+100)
	b.lent.Add(1)
	b.out.Add(1)
	return buf, func() {
		clear(buf)
		b.out.Add(-1)
	}
}

func request(args ...string) string { return string(resp.AppendCommand(nil, args...)) }

func TestBigArgumentsArriveInLoans(t *testing.T) {
	var b bank
	c := dial(t, start(t, Config{Lend: b.lend}, &echo{}))
	big := strings.Repeat("0123456789", 300_000)
	c.send(request("PING") + request("ECHO", big, "tail") + request("PING"))
	c.expect("+PONG", "$3000000", big, "+PONG")
	c.send(request("ECHO", big, big) + request("LEN", big) + request("PING")) // the first request outgrows its loan
	c.expect("$3000000", big, ":3000000", "+PONG")
	eventually(t, "all loans are given back", func() bool { return b.out.Load() == 0 })
	if n := b.lent.Load(); n < 2 {
		t.Errorf("%d loans", n)
	}
	c.send(request("ECHO", big)[:1000])
	eventually(t, "a loan for a request that has begun", func() bool { return b.out.Load() == 1 })
	c.Close()
	eventually(t, "it ends with its connection", func() bool { return b.out.Load() == 0 })
}

func TestRequestBeyondTheAllowanceIsSkipped(t *testing.T) {
	c := dial(t, start(t, Config{Allowance: func() int { return 0 }}, &echo{}))
	many := []string{"COUNT"}
	for i := range 300_000 {
		many = append(many, strconv.Itoa(i))
	}
	big := strings.Repeat("*1\r\n$4\r\nPING\r\n", 200_000)
	for _, args := range [][]string{{"LEN", big}, {"COUNT", big, "", big, "x"}, many} {
		c.send(request("PING") + request(args...) + request("ECHO", "next"))
		c.expect("+PONG", "-ERR "+ErrNoMemory.Error(), "$4", "next")
	}
}

// The sizes make requests end before, at and behind the end of a read, and of the shared buffer.
func TestPipelinesOfBigArgumentsStayWhole(t *testing.T) {
	s := start(t, Config{}, &echo{})
	random := rand.New(rand.NewPCG(1, 2))
	for range 3 {
		c := dial(t, s)
		var requests strings.Builder
		var replies []string
		for i := range 40 {
			value := strings.Repeat(strconv.Itoa(100+i), (bigArgument+random.IntN(readBigMax))/3)
			requests.WriteString(request("ECHO", value, value[:random.IntN(len(value))]) + request("PING"))
			replies = append(replies, "$"+strconv.Itoa(len(value)), value, "+PONG")
		}
		c.send(requests.String())
		c.expect(replies...)
	}
}
