package benchmark

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// screen shows the progress of a run on a single line, which it keeps overwriting.
type screen struct {
	run *run
	out io.Writer
	// shown is the length of the line on display, which the next update must blank out.
	shown    int
	at       time.Duration
	finished int64
	micros   int64
}

func newScreen(r *run) *screen { return &screen{run: r, out: os.Stdout} }

// mean returns sum/n. It treats an n of 0 as 1, so the mean of no values is 0.
func mean(sum float64, n int64) float64 { return sum / float64(max(n, 1)) }

// show redraws the progress line, at most once per showEvery.
func (s *screen) show(l *loop, now time.Duration) {
	if now-s.at < showEvery {
		return
	}
	r := s.run
	finished, micros := r.finished.Load(), r.micros.Load()
	fresh := finished - s.finished
	rate := float64(fresh) / (now - s.at).Seconds()
	if l.rates != nil {
		_ = l.rates.RecordValue(min(int64(rate), int64(2*r.set.rps))) // Recording cannot fail: the value is clamped.
	}
	if !r.set.csv {
		since := max(now-r.warmup, time.Microsecond)
		word := ""
		if now < r.warmup {
			since, word = now, "Warming up "
		}
		line := fmt.Sprintf("%s%s: rps=%.1f (overall: %.1f) avg_msec=%.3f (overall: %.3f)", word, r.title, rate,
			float64(finished)/since.Seconds(), mean(float64(micros-s.micros)/1000, fresh),
			mean(float64(micros)/1000, finished))
		if r.end > 0 || now < r.warmup {
			line += fmt.Sprintf(" %.1f seconds", since.Seconds())
		} else {
			line += fmt.Sprintf(" %d requests", finished)
		}
		fmt.Fprintf(s.out, "%*s\r%s\r", s.shown, "", line)
		s.shown = len(line)
	}
	s.at = now
	s.finished = finished
	s.micros = micros
}

// erase blanks out the progress line.
func (s *screen) erase() {
	if !s.run.set.csv {
		fmt.Fprintf(s.out, "%*s\r", max(s.shown, 1), "")
	}
}

// report writes the result of a run in the selected format: CSV, quiet or full.
func report(w io.Writer, set *settings, title string, servers []*server, res *result) {
	rps := float64(res.requests) / max(res.took, time.Millisecond).Seconds()
	h := res.latencies
	at := func(percentile float64) float64 { return float64(h.ValueAtPercentile(percentile)) / 1000 }
	figures := []any{h.Mean() / 1000, float64(h.Min()) / 1000, at(50), at(95), at(99), float64(h.Max()) / 1000}
	switch {
	case set.csv:
		fmt.Fprintf(w, "\"%s\",\"%.2f\",\"%.3f\",\"%.3f\",\"%.3f\",\"%.3f\",\"%.3f\",\"%.3f\"\n",
			append([]any{title, rps}, figures...)...)
		return
	case set.quiet:
		fmt.Fprintf(w, "%s: %.2f requests per second, p50=%.3f msec\n", title, rps, at(50))
		return
	}
	fmt.Fprintf(w, "====== %s ======\n  %d requests completed in %.2f seconds\n", title, res.requests, res.took.Seconds())
	keepAlive, threads := 1, "no"
	if set.reconnect {
		keepAlive = 0
	}
	if set.threads > 0 {
		threads = fmt.Sprintf("yes\n  threads: %d", set.threads)
	}
	fmt.Fprintf(w, "  %d parallel clients\n  %d bytes payload\n  keep alive: %d\n", set.clients, set.dataBytes, keepAlive)
	writeServers(w, set, servers)
	fmt.Fprintf(w, "  multi-thread: %s\n", threads)
	if res.rates != nil && res.rates.TotalCount() > 0 {
		writeRates(w, set, res.rates)
	}
	writeDistributions(w, h)
	fmt.Fprintf(w, "\nSummary:\n  throughput summary: %.2f requests per second\n  latency summary (msec):\n", rps)
	fmt.Fprintf(w, "    %9s %9s %9s %9s %9s %9s\n", "avg", "min", "p50", "p95", "p99", "max")
	fmt.Fprintf(w, "    %9.3f %9.3f %9.3f %9.3f %9.3f %9.3f\n", figures...)
}

// writeServers prints the cluster mode and each server's save and appendonly settings, where known.
func writeServers(w io.Writer, set *settings, servers []*server) {
	if set.cluster {
		fmt.Fprintf(w, "  cluster mode: yes (%d %s)\n", len(servers), readsFrom[set.reads].name)
	}
	for i, s := range servers {
		switch {
		case !s.known:
		case set.cluster:
			fmt.Fprintf(w, "  node [%d] configuration:\n    save: %s\n    appendonly: %s\n", i, cmp.Or(s.save, "NONE"),
				s.appendonly)
		default:
			fmt.Fprintf(w, "  host configuration \"save\": %s\n  host configuration \"appendonly\": %s\n", s.save,
				s.appendonly)
		}
	}
}

func writeRates(w io.Writer, set *settings, h *hdrhistogram.Histogram) {
	fmt.Fprintf(w, "\nRPS Summary:\n  target RPS: %.2f\n  RPS distribution (reqs/sec):\n", float64(set.rps))
	fmt.Fprintf(w, "    %9s %9s %9s %9s %9s %9s\n", "avg", "min", "p50", "p95", "p99", "max")
	fmt.Fprintf(w, "    %9.3f %9.3f %9.3f %9.3f %9.3f %9.3f\n", h.Mean(), float64(h.Min()),
		float64(h.ValueAtPercentile(50)), float64(h.ValueAtPercentile(95)), float64(h.ValueAtPercentile(99)),
		float64(h.Max()))
}

// writeDistributions writes two latency tables. The first goes by percentiles that converge on 100. The second goes by
// latency, in steps of 0.1 ms up to about 2 ms and of 1 ms above.
func writeDistributions(w io.Writer, h *hdrhistogram.Histogram) {
	const line = "%3.3f%% <= %.3f milliseconds (cumulative count %d)\n"
	total, last := h.TotalCount(), int64(-1)
	fmt.Fprint(w, "\nLatency by percentile distribution:\n")
	for _, b := range h.CumulativeDistribution() {
		if b.Count != last || b.Count == total {
			fmt.Fprintf(w, line, b.Quantile, float64(b.ValueAt)/1000, b.Count)
		}
		last = b.Count
	}
	fmt.Fprint(w, "\nCumulative distribution of latencies:\n")
	bars := h.Distribution()
	count, bound := int64(0), int64(100)
	for last = -1; count < total; bound += 100 {
		if bound > 2100 {
			bound += 900
		}
		for len(bars) > 0 && bars[0].To <= bound {
			count += bars[0].Count
			bars = bars[1:]
		}
		if count != last {
			fmt.Fprintf(w, line, 100*float64(count)/float64(total), float64(bound)/1000, count)
		}
		last = count
	}
}
