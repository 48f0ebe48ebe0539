package console

import (
	"fmt"
	"math"
	"os"
	"os/signal"
	"strings"
	"time"

	"valkey/cli/reply"
)

const (
	pingPause       = 10 * time.Millisecond
	historyInterval = 15 * time.Second
	spectrumLines   = 20 // spectrumLines is the number of lines of --latency-dist after which the legend is repeated.
)

// span accumulates the minimum, maximum and sum of round-trip times.
type span struct {
	least, most, total time.Duration
	count              int64
}

func (p *span) add(d time.Duration) {
	if p.count == 0 || d < p.least {
		p.least = d
	}
	p.most = max(p.most, d)
	p.total += d
	p.count++
}

// text formats the span in milliseconds, in the given output form.
func (p *span) text(form reply.Form) string {
	layout := "min: %d, max: %d, avg: %.2f (%d samples)"
	switch form {
	case reply.CSV:
		layout = "%d,%d,%.2f,%d\n"
	case reply.Raw:
		layout = "%d %d %.2f %d\n"
	case reply.JSON, reply.QuotedJSON:
		layout = `{"min": %d, "max": %d, "avg": %.2f, "count": %d}` + "\n"
	}
	mean := float64(p.total) / float64(max(p.count, 1)) / float64(time.Millisecond)
	return fmt.Sprintf(layout, p.least.Milliseconds(), p.most.Milliseconds(), mean, p.count)
}

// ping measures a round trip.
func (s *session) ping() time.Duration {
	start := time.Now()
	s.persist("PING")
	return time.Since(start)
}

// latency implements --latency, and --latency-history if history is set. With history it reports and resets the figures
// every interval. Without, it runs forever for human-readable output, and for one interval otherwise.
func (s *session) latency(history bool) error {
	interval := s.set.interval
	if interval == 0 && history {
		interval = historyInterval
	}
	if interval == 0 {
		interval = time.Second
	}
	var p span
	people := s.set.style.Form == reply.Human
	for start := time.Now(); ; time.Sleep(pingPause) {
		took := s.ping()
		p.add(took)
		over := time.Since(start) > interval
		if people {
			fmt.Fprint(s.out, "\x1b[0G\x1b[2K", p.text(reply.Human))
		} else if over {
			fmt.Fprint(s.out, p.text(s.set.style.Form))
			if !history {
				return nil
			}
		}
		if history && over {
			if people {
				fmt.Fprintf(s.out, " -- %.2f seconds range\n", time.Since(start).Seconds())
			}
			start, p = time.Now(), span{}
		}
	}
}

// buckets are the columns of --latency-dist, each with its upper latency bound and the character that labels it.
var buckets = []struct {
	most time.Duration
	mark byte
}{
	{10 * time.Microsecond, '.'}, {125 * time.Microsecond, '-'}, {250 * time.Microsecond, '*'},
	{500 * time.Microsecond, '#'},
	{1 * time.Millisecond, '1'}, {2 * time.Millisecond, '2'}, {3 * time.Millisecond, '3'}, {4 * time.Millisecond, '4'},
	{5 * time.Millisecond, '5'}, {6 * time.Millisecond, '6'}, {7 * time.Millisecond, '7'}, {8 * time.Millisecond, '8'},
	{9 * time.Millisecond, '9'},
	{10 * time.Millisecond, 'A'}, {20 * time.Millisecond, 'B'}, {30 * time.Millisecond, 'C'},
	{40 * time.Millisecond, 'D'}, {50 * time.Millisecond, 'E'},
	{100 * time.Millisecond, 'F'}, {200 * time.Millisecond, 'G'}, {300 * time.Millisecond, 'H'},
	{400 * time.Millisecond, 'I'}, {500 * time.Millisecond, 'J'},
	{1 * time.Second, 'K'}, {2 * time.Second, 'L'}, {4 * time.Second, 'M'}, {8 * time.Second, 'N'},
	{16 * time.Second, 'O'}, {30 * time.Second, 'P'}, {time.Minute, 'Q'}, {math.MaxInt64, '?'},
}

