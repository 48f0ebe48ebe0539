package compat

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
)

// familyScripts are the scripts whose replies depend only on the data, and not on the server's configuration.
var familyScripts = []string{
	"bitmaps", "expiry", "geo", "groups", "hashes", "hyperloglog", "keys", "lists", "pubsub", "restore", "sets", "sort",
	"streams", "strings", "transactions", "traps", "zset", "json/commands", "redis8/streams", "redis8/strings",
}

// TestScriptsInEveryManner replays each script in each [testenv.Manner] of sending requests, against each server setup.
// The replies must be the recorded ones, and the data must be the same as after sending one request at a time.
func TestScriptsInEveryManner(t *testing.T) {
	for name, start := range settings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			directives := s.directives()
			ballast, err := testenv.Ballast(s.admin, "ballast")
			if err != nil {
				t.Fatal(err)
			}
			for _, script := range familyScripts {
				requests := readRequests(t, "testdata/"+script+".txt")
				var politeData map[string]string
				for _, manner := range testenv.Manners {
					t.Run(script+"/"+string(manner), func(t *testing.T) {
						s.reset(t, directives)
						r := replay{t: t, setting: s, manner: manner, ballast: ballast, all: requests}
						r.run()
						data := s.lastingData(requests)
						if manner == testenv.Polite {
							politeData = data
						} else if politeData != nil && !maps.Equal(data, politeData) {
							testenv.Mismatch(t, "the data", data, fmt.Sprint(politeData))
						}
					})
				}
			}
		})
	}
}

// request is a parsed step of a script.
type request struct {
	step
	client string
	words  []string
	// command is the step's command without a leading script verb such as ".field". It is nil for a step that cannot be
	// part of a batch.
	command []string
}

func readRequests(t *testing.T, path string) (requests []request) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	steps, _, err := parseScript(string(b))
	if err != nil {
		t.Fatal(path, err)
	}
	for _, s := range steps {
		r := request{step: s}
		if r.client, r.words, err = splitCommand(s.command); err != nil {
			t.Fatal(path, err)
		}
		if !slices.Contains(connectionVerbs, r.words[0]) {
			_, _ = show(r.words, func(command []string) (any, error) {
				r.command = command
				return nil, errors.New("only the command is wanted")
			})
		}
		requests = append(requests, r)
	}
	return requests
}

// has reports whether the request contains any of words, which are in upper case. The request's case is ignored.
func (r request) has(words ...string) bool {
	return slices.ContainsFunc(r.words, func(w string) bool { return slices.Contains(words, strings.ToUpper(w)) })
}

// mayBlock reports whether the request may block. A half-close would then drop it, as in Valkey.
func (r request) mayBlock() bool {
	return r.has("BLPOP", "BRPOP", "BLMOVE", "BLMPOP", "BRPOPLPUSH", "BZPOPMIN", "BZPOPMAX", "BZMPOP", "BLOCK", "WAIT")
}

// changesSession reports whether the request changes connection state that later requests would lack on a new
// connection.
func (r request) changesSession() bool {
	return r.has("SELECT", "HELLO", "MULTI", "WATCH", "CLIENT", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "MONITOR")
}

// replay sends one script in one [testenv.Manner], such as pipelined or byte by byte. Consecutive requests of the same
// client form a batch.
type replay struct {
	t       *testing.T
	setting *setting
	manner  testenv.Manner
	ballast [][]byte
	all     []request
	runner  runner
}

func (r *replay) run() {
	r.runner.clients = map[string]*testenv.Client{}
	defer r.runner.close()
	for from := 0; from < len(r.all); {
		first := r.all[from]
		if r.runner.clients[first.client] == nil {
			r.runner.clients[first.client] = r.setting.connect(r.t)
		}
		to := from
		for to < len(r.all) && r.all[to].command != nil && r.all[to].client == first.client && !r.all[to].mayBlock() {
			to++
		}
		if to > from {
			r.sendBatch(from, to)
		} else {
			reply, err := r.runner.run(first.step.command)
			r.check(first, reply, err)
		}
		from = max(to, from+1)
	}
}

// sendBatch sends the requests r.all[from:to] as one batch, and reads their replies.
func (r *replay) sendBatch(from, to int) {
	manner, batch, client := r.manner, r.all[from:to], r.all[from].client
	var wire [][]byte
	if manner == testenv.LargeValues && !slices.ContainsFunc(r.all[:from], request.changesSession) {
		wire = slices.Clone(r.ballast)
	}
	for _, each := range batch {
		wire = append(wire, encode(each.command))
	}
	needsSession := to < len(r.all) && slices.ContainsFunc(r.all[:to], request.changesSession)
	if manner.EndsConnection() && needsSession {
		manner = testenv.ReadLast
	}
	replies, err := manner.Exchange(r.runner.clients[client], testenv.Patience, wire...)
	if err != nil {
		r.t.Fatalf("the batch from line %d on: %v", batch[0].line, err)
	}
	if manner.EndsConnection() {
		delete(r.runner.clients, client)
	}
	for i, reply := range replies[len(wire)-len(batch):] {
		shown, err := show(batch[i].words, func([]string) (any, error) { return reply, nil })
		r.check(batch[i], shown, err)
	}
}

