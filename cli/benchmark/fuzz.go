package benchmark

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/syntax"
)

// fuzzer sends randomly generated commands, to find any that crash the server or break the connection.
type fuzzer struct {
	set  *settings
	book syntax.Book
	// names lists the configuration directives for random CONFIG SETs. It is empty without the mode config-commands.
	names  []string
	sent   atomic.Int64
	errors atomic.Int64
}

// unfuzzed lists the commands that the fuzzer leaves out, because they end the server or the connection, turn the
// server into a replica, or do not get exactly one reply.
var unfuzzed = []string{
	"SHUTDOWN", "FAILOVER", "REPLICAOF", "SLAVEOF", "CLUSTER", "DEBUG", "MIGRATE", "MODULE", "CONFIG", "ACL",
	"AUTH", "HELLO", "QUIT", "RESET", "CLIENT", "SCRIPT", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE",
	"PUNSUBSCRIBE", "SUNSUBSCRIBE", "MONITOR", "SYNC", "PSYNC", "REPLCONF", "SELECT", "WAIT", "WAITAOF",
}

// The values that --fuzz-mode accepts.
const (
	fuzzMalformed = "malformed-commands"
	fuzzConfig    = "config-commands"
)

var fuzzLevels = []string{"none", "error", "info", "debug"}

// fuzz divides the requests among the clients, runs them, and reports how many replies were errors.
func fuzz(set *settings, out io.Writer) error {
	f := &fuzzer{set: set}
	if err := f.learn(); err != nil {
		return err
	}
	start, ended := time.Now(), make(chan error, set.clients)
	fmt.Fprintf(out, "Running fuzzer with %d clients, %d commands per client (%d total commands)\n\n", set.clients,
		set.requests/set.clients, set.requests)
	for i := range set.clients {
		share := set.requests*(i+1)/set.clients - set.requests*i/set.clients
		rng := rand.New(rand.NewPCG(set.seed, uint64(i)))
		// The goroutine ends when its share is sent or its connection fails.
		go func() { ended <- f.serve(share, rng, out) }()
	}
	failed := 0
	for tick := time.NewTicker(time.Second); set.clients > 0; {
		select {
		case err := <-ended:
			set.clients--
			if err != nil {
				failed++
				f.tell(out, "error", "%v", err)
			}
		case <-tick.C:
			n := f.sent.Load()
			f.tell(out, "info", "Progress: %d/%d commands (%.1f%%), %.1f rps", n, set.requests,
				100*float64(n)/float64(set.requests), float64(n)/time.Since(start).Seconds())
		}
	}
	sent, refused := f.sent.Load(), f.errors.Load()
	f.tell(out, "info", "=== FINAL STATISTICS ===")
	f.tell(out, "info", "Total commands sent: %d", sent)
	f.tell(out, "info", "Success replies: %d", sent-refused)
	f.tell(out, "info", "Error replies: %d", refused)
	f.tell(out, "info", "Success rate: %.2f%%", 100*float64(sent-refused)/float64(max(sent, 1)))
	if failed > 0 {
		return options.Sayf("%d connections have failed.", failed)
	}
	return nil
}

// tell writes a log line, unless --fuzz-loglevel filters out its level.
func (f *fuzzer) tell(out io.Writer, level, format string, args ...any) {
	if slices.Index(fuzzLevels, level) <= slices.Index(fuzzLevels, f.set.fuzzLevel) {
		fmt.Fprintf(out, "[%s] [%-5s] %s\n", time.Now().Format(time.TimeOnly), strings.ToUpper(level),
			fmt.Sprintf(format, args...))
	}
}

// learn fetches the server's command syntax and, in the mode config-commands, the names of its directives.
func (f *fuzzer) learn() error {
	conn, err := client.Dial(&f.set.target)
	if err != nil {
		return unreachable(&f.set.target, err)
	}
	defer conn.Close()
	if err := conn.Greet(&f.set.target); err != nil {
		return err
	}
	docs, err := conn.Do("COMMAND", "DOCS")
	if err != nil {
		return err
	}
	all := syntax.Read(docs)
	for i, c := range all {
		isFamily := i+1 < len(all) && len(c.Words) == 1 && len(all[i+1].Words) == 2 && all[i+1].Words[0] == c.Words[0]
		if !isFamily && !slices.Contains(unfuzzed, c.Words[0]) {
			f.book = append(f.book, c)
		}
	}
	if len(f.book) == 0 {
		return options.Message("The server does not say which commands it has.")
	}
	if !f.hasMode(fuzzConfig) {
		return nil
	}
	pairs, err := conn.Do("CONFIG", "GET", "*")
	for i := 0; i+1 < len(pairs.Elems); i += 2 {
		f.names = append(f.names, pairs.Elems[i].Str)
	}
	return err
}

func (f *fuzzer) hasMode(mode string) bool {
	return slices.Contains(strings.Split(f.set.fuzzModes, ","), mode)
}

// serve sends the given number of random commands over a new connection.
func (f *fuzzer) serve(commands int, rng *rand.Rand, out io.Writer) error {
	conn, err := client.Dial(&f.set.target)
	if err == nil {
		defer conn.Close()
		err = conn.Greet(&f.set.target)
	}
	for range commands {
		if err != nil {
			return options.Message(client.Explain(err))
		}
		words := f.command(rng)
		v, failure := conn.Do(words...)
		if failure != nil {
			return options.Sayf("%s after %q", client.Explain(failure), words)
		}
		f.sent.Add(1)
		if v.IsError() {
			f.errors.Add(1)
			f.tell(out, "debug", "%q: %s", words, v.Str)
		}
	}
	return err
}

// On average, one command in configEvery is a CONFIG SET, and one in malformedEvery of the others is malformed, if the
// respective mode is on.
const (
	configEvery    = 20
	malformedEvery = 3
)

func (f *fuzzer) command(rng *rand.Rand) []string {
	if len(f.names) > 0 && rng.IntN(configEvery) == 0 {
		return []string{"CONFIG", "SET", f.names[rng.IntN(len(f.names))], fmt.Sprint(rng.IntN(1000))}
	}
	words := f.book[rng.IntN(len(f.book))].Example(rng)
	if f.hasMode(fuzzMalformed) && rng.IntN(malformedEvery) == 0 {
		words = spoil(rng, words)
	}
	return words
}

// spoil makes a command malformed: it deletes, duplicates, swaps or garbles arguments. The command name is kept.
func spoil(rng *rand.Rand, words []string) []string {
	if len(words) < 2 {
		return append(words, "")
	}
	i, j := 1+rng.IntN(len(words)-1), 1+rng.IntN(len(words)-1)
	switch rng.IntN(4) {
	case 0:
		return slices.Delete(words, i, i+1)
	case 1:
		return slices.Insert(words, i, words[j])
	case 2:
		words[i], words[j] = words[j], words[i]
	default:
		words[i] = []string{"", "-1", "\x00\xff\r\n", "9223372036854775807", "nan", strings.Repeat("x", 1<<16)}[rng.IntN(6)]
	}
	return words
}