// The palettes of --latency-dist, as xterm-256 colours, from 0% to 100% of the samples.
var (
	colours = []int{0, 233, 234, 235, 237, 239, 241, 243, 245, 247, 144, 143, 142, 184, 226, 214, 208, 202, 196}
	greys   = []int{0, 233, 234, 235, 237, 239, 241, 243, 245, 247, 249, 251, 253}
)

// latencySpectrum implements --latency-dist. It prints a line per interval, in which each bucket is shaded by its share
// of the round trips.
func (s *session) latencySpectrum() error {
	interval, shades := s.set.interval, colours
	if interval == 0 {
		interval = time.Second
	}
	if s.set.mono {
		shades = greys
	}
	counts := make([]int, len(buckets))
	total := 0
	start := time.Now()
	for lines := 0; ; time.Sleep(pingPause) {
		took := s.ping()
		i := 0
		for took > buckets[i].most {
			i++
		}
		counts[i]++
		total++
		if time.Since(start) < interval {
			continue
		}
		if lines%spectrumLines == 0 {
			fmt.Fprint(s.out, legend(shades))
		}
		lines++
		fmt.Fprint(s.out, spectrum(counts, total, shades))
		clear(counts)
		total, start = 0, time.Now()
	}
}

func spectrum(counts []int, total int, shades []int) string {
	var b strings.Builder
	b.WriteString("\x1b[38;5;0m")
	for i, n := range counts {
		shade := shades[(n*(len(shades)-1)+total-1)/total]
		fmt.Fprintf(&b, "\x1b[48;5;%dm%c", shade, buckets[i].mark)
	}
	return b.String() + "\x1b[0m\n"
}

func legend(shades []int) string {
	const rule = "---------------------------------------------\n"
	var b strings.Builder
	b.WriteString(rule + ". - * #          .01 .125 .25 .5 milliseconds\n" +
		"1,2,3,...,9      from 1 to 9     milliseconds\n" +
		"A,B,C,D,E        10,20,30,40,50  milliseconds\n" +
		"F,G,H,I,J        .1,.2,.3,.4,.5       seconds\n" +
		"K,L,M,N,O,P,Q,?  1,2,4,8,16,30,60,>60 seconds\nFrom 0 to 100%: ")
	for _, shade := range shades {
		fmt.Fprintf(&b, "\x1b[48;5;%dm ", shade)
	}
	return b.String() + "\x1b[0m\n" + rule
}

// powerLaw maps random, which is uniform between 0 and 1, to a number from 1 to n. Low numbers are far more likely.
func powerLaw(random float64, n int) int {
	limit := math.Pow(float64(n)+1, lruBias+1)
	return n + 1 - int(math.Pow((limit-1)*random+1, 1/(lruBias+1)))
}

// spin computes for some microseconds without a system call.
func spin() (sum int) {
	for i := range 2000 {
		sum = sum*31 + i
	}
	return sum
}

// intrinsicLatency implements --intrinsic-latency: it measures the longest stalls that the system imposes on a
// CPU-bound process.
func (s *session) intrinsicLatency() error {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	var worst time.Duration
	runs, sum := 0, 0
	start := time.Now()
	end := start.Add(time.Duration(s.set.seconds) * time.Second)
	for last := start; last.Before(end) && len(interrupts) == 0; runs++ {
		sum += spin()
		now := time.Now()
		if took := now.Sub(last); took.Truncate(time.Microsecond) > worst {
			worst = took.Truncate(time.Microsecond)
			fmt.Fprintf(s.out, "Max latency so far: %d microseconds.\n", worst.Microseconds())
		}
		last = now
	}
	mean := float64(time.Since(start).Nanoseconds()) / float64(max(runs, 1))
	_ = sum // The sum only gives spin some work to do.
	fmt.Fprintf(s.out, "\n%d total runs (avg latency: %.4f microseconds / %.2f nanoseconds per run).\n", runs, mean/1000,
		mean)
	fmt.Fprintf(s.out, "Worst run took %.0fx longer than the average latency.\n", float64(worst.Nanoseconds())/mean)
	return nil
}