func (r *replay) check(each request, reply string, err error) {
	if want := strings.Join(each.reply, "\n"); err != nil || reply != want {
		r.t.Fatalf("line %d: > %s\n%s\nwith the error %v; recorded:\n%s", each.line, each.step.command, reply, err, want)
	}
}

// lastingData returns the digests of the keys that neither expire nor depend on chance or on the time.
func (s *setting) lastingData(script []request) map[string]string {
	const listKeys = `local all = {}
		for db = 0, 15 do
			redis.call('SELECT', db)
			for _, key in ipairs(redis.call('KEYS', '*')) do
				if redis.call('PTTL', key) == -1 then all[#all+1] = {db, key} end
			end
		end
		return all`
	data := map[string]string{}
	keys, _ := s.admin.Do("EVAL", listKeys, 0).([]any)
	for _, pair := range keys {
		db, key := pair.([]any)[0], text(pair.([]any)[1])
		varies := func(r request) bool {
			return slices.Contains(r.words, key) && (r.has("SPOP") || r.has("XADD") && r.has("*"))
		}
		if !slices.ContainsFunc(script, varies) {
			replies := s.admin.Pipeline([]any{"SELECT", db}, []any{"DEBUG", "DIGEST-VALUE", key}, []any{"SELECT", 0})
			data[fmt.Sprint(db, " ", key)] = fmt.Sprint(replies[1])
		}
	}
	return data
}

// bulkRounds is how many rounds of requests a large batch (a [bulk]) needs to overflow the socket buffers in both
// directions.
const bulkRounds = 2000

// bulk is a large batch of requests, with the expected replies. Each round writes, reads and increments a counter, and
// commands that the server runs in time slices are mixed in.
type bulk struct {
	requests [][]byte
	want     []any
}

// newBulk returns a large batch of requests on keys that begin with name. The batch leaves no key behind, so it can be
// repeated.
func newBulk(t *testing.T, s *setting, name string, rounds int) (b bulk) {
	t.Helper()
	const valueBytes, roundsPerBallast = 8000, 100
	ballast, err := testenv.Ballast(s.admin, name+":ballast")
	if err != nil {
		t.Fatal(err)
	}
	add := func(reply any, command ...any) {
		b.requests, b.want = append(b.requests, testenv.AppendCommand(nil, command...)), append(b.want, reply)
	}
	for i := range rounds {
		value := fmt.Sprintf("%0*d", valueBytes, i)
		add(testenv.Simple("OK"), "SET", name+":value", value)
		add(value, "GET", name+":value")
		add(int64(i+1), "INCR", name+":count")
		// Skip the DUMP among the ballast's requests, as the order of fields in its reply varies.
		if i%roundsPerBallast == 0 {
			b.requests = append(b.requests, ballast[0], ballast[2])
			b.want = append(b.want, testenv.Simple("OK"), int64(1))
		}
	}
	add(int64(2), "DEL", name+":value", name+":count")
	return b
}

// send exchanges the bulk on a new connection, and reports whether the replies are right.
func (b bulk) send(t *testing.T, s *setting, manner testenv.Manner) bool {
	t.Helper()
	c, err := s.dial()
	if err != nil {
		t.Error(err)
		return false
	}
	defer c.Close()
	got, err := manner.Exchange(c, testenv.Patience, b.requests...)
	if !reflect.DeepEqual(got, b.want) {
		testenv.Lost(t, "%s: %d replies of %d, or wrong ones: %v", manner, len(got), len(b.want), err)
		return false
	}
	return true
}

func TestBulkOutlastsTheSockets(t *testing.T) {
	for name, start := range settings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			b := newBulk(t, s, "bulk", bulkRounds)
			b.send(t, s, testenv.ReadLast)
			b.send(t, s, testenv.HalfClose)
			if s.replica != nil {
				testenv.InSync(t, "the bulk", s.admin, s.replica)
			}
		})
	}
}

// TestSilencedRepliesLeaveNothing checks that CLIENT REPLY OFF lets no byte through, for every kind of reply that is
// sent in parts.
func TestSilencedRepliesLeaveNothing(t *testing.T) {
	const fill = `for i = 1, 10000 do redis.call('HSET', 'hash', i, redis.sha1hex(i)) end
		return redis.call('SETRANGE', 'string', 1000000, 'x')`
	long := [][]any{
		{"DUMP", "hash"}, {"DUMP", "string"}, {"GET", "string"}, {"HGETALL", "hash"},
		{"EVAL", "return redis.call('DUMP', 'hash')", 0}, {"MULTI"}, {"DUMP", "hash"}, {"GET", "string"}, {"EXEC"},
	}
	for name, start := range settings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			s.admin.Do("EVAL", fill, 0)
			wire := testenv.AppendCommand(nil, "CLIENT", "REPLY", "OFF")
			for _, command := range long {
				wire = testenv.AppendCommand(testenv.AppendCommand(wire, "INCR", "n"), command...)
			}
			wire = testenv.AppendCommand(testenv.AppendCommand(wire, "CLIENT", "REPLY", "ON"), "GET", "n")
			c := s.connect(t)
			if err := errors.Join(c.Send(wire), c.CloseWrite()); err != nil {
				t.Fatal(err)
			}
			if got, err := c.ReadAll(); string(got) != fmt.Sprintf("+OK\r\n$1\r\n%d\r\n", len(long)) || err != nil {
				t.Errorf("the client got %d bytes, %.40q, and %v", len(got), got, err)
			}
		})
	}
}
