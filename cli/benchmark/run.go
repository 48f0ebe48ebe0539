package benchmark

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"valkey/cli/client"
	"valkey/cli/options"
)

// latencyMax is the longest latency that is told apart, in microseconds.
const latencyMax = 3_000_000

// run is one test under way. Loops share what is atomic here; the rest is set before they start.
type run struct {
	set     *settings
	servers []*server
	title   string
	request *request
	start   time.Time     // of the loops' clocks
	warmup  time.Duration // what ends before it is not counted
	end     time.Duration // 0 if the number of requests decides
	pace    *pace         // nil without a limit

	issued   atomic.Int64
	finished atomic.Int64
	micros   atomic.Int64 // of all latencies, for the mean that is shown meanwhile
	clients  atomic.Int64
	failed   atomic.Bool // the other loops give up, too
	counters [len(placeholders)]atomic.Uint64
}

// result is what a run has measured.
type result struct {
	requests  int64
	took      time.Duration
	latencies *hdrhistogram.Histogram // microseconds
	rates     *hdrhistogram.Histogram // requests per second, as they were shown; nil without a limit on them
}

func newHistogram(most int64, precision int) *hdrhistogram.Histogram {
	return hdrhistogram.New(1, most, precision)
}

// take gets a connection's next requests, if there are any left.
func (r *run) take(now time.Duration) bool {
	if r.end > 0 || now < r.warmup {
		return r.end == 0 || now < r.end
	}
	n := int64(r.request.commands)
	return r.issued.Add(n)-n < int64(r.set.requests)
}

// measure runs a test: sequence has the bytes of so many commands.
func measure(set *settings, servers []*server, title string, sequence []byte, commands int) (*result, error) {
	r := &run{
		set: set, servers: servers, title: title, warmup: set.warmup,
		request: newRequest(sequence, commands, set.pipeline, set.random),
	}
	if set.duration > 0 {
		r.end = set.warmup + set.duration
	}
	if set.rps > 0 {
		r.pace = &pace{every: time.Second * time.Duration(r.request.commands) / time.Duration(set.rps)}
	}
	loops, err := r.connect()
	defer func() {
		for _, l := range loops {
			l.close()
		}
	}()
	if err != nil {
		return nil, err
	}
	r.start = time.Now()
	ended := make(chan error, len(loops))
	for _, l := range loops[1:] {
		go func() { ended <- l.serve() }() // ends with the run
	}
	ended <- loops[0].serve()
	for range loops {
		err = errors.Join(err, <-ended)
	}
	if err != nil {
		return nil, err
	}
	loops[0].screen.erase()
	res := &result{took: time.Since(r.start) - r.warmup, latencies: loops[0].latencies, rates: loops[0].rates}
	for _, l := range loops[1:] {
		res.latencies.Merge(l.latencies)
	}
	res.requests = res.latencies.TotalCount()
	return res, nil
}

// connect makes the loops with their connections.
func (r *run) connect() ([]*loop, error) {
	loops := make([]*loop, 0, max(r.set.threads, 1))
	// With an idle processor to spare, the runtime does not take a loop's away while it waits.
	runtime.GOMAXPROCS(cap(loops) + 1)
	for i := range cap(loops) {
		l, err := newLoop(r, i)
		if err != nil {
			return loops, err
		}
		loops = append(loops, l)
	}
	for i := range r.set.clients {
		if err := loops[i%len(loops)].open(r.servers[i%len(r.servers)]); err != nil {
			return loops, err
		}
	}
	return loops, nil
}

func (r *run) numbers(loop int) *numbers {
	n := &numbers{limit: uint64(r.set.keyspace), rng: rand.New(rand.NewPCG(r.set.seed, uint64(loop)))}
	if r.set.sequential {
		n.counters = &r.counters
	}
	return n
}

// dial makes a connection that is ready for requests.
func dial(set *settings, s *server) (*client.Socket, error) {
	conn, err := client.Dial(&s.target)
	if err != nil {
		return nil, unreachable(&s.target, err)
	}
	if err := prepare(conn, set, s); err != nil {
		_ = conn.Close() // of no use
		return nil, err
	}
	return conn.Detach()
}

func unreachable(t *client.Target, err error) error {
	return options.Sayf("Could not connect to server at %s: %s", t.Address(), client.Explain(err))
}

// prepare logs in, and asks for what the requests need.
func prepare(conn *client.Conn, set *settings, s *server) error {
	if err := conn.Greet(&s.target); err != nil {
		return options.Message("Error: " + client.Explain(err))
	}
	var first [][]string
	if set.resp3 {
		first = append(first, []string{"HELLO", "3"})
	}
	if s.replica {
		first = append(first, []string{"READONLY"})
	}
	if set.tracking {
		first = append(first, []string{"CLIENT", "TRACKING", "on"})
	}
	for _, args := range first {
		v, err := conn.Do(args...)
		if err != nil {
			return options.Message("Error: " + client.Explain(err))
		}
		if v.IsError() {
			return options.Message("Error from server: " + v.Str)
		}
	}
	return nil
}

// idle opens the connections and waits until one of them ends.
func idle(set *settings, servers []*server) error {
	fmt.Fprintf(os.Stdout, "Creating %d idle connections and waiting forever (Ctrl+C when done)\n", set.clients)
	ended := make(chan error, set.clients)
	for i := range set.clients {
		s := servers[i%len(servers)]
		conn, err := client.Dial(&s.target)
		if err == nil {
			err = prepare(conn, set, s)
		}
		if err != nil {
			return options.Message("Error: " + client.Explain(err))
		}
		go func() { // ends with the connection
			v, err := conn.Read()
			if err == nil {
				err = errors.New(v.Str) // it is one too many
			}
			ended <- err
		}()
	}
	fmt.Fprintf(os.Stdout, "clients: %d\n", set.clients)
	return options.Message("Error: " + client.Explain(<-ended))
}
