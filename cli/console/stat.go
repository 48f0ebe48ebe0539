package console

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"valkey/cli/options"
	"valkey/frontend/resp"
)

// persist runs a command for a long-running mode such as --stat. If the connection fails, it reconnects every second
// until it gets a reply.
func (s *session) persist(args ...string) resp.Value {
	for try := 0; ; {
		if s.conn != nil {
			v, err := s.conn.Do(args...)
			if err == nil {
				if try > 0 {
					fmt.Fprint(s.out, "\r\x1b[0K")
				}
				return v
			}
		}
		if !s.connect(true) {
			try++
			fmt.Fprintf(s.out, "\r\x1b[0KReconnecting... %d\r", try)
			time.Sleep(time.Second)
		}
	}
}

// info holds the fields of an INFO reply, by name.
type info map[string]string

func parseInfo(text string) info {
	fields := info{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok {
			fields[name] = value
		}
	}
	return fields
}

func (f info) number(name string) int64 {
	n, _ := strconv.ParseInt(f[name], 10, 64) // A missing field counts as 0.
	return n
}

// keys returns the total number of keys in all databases.
func (f info) keys() (total int64) {
	for name, value := range f {
		if count, ok := strings.CutPrefix(value, "keys="); ok && strings.HasPrefix(name, "db") {
			count, _, _ = strings.Cut(count, ",")
			n, _ := strconv.ParseInt(count, 10, 64)
			total += n
		}
	}
	return total
}

// statHeading is the header of --stat, which is repeated every statLines lines.
const (
	statHeading = "------- data ------ --------------------- load -------------------- - child -\n" +
		"keys       mem      clients blocked requests            connections          \n"
	statLines = 20
)

// stat implements --stat: it prints a line of statistics every second, or at the -i interval.
func (s *session) stat() error {
	var before int64
	for line := 0; ; line++ {
		v := s.persist("INFO")
		if v.IsError() {
			return options.Sayf("ERROR: %s", v.Str)
		}
		if line%statLines == 0 {
			fmt.Fprint(s.out, statHeading)
		}
		f := parseInfo(v.Str)
		requests := f.number("total_commands_processed")
		if line == 0 {
			before = requests
		}
		fmt.Fprintf(s.out, "%-11d%-8s %-8d%-8d%-19s %-12d%s\n", f.keys(), humanBytes(f.number("used_memory")),
			f.number("connected_clients"), f.number("blocked_clients"), fmt.Sprintf("%d (+%d)", requests, requests-before),
			f.number("total_connections_received"), children(f))
		before = requests
		if s.set.interval == 0 {
			s.set.interval = time.Second
		}
		time.Sleep(s.set.interval)
	}
}

// children returns the "child" column of --stat: the server's running save, AOF rewrite or load.
func children(f info) string {
	var jobs []string
	for _, job := range [][2]string{{"rdb_bgsave_in_progress", "SAVE"}, {"aof_rewrite_in_progress", "AOF"},
		{"loading", "LOAD"}} {
		if f.number(job[0]) != 0 {
			jobs = append(jobs, job[1])
		}
	}
	return strings.Join(jobs, "+")
}

func humanBytes(n int64) string {
	if n < 1024 {
		return fmt.Sprintf("%dB", n)
	}
	size, unit := float64(n)/1024, 0
	for ; size >= 1024 && unit < 3; unit++ {
		size /= 1024
	}
	return fmt.Sprintf("%.2f%c", size, "KMGT"[unit])
}

const (
	lruBatch  = 250
	lruPeriod = time.Second
	// lruBias is the exponent of powerLaw. It is chosen so that 20% of the keys get 80% of the requests.
	lruBias = 6.2
)

// lruTest implements --lru-test: it writes and reads keys with a power-law distribution, and prints the hit rate.
func (s *session) lruTest() error {
	key := func() string { return "lru:" + strconv.Itoa(powerLaw(rand.Float64(), s.set.keys)) }
	batch := make([]string, lruBatch)
	for {
		hits, misses := 0, 0
		for start := time.Now(); time.Since(start) < lruPeriod; {
			_, err := s.each(batch, func(int) []string { return []string{"SET", key(), "value"} })
			if err != nil {
				return err
			}
			found, err := s.each(batch, func(int) []string { return []string{"GET", key()} })
			if err != nil {
				return err
			}
			for _, v := range found {
				switch {
				case v.IsError():
					fmt.Fprintln(s.errs, v.Str)
				case v.Kind == resp.KindNull:
					misses++
				default:
					hits++
				}
			}
		}
		all := float64(max(hits+misses, 1))
		fmt.Fprintf(s.out, "%d Gets/sec | Hits: %d (%.2f%%) | Misses: %d (%.2f%%)\n", hits+misses, hits,
			100*float64(hits)/all, misses, 100*float64(misses)/all)
	}
}
