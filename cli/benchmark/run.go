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

// latencyMax is the highest latency that is recorded, in microseconds. Higher ones are clamped to it.
const latencyMax = 3_000_000

// run is one test in progress. Its loops update only the atomic fields; the others are set before the loops start.
type run struct {
	set     *settings
	servers []*server
	title   string
	request *request
	// start is the origin of all times in the run and its loops.
	start time.Time
	// warmup is the initial period whose requests are not measured.
	warmup time.Duration
	// end is when the run stops under --duration, or 0 if it stops after a number of requests.
	end time.Duration
	// pace is nil without --rps.
	pace *pace

	issued   atomic.Int64
	finished atomic.Int64
	// micros is the sum of all latencies in microseconds, for the mean on the progress line.
	micros  atomic.Int64
	clients atomic.Int64
	// failed is set by a loop that fails, to stop the other loops.
	failed   atomic.Bool
	counters [len(placeholders)]atomic.Uint64
}

// result is what a run has measured.
type result struct {
	requests int64
	took     time.Duration
	// latencies are in microseconds.
	latencies *hdrhistogram.Histogram
	// rates holds the requests per second at each update of the progress line. It is nil without --rps.
	rates *hdrhistogram.Histogram
}

func newHistogram(most int64, precision int) *hdrhistogram.Histogram {
	return hdrhistogram.New(1, most, precision)
}

// take reserves one more request, and reports false if the run has used up its requests or its time.
func (r *run) take(now time.Duration) bool {
	if r.end > 0 || now < r.warmup {
		return r.end == 0 || now < r.end
	}
	n := int64(r.request.commands)
	return r.issued.Add(n)-n < int64(r.set.requests)
}

// measure runs one test. The sequence holds the encoded commands, and commands is their number.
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
		go func() { ended <- l.serve() }() // The goroutine ends with the run.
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

// connect creates the loops and opens their connections.
func (r *run) connect() ([]*loop, error) {
	loops := make([]*loop, 0, max(r.set.threads, 1))
	// With a spare P, the scheduler does not take away the P of a loop that is blocked in epoll.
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

// dial returns a non-blocking socket to s that is logged in and ready for requests.
func dial(set *settings, s *server) (*client.Socket, error) {
	conn, err := client.Dial(&s.target)
	if err != nil {
		return nil, unreachable(&s.target, err)
	}
	if err := prepare(conn, set, s); err != nil {
		_ = conn.Close() // The error from prepare is the one to report.
		return nil, err
	}
	return conn.Detach()
}

func unreachable(t *client.Target, err error) error {
	return options.Sayf("Could not connect to server at %s: %s", t.Address(), client.Explain(err))
}

// prepare logs in, and sends HELLO 3, READONLY and CLIENT TRACKING as the settings require.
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
		go func() { // The goroutine ends with the connection.
			v, err := conn.Read()
			if err == nil {
				err = errors.New(v.Str) // An unsolicited reply is a refusal, as when maxclients is exceeded.
			}
			ended <- err
		}()
	}
	fmt.Fprintf(os.Stdout, "clients: %d\n", set.clients)
	return options.Message("Error: " + client.Explain(<-ended))
}
