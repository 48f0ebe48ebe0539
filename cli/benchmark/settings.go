package benchmark

import (
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
)

// settings holds the parsed command line.
type settings struct {
	target client.Target
	resp3  bool

	clients  int
	requests int
	// duration limits a test by time. It excludes a number of requests (-n).
	duration  time.Duration
	warmup    time.Duration
	pipeline  int
	dataBytes int
	keyspace  int
	// random is set by -r, and turns on the replacement of placeholders.
	random     bool
	sequential bool
	reconnect  bool
	threads    int
	rps        int
	seed       uint64
	cluster    bool
	// reads is the value of --rfr: no, yes or all.
	reads string
	// tests is the value of -t in lower case, with a comma added at each end for matching.
	tests     string
	tracking  bool
	fuzz      bool
	fuzzModes string
	fuzzLevel string
	functions int
	fcallKeys int

	quiet     bool
	csv       bool
	loop      bool
	idle      bool
	stdinLast bool
	precision int
	help      bool
	version   bool
}

const (
	requestsDefault  = 100_000
	threadsMax       = 500
	dataBytesMax     = 1 << 30
	precisionDefault = 3
	precisionMax     = 4
)

func defaults() settings {
	return settings{
		target: client.Local(), clients: 50, pipeline: 1, dataBytes: 3, functions: 10, fcallKeys: 1,
		reads: "no", fuzzLevel: "info", precision: precisionDefault, seed: uint64(time.Now().UnixNano()),
	}
}

var errBoth = options.Message("Options -n and --duration are mutually exclusive.")

func (s *settings) check() error {
	switch {
	case s.requests != 0 && s.duration != 0:
		return errBoth
	case s.target.MPTCP && s.target.Socket != "":
		return client.ErrMPTCP
	}
	if s.requests == 0 {
		s.requests = requestsDefault
	}
	s.pipeline, s.clients = max(s.pipeline, 1), max(s.clients, 1)
	s.dataBytes = min(max(s.dataBytes, 1), dataBytesMax)
	s.threads = min(max(s.threads, 0), threadsMax)
	if s.precision < 0 {
		s.precision = precisionDefault
	}
	s.precision = min(max(s.precision, 1), precisionMax)
	return nil
}

func turn(set func(*settings)) func(*settings, string) error { return options.Switch(set) }

func number(field func(*settings) *int) func(*settings, string) error { return options.Int(field) }

func seconds(field func(*settings) *time.Duration) func(*settings, string) error {
	return func(s *settings, value string) error {
		*field(s) = time.Duration(options.Atoi(value)) * time.Second
		return nil
	}
}

// table returns all options, in the order in which --help shows them.
func table() options.Table[settings] {
	server := client.Options(func(s *settings) *client.Target { return &s.target })
	return append(append(server, loadOptions()...), outputOptions()...)
}

func loadOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Load"},
		{Names: "-c", Value: "<clients>", Text: "Number of connections (50).",
			Set: number(func(s *settings) *int { return &s.clients })},
		{Names: "-n", Value: "<requests>", Text: "Total number of requests (100000).",
			Set: number(func(s *settings) *int { return &s.requests })},
		{Names: "--duration", Value: "<seconds>", Text: "Run for this long instead.",
			Set: seconds(func(s *settings) *time.Duration { return &s.duration })},
		{Names: "--warmup", Value: "<seconds>", Text: "Run for this long before measuring.",
			Set: seconds(func(s *settings) *time.Duration { return &s.warmup })},
		{Names: "-P", Value: "<requests>", Text: "Requests to pipeline (1). A sequence of several commands counts as " +
			"one.", Set: number(func(s *settings) *int { return &s.pipeline })},
		{Names: "-d", Value: "<bytes>", Text: "Size of values (3).",
			Set: number(func(s *settings) *int { return &s.dataBytes })},
		{Names: "-r", Value: "<keys>", Text: "Replace __rand_int__ by a random number below this. Without -r all " +
			"commands use the same key.", Set: func(s *settings, value string) error {
			if strings.Trim(value[:min(len(value), 2)], "-0123456789") != "" {
				return &options.Error{Word: "-r"}
			}
			s.random, s.keyspace = true, max(options.Atoi(value), 0)
			return nil
		}},
		{Names: "--sequential", Text: "Count up instead of using random numbers; each placeholder has its own counter.",
			Set: turn(func(s *settings) { s.sequential = true })},
		{Names: "--seed", Value: "<number>", Text: "Seed for random numbers; by default it depends on the time.",
			Set: func(s *settings, value string) error { s.seed = uint64(options.Atoi(value)); return nil }},
		{Names: "--rps", Value: "<requests>", Text: "Limit of requests per second; 0 means no limit.",
			Set: number(func(s *settings) *int { return &s.rps })},
		{Names: "--threads", Value: "<n>", Text: "Number of threads.",
			Set: number(func(s *settings) *int { return &s.threads })},
		{Names: "-k", Value: "<0|1>", Text: "0 reconnects for every request (1).",
			Set: func(s *settings, value string) error { s.reconnect = options.Atoi(value) == 0; return nil }},
		{Names: "--dbnum", Value: "<db>", Text: "Database number (0).",
			Set: number(func(s *settings) *int { return &s.target.DB })},
		{Names: "-3", Text: "Use RESP3.", Set: turn(func(s *settings) { s.resp3 = true })},
		{Names: "--enable-tracking", Text: "Send CLIENT TRACKING on first.",
			Set: turn(func(s *settings) { s.tracking = true })},
		{Names: "-I", Text: "Only open the connections, and keep them idle.", Set: turn(func(s *settings) { s.idle = true })},
		{Names: "-t", Value: "<tests>", Text: "Run only these tests, separated by commas. Their names are those in the " +
			"output.", Set: func(s *settings, value string) error {
			s.tests = "," + strings.ToLower(value) + ","
			return nil
		}},
		{Names: "-l", Text: "Repeat the tests forever.", Set: turn(func(s *settings) { s.loop = true })},
		{Names: "-x", Text: "Read the last argument from standard input.",
			Set: turn(func(s *settings) { s.stdinLast = true })},
		{Names: "--num-functions", Value: "<n>", Text: "Functions in the library for the test function_load (10).",
			Set: number(func(s *settings) *int { return &s.functions })},
		{Names: "--num-keys-in-fcall", Value: "<n>", Text: "Keys for the test fcall (1).",
			Set: number(func(s *settings) *int { return &s.fcallKeys })},
		{Names: "--cluster", Text: "Spread the load over a cluster. Keys in your own commands need {tag}.",
			Set: turn(func(s *settings) { s.cluster = true })},
		{Names: "--rfr", Value: "<no|yes|all>", Text: "With --cluster: read from primaries (no), replicas (yes) or both " +
			"(all).",
			Set: func(s *settings, value string) error {
				s.reads = value
				if readsFrom[value].name == "" {
					return &options.Error{Word: "--rfr"}
				}
				return nil
			}},
		{Names: "--fuzz", Text: "Send random commands instead. They change and delete data: for testing only.",
			Set: turn(func(s *settings) { s.fuzz = true })},
		{Names: "--fuzz-mode", Value: "<modes>", Text: "Comma-separated: malformed-commands also sends invalid " +
			"commands, config-commands also changes directives.",
			Set: options.Text(func(s *settings) *string { return &s.fuzzModes })},
		{Names: "--fuzz-loglevel", Value: "<none|error|info|debug>", Text: "Log level for --fuzz (info).",
			Set: options.Text(func(s *settings) *string { return &s.fuzzLevel })},
	}
}

func outputOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Output"},
		{Names: "-q", Text: "Print one line per test.", Set: turn(func(s *settings) { s.quiet = true })},
		{Names: "--csv", Text: "Print CSV.", Set: turn(func(s *settings) { s.csv = true })},
		{Names: "--precision", Value: "<digits>", Text: "Significant digits of latencies (3).",
			Set: number(func(s *settings) *int { return &s.precision })},
		{Names: "--help", Text: "Print this help.", Set: turn(func(s *settings) { s.help = true })},
		{Names: "--version -v", Text: "Print the version.", Set: turn(func(s *settings) { s.version = true })},
		// -e is accepted and ignored: as in Redis since 7.0, an error always ends the run.
		{Names: "-e", Set: func(*settings, string) error { return nil }},
	}
}
