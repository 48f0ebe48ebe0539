package benchmark

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"valkey/cli/manual"
	"valkey/cli/options"
	"valkey/internal/version"
)

const csvHeading = `"test","rps","avg_latency_ms","min_latency_ms","p50_latency_ms","p95_latency_ms",` +
	`"p99_latency_ms","max_latency_ms"`

// Main runs the program and returns its exit code.
func Main(argv []string) int {
	name := "valkey-benchmark"
	if strings.HasPrefix(filepath.Base(argv[0]), "redis") {
		name = "redis-benchmark"
	}
	set := defaults()
	words, err := table().Parse(&set, argv[1:])
	if bad, ok := errors.AsType[*options.Error](err); ok {
		fmt.Fprintf(os.Stdout, "Invalid option \"%s\" or option argument missing\n\n", bad.Word)
		help(name)
		return 1
	}
	switch {
	case err != nil:
	case set.help:
		help(name)
		return 0
	case set.version:
		fmt.Fprintf(os.Stdout, "%s %s%s\n", name, manual.Version, version.ForPerson(os.Stdout))
		return 0
	default:
		set.target.ReadEnvironment()
		if err = set.check(); err == nil {
			err = benchmark(&set, words)
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func help(name string) {
	page := Page()
	page.WriteHelp(os.Stdout, name)
}

func benchmark(set *settings, words []string) error {
	if set.fuzz {
		return fuzz(set, os.Stdout)
	}
	servers, err := findServers(set)
	if err != nil {
		return err
	}
	if set.cluster {
		announce(os.Stdout, set, servers)
		if set.threads == 0 {
			set.threads = len(servers)
		}
	}
	if !servers[0].known {
		fmt.Fprintln(os.Stderr, "WARNING: Could not fetch server CONFIG")
	}
	if len(words) > 0 && set.tests != "" {
		fmt.Fprintln(os.Stderr, "WARNING: Option -t is ignored.")
	}
	if set.idle {
		return idle(set, servers)
	}
	if set.csv {
		fmt.Fprintln(os.Stdout, csvHeading)
	}
	if len(words) > 0 {
		return own(set, servers, words)
	}
	for again := true; again; again = set.loop {
		for _, t := range all(set) {
			if !t.chosen(set) {
				continue
			}
			if err := t.prepare(servers); err != nil {
				return err
			}
			wire := []byte("PING\r\n")
			if t.title != inlinePing {
				wire = command(t.args...)
			}
			if err := one(set, servers, t.title, wire, 1); err != nil {
				return err
			}
		}
		if !set.csv {
			fmt.Fprintln(os.Stdout)
		}
	}
	return nil
}

// own benchmarks the commands given on the command line, instead of the built-in tests.
func own(set *settings, servers []*server, words []string) error {
	title := strings.Join(words, " ")
	if set.stdinLast {
		input, err := io.ReadAll(os.Stdin)
		if err != nil {
			return options.Sayf("Reading from standard input: %v", err)
		}
		words = append(words, string(input))
	}
	wire, commands := sequence(words, payload(set.dataBytes))
	if commands == 0 {
		return errors.New("there is no command between the semicolons")
	}
	set.dataBytes = len(wire)
	for again := true; again; again = set.loop {
		if err := one(set, servers, title, wire, commands); err != nil {
			return err
		}
	}
	return nil
}

func one(set *settings, servers []*server, title string, wire []byte, commands int) error {
	res, err := measure(set, servers, title, wire, commands)
	if err != nil {
		return err
	}
	report(os.Stdout, set, title, servers, res)
	return nil
}
