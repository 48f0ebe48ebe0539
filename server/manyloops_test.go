package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop"
)

const (
	// modelSocketWork is what an unpipelined request costs its loop outside the handler, on the machine of docs/bench.md.
	modelSocketWork = 9 * time.Microsecond
	modelKeys       = 1_000_000
	modelSpan       = 500 * time.Millisecond // modelSpan is the duration of one measurement.
)

var modelGet, modelSet, modelValue = []byte("GET"), []byte("SET"), bytes.Repeat([]byte("x"), 64)

// BenchmarkManyLoops is a model of a machine with a core for each loop. The handler, the engine and the lock are real.
// A loop's socket work is a sleep of the same length, so that 32 loops fit on a few cores. Each client sends one
// command per round, nine GETs to one SET. The metrics are rates, divided by that of one loop.
func BenchmarkManyLoops(b *testing.B) {
	s := serveModel(b)
	filler := newModelLoop(s, 0, 100)
	for key := 0; key < modelKeys; key += len(filler.commands) {
		filler.round(b, func(i int) (int, bool) { return key + i, true })
	}
	for _, clients := range []int{32, 8} {
		b.Run(fmt.Sprintf("%d clients a loop", clients), func(b *testing.B) {
			defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
			rates := map[int]float64{}
			for b.Loop() {
				for _, loops := range []int{1, 4, 8, 16, 32} {
					rates[loops] += modelRate(b, s, loops, clients)
				}
			}
			for loops, rate := range rates {
				b.ReportMetric(rate/rates[1], fmt.Sprintf("x/%02d-loops", loops))
			}
			b.ReportMetric(rates[1]/float64(b.N), "requests/s/one-loop")
		})
	}
}

// serveModel runs a server whose own loops have no clients, and only tick.
func serveModel(b *testing.B) *Server {
	b.Helper()
	s := newIdle(b)
	procs := runtime.GOMAXPROCS(0)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Serve(ctx) }() // ends with ctx; the cleanup waits for it
	b.Cleanup(func() {
		cancel()
		if err := errors.Join(<-done, s.Close()); err != nil {
			b.Error(err)
		}
		runtime.GOMAXPROCS(procs)
	})
	select {
	case <-s.Ready():
	case <-s.ctx.Done():
		b.Fatal("the server has ended")
	}
	return s
}

// modelRate measures the requests per second with the given number of loops.
func modelRate(b *testing.B, s *Server, loops, clients int) float64 {
	b.Helper()
	s.storage.Appender.Locked(func() { s.config.IoThreads = int64(loops) })
	runtime.GOMAXPROCS(loops + 1)
	var requests atomic.Int64
	var group sync.WaitGroup
	began := time.Now()
	for index := range loops {
		group.Go(func() {
			l, rng := newModelLoop(s, index, clients), rand.New(rand.NewPCG(1, uint64(index)))
			draw := func(int) (int, bool) { return rng.IntN(modelKeys), rng.IntN(10) == 0 }
			for time.Since(began) < modelSpan {
				l.round(b, draw)
				sleepOnThread(time.Duration(clients) * modelSocketWork)
				requests.Add(int64(clients))
			}
		})
	}
	group.Wait()
	return float64(requests.Load()) / time.Since(began).Seconds()
}

// modelLoop is a simulated event loop, with one command for each of its clients.
type modelLoop struct {
	offline  *netloop.Offline
	commands []netloop.Command
}

func newModelLoop(s *Server, index, clients int) *modelLoop {
	l := &modelLoop{offline: netloop.NewOffline(&handler{s}, index)}
	for range clients {
		args := [][]byte{modelSet, []byte("key:000000000000"), modelValue}
		l.commands = append(l.commands, netloop.Command{Conn: l.offline.Open(), Args: args})
	}
	return l
}

// round runs a GET or a SET of every client, and checks the length of the replies.
func (l *modelLoop) round(b *testing.B, draw func(client int) (key int, write bool)) {
	want := 0
	for i := range l.commands {
		cmd := &l.commands[i]
		key, write := draw(i)
		for name, at := cmd.Args[1], len(cmd.Args[1])-1; name[at] != ':'; at, key = at-1, key/10 {
			name[at] = byte('0' + key%10)
		}
		if write {
			cmd.Args, cmd.Args[0] = cmd.Args[:3], modelSet
			want += len("+OK\r\n")
		} else {
			cmd.Args, cmd.Args[0] = cmd.Args[:2], modelGet
			want += len("$64\r\n\r\n") + len(modelValue)
		}
	}
	if got := l.offline.Run(l.commands); got != want {
		b.Errorf("the replies have %d bytes, want %d", got, want)
	}
}

// sleepOnThread keeps the goroutine's P, as a loop does while it reads and writes its sockets.
func sleepOnThread(d time.Duration) {
	// a timer slack of 1 ns instead of 50 µs
	_, _, _ = unix.RawSyscall6(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, 1, 0, 0, 0, 0)
	left := unix.NsecToTimespec(int64(d))
	for errno := unix.EINTR; errno == unix.EINTR; {
		_, _, errno = unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&left)), uintptr(unsafe.Pointer(&left)), 0)
	}
}
