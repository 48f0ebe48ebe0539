package netloop

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestLoadGauge(t *testing.T) {
	var g loadGauge
	var now, spent time.Duration
	for i, step := range []struct {
		window      time.Duration
		busyPercent time.Duration
		light       bool
	}{
		{partWindow, 0, false}, {mergeWindow, 40, false}, {mergeWindow, 10, true},
		{partWindow, 40, true}, {partWindow, 60, false}, {partWindow, 0, false},
	} {
		now += step.window
		spent += step.window * step.busyPercent / 100
		if g.due(now) {
			g.judge(now, spent)
		}
		if g.light != step.light {
			t.Errorf("step %d: the load counts as light: %v", i, g.light)
		}
	}
}

// mergedLoops asks the kernel how many other loops' epolls are registered in loop 0's epoll.
func mergedLoops(t *testing.T, s *Server) (n int) {
	t.Helper()
	info, err := os.ReadFile("/proc/self/fdinfo/" + strconv.Itoa(s.Loops()[0].epfd))
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(info)), " ")
	for _, l := range s.Loops()[1:] {
		n += strings.Count(text, "tfd: "+strconv.Itoa(l.epfd)+" ")
	}
	return n
}

// Loops merge, serve, separate under load, and merge again. The server then stops while they are merged.
func TestLoopsMergeAndPart(t *testing.T) {
	const loops = 3
	h := &echo{onGrow: func() { <-time.After(partWindow) }}
	s := start(t, Config{Loops: loops}, h)
	merged := func() bool { return mergedLoops(t, s) == loops-1 }
	eventually(t, "idle loops merge", merged)
	clients := []*client{dial(t, s), dial(t, s), dial(t, s)}
	converse := func() {
		for i, c := range clients {
			c.send("HOLD\r\n" + strings.Repeat("PING\r\n", commandsPerConnMax+1))
			c.expect("+OK")
			neighbour := clients[(i+1)%loops]
			neighbour.send("RELEASE\r\n")
			neighbour.expect("+OK")
			c.expect("+notified")
			for range commandsPerConnMax + 1 {
				c.expect("+PONG")
			}
		}
	}
	converse()
	eventually(t, "busy loops part", func() bool {
		clients[1].send("GROW\r\n")
		clients[1].expect("+OK")
		return mergedLoops(t, s) == 0
	})
	converse()
	eventually(t, "the loops merge again", merged)
}
