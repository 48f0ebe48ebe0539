package engine_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/frontend/session"
	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
	"valkey/store"
	"valkey/store/rdb"
)

const (
	// hugeFields is enough fields to make a hash huge, so that commands process it in a task.
	hugeFields = 5000
	// copiedFields is enough fields to make a COPY, which handles more fields per step, take as many steps as other
	// commands do with hugeFields.
	copiedFields = 8 * hugeFields
)

// fillHash makes a client create a hash of hugeFields fields that all have the same value.
func fillHash(s *enginetest.Server, client, key, value string) {
	fillFields(s, client, key, value, hugeFields)
}

func fillFields(s *enginetest.Server, client, key, value string, fields int) {
	argv := [][]byte{[]byte("HSET"), []byte(key)}
	for i := range fields {
		argv = append(argv, []byte("field:"+strconv.Itoa(i)), []byte(value))
	}
	s.Exec(s.Client(client), argv)
	s.Client(client).W.Buf = nil
}

// finish lets a client's task come to its end, and returns the reply.
func finish(t *testing.T, s *enginetest.Server, client string) string {
	t.Helper()
	c := s.Client(client)
	for c.Block != nil {
		s.Advance(0)
	}
	reply := string(c.W.Joined(0))
	c.W.Buf, c.W.Shared = nil, nil
	return reply
}

// restore makes a client RESTORE a copy of payload.
func restore(s *enginetest.Server, client, key string, payload []byte) {
	s.Exec(s.Client(client), [][]byte{
		[]byte("RESTORE"), []byte(key), []byte("0"), bytes.Clone(payload), []byte("REPLACE"),
	})
}

func payloadOf(s *enginetest.Server, key string) []byte {
	return rdb.DumpPayload(s.Store.DB(0).Find([]byte(key), s.Store.Hash([]byte(key))), true)
}

func digest(s *enginetest.Server, key string) (d store.Digest) {
	if en := s.Store.DB(0).Find([]byte(key), s.Store.Hash([]byte(key))); en.Exists() {
		en.Digest(&d)
	}
	return d
}

// TestDumpInSlices checks that a payload holds the value of one moment, whatever happens to the key while it is built.
func TestDumpInSlices(t *testing.T) {
	for _, change := range []string{
		"PING", "HSET h field:3900 new", "HSET h field:3900 new field:1 new x y", "RENAME h other", "EXPIRE h 100",
	} {
		s := enginetest.New(t, families.All()...)
		fillHash(s, "c1", "h", "old")
		want := digest(s, "h")
		s.Step("run", "d: DUMP h")
		if s.Client("d").Block == nil {
			t.Fatal("a huge value is dumped in one step")
		}
		s.Step("run", "c1: "+change)
		s.Step("run", "c1: RENAME other h")
		if s.Client("d").Block == nil {
			t.Fatal("the payload is there before its time")
		}
		_, payload, _ := strings.Cut(finish(t, s, "d"), "\r\n")
		restore(s, "d", "back", []byte(strings.TrimSuffix(payload, "\r\n")))
		if got := finish(t, s, "d"); got != "+OK\r\n" {
			t.Fatalf("%s: RESTORE of %d bytes: %s", change, len(payload), got)
		}
		if digest(s, "back") != want {
			t.Errorf("%s meanwhile: the payload is of another value", change)
		}
	}
}

// TestCopyInSlices checks that during a COPY the source can be read, and that writes to it wait until the copy is
// stored.
func TestCopyInSlices(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillFields(s, "c1", "h", "old", copiedFields)
	for _, step := range []struct{ input, want string }{
		{"COPY h copy", ""},
		{"w: HSET h field:1 new", ""},
		{"w2: XREADGROUP GROUP g c STREAMS h >", ""},
		{"c2: HGET h field:1", `"old"`},
		{"c2: EXISTS copy", "(integer) 0"},
		{"c2: SET copy v", "OK"},
	} {
		if got := strings.TrimSpace(s.Step("run", step.input)); got != step.want {
			t.Errorf("%s: got %s, want %s", step.input, got, step.want)
		}
	}
	if got := finish(t, s, "c1"); got != ":0\r\n" {
		t.Errorf("COPY replies %q, though the destination exists by then", got)
	}
	if got := s.Do("HGET", "h", "field:1"); got != `"new"` {
		t.Errorf("the command that has waited is lost: got %s", got)
	}
}

// TestDamagedPayload checks that a damaged payload gets the same reply, and leaves the same value, whether it is parsed
// in slices or in one step.
func TestDamagedPayload(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillHash(s, "c1", "h", "value")
	good := payloadOf(s, "h")
	for _, skip := range []bool{false, true} {
		s.Engine.Switches.SkipChecksums = skip
		for _, at := range []int{0, 1, 3, len(good) / 2, len(good)/2 + 1, len(good) - 11, len(good) - 1} {
			for _, with := range []byte{0, 0xff} {
				bad := bytes.Clone(good)
				bad[at] = with
				restore(s, "c1", "new", bad)
				got := finish(t, s, "c1")
				s.Step("run", "MULTI")
				restore(s, "c1", "whole", bad)
				finish(t, s, "c1")
				s.Exec(s.Client("c1"), [][]byte{[]byte("EXEC")})
				if whole := strings.TrimPrefix(finish(t, s, "c1"), "*1\r\n"); got != whole {
					t.Errorf("byte %d is %d: %q, in one step %q", at, with, got, whole)
				}
				if digest(s, "new") != digest(s, "whole") {
					t.Errorf("byte %d is %d: the values differ", at, with)
				}
				s.Do("DEL", "new", "whole")
			}
		}
	}
}

// TestTaskWithoutClient checks that a long command that runs in steps (an [engine.Task]) frees its resources when its
// client disconnects, and that the next such command then runs.
func TestTaskWithoutClient(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillHash(s, "c1", "h", "v")
	s.Step("run", "first: DUMP h\nsecond: DUMP h\nthird: DUMP h")
	s.Engine.Disconnect(s.Client("first"))
	s.Engine.Disconnect(s.Client("third"))
	if reply := finish(t, s, "second"); len(reply) < hugeFields {
		t.Errorf("the reply has %d bytes", len(reply))
	}
	for s.Store.Reclaimable() {
		s.Advance(0)
	}
}

// TestTasksOfOtherClients checks that a huge COPY runs in steps (as an [engine.Task]) even for a client with CLIENT
// TRACKING or CLIENT REPLY OFF, and so does not stall other clients.
func TestTasksOfOtherClients(t *testing.T) {
	for _, mode := range []string{"CLIENT TRACKING on", "CLIENT REPLY off"} {
		s := enginetest.New(t, families.All()...)
		fillFields(s, "c1", "h", "v", copiedFields)
		s.Step("run", mode)
		s.Exec(s.Client("c1"), bytes.Fields([]byte("COPY h copy")))
		if s.Client("c1").Block == nil {
			t.Errorf("%s: COPY ran in one step", mode)
		}
		if reply := finish(t, s, "c1"); (reply == "") != (mode == "CLIENT REPLY off") || digest(s, "copy") != digest(s, "h") {
			t.Errorf("%s: the reply is %q, or the copy differs", mode, reply)
		}
	}
}

// TestTaskOfStream checks that a long command from the primary's stream (an [engine.Task]) advances through StepStream,
// and is abandoned when the replication link closes.
func TestTaskOfStream(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillFields(s, "c1", "h", "v", copiedFields)
	primary := s.Client("primary")
	primary.Replays, primary.Link = true, &fakeLink{}
	restore(s, "primary", "restored", payloadOf(s, "h"))
	slices := 0
	for s.Advance(0); s.Engine.StepStream(); slices++ {
		if digest(s, "restored") != (store.Digest{}) || !s.Engine.Waiting.StreamBusy() {
			t.Fatal("the key is there before the last slice")
		}
	}
	if slices == 0 || primary.Block != nil || digest(s, "restored") != digest(s, "h") {
		t.Errorf("after %d slices the value differs, or the stream waits", slices)
	}
	s.Exec(primary, bytes.Fields([]byte("COPY h copy")))
	s.Engine.StepStream()
	s.Engine.Disconnect(primary)
	got := s.Step("run", "HSET h new v\nEXISTS copy")
	if s.Engine.Waiting.StreamBusy() || s.Client("c1").Block != nil {
		t.Errorf("the task outlives its link: %s", got)
	}
	for s.Store.Reclaimable() {
		s.Advance(0)
	}
}

// TestNoTaskInExec checks that inside EXEC, where a client must not wait, the value is dumped in one step.
func TestNoTaskInExec(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillHash(s, "c1", "h", "v")
	if got := s.Step("run", "MULTI\nDUMP h\nEXEC"); len(got) < hugeFields {
		t.Errorf("got %.200s", got)
	}
}

// mirror runs the effects of one server on another, one after the other, as a replica does.
type mirror struct {
	t      *testing.T
	s      *enginetest.Server
	client *session.Client
}

func newMirror(t *testing.T) *mirror {
	s := enginetest.New(t, families.All()...)
	return &mirror{t: t, s: s, client: s.Engine.NewReplayClient()}
}

// Append implements effects.Sink.
func (m *mirror) Append(db int, wire []byte) {
	if db != effects.AnyDB {
		m.client.DB = db
	}
	batch := []engine.Prepared{{Client: m.client, Argv: enginetest.Words(wire)}}
	m.s.Engine.Prepare(batch)
	if err := m.s.Engine.Replay(&batch[0]); err != nil {
		m.t.Errorf("%.80q: %v", wire, err)
	}
}

// TestHugeValuesInOrder copies huge values while other clients write to them. A second server that replays the effects
// must have the same data after each command, which shows that the commands have a serial order that explains all
// replies.
func TestHugeValuesInOrder(t *testing.T) {
	deferred := 0
	for seed := range uint64(2) {
		r := rand.New(rand.NewPCG(seed, 1))
		s, m := enginetest.New(t, families.All()...), newMirror(t)
		s.Engine.Effects.SetAOF(m)
		key := func() string { return string(rune('a' + r.IntN(3))) }
		for i := range 160 {
			client := "c" + strconv.Itoa(r.IntN(5))
			c := s.Client(client)
			if c.Block != nil {
				s.Advance(time.Millisecond)
				continue
			}
			var line string
			field := "field:" + strconv.Itoa(r.IntN(hugeFields))
			switch r.IntN(16) {
			case 0, 1:
				line = "DEL " + key()
			case 2, 3, 4, 5, 6:
				line = "COPY " + key() + " " + key() + " REPLACE"
			case 7:
				line = "COPY " + key() + " " + key()
			case 8:
				line = "RENAME " + key() + " " + key()
			case 9:
				line = "HPEXPIRE " + key() + " 2 FIELDS 1 " + field
			case 10:
				line = "HDEL " + key() + " " + field
			case 11:
				line = "PEXPIRE " + key() + " " + strconv.Itoa(r.IntN(50))
			case 12:
				// The script writes a key that it does not declare.
				line = "EVAL redis.call('HSET',ARGV[1],'" + field + "','s') 0 " + key()
			case 13:
				line = []string{"FLUSHALL", "SWAPDB 0 1", "DUMP " + key(), "SWAPDB 1 0"}[r.IntN(4)]
			default:
				line = "HSET " + key() + " " + field + " " + strconv.Itoa(i)
			}
			switch k := key(); {
			case digest(s, k) == (store.Digest{}):
				fillHash(s, client, k, strconv.Itoa(i))
			case r.IntN(5) == 0:
				restore(s, client, key(), payloadOf(s, k))
			default:
				s.Step("run", client+": "+line)
			}
			if c.Block != nil && c.Block.Kind == session.BlockTask {
				deferred++
			}
			if i%8 > 0 {
				continue
			}
			m.s.Store.SetClock(s.Engine.Front.Clocks()) // Sync the clocks, as digests leave out expired fields.
			for _, k := range []string{"a", "b", "c"} {
				if digest(s, k) != digest(m.s, k) {
					t.Fatalf("seed %d: after %d commands, %s the last, %s differs", seed, i, line, k)
				}
			}
		}
		for _, name := range []string{"c0", "c1", "c2", "c3", "c4"} {
			finish(t, s, name)
		}
	}
	if deferred < 15 {
		t.Errorf("only %d commands were done in slices", deferred)
	}
}

// packing is an engine.Migrator that only keeps the migration, for the test to drive.
type packing struct {
	engine.Migrator
	m *engine.Migration
}

func (p *packing) Migrate(m *engine.Migration) { p.m = m }

// TestPackInSlices checks that MIGRATE serializes a huge value in several steps, between which the engine lock can be
// released, and only after the small values that precede it.
func TestPackInSlices(t *testing.T) {
	s, p := enginetest.New(t, families.All()...), &packing{}
	s.Engine.Migrator = p
	fillHash(s, "c1", "h", "v")
	s.Do("SET", "small", "v")
	s.Step("run", "MIGRATE host 1 \"\" 0 1000 KEYS small h")
	if parcels, more := p.m.Pack(); len(parcels) != 1 || more {
		t.Fatalf("%d parcels, more: %v", len(parcels), more)
	}
	holds := 1
	parcels, more := p.m.Pack()
	for ; more; holds++ {
		parcels, more = p.m.Pack()
	}
	if len(parcels) != 1 || holds < 8 {
		t.Fatalf("%d parcels in %d holds", len(parcels), holds)
	}
	restore(s, "c2", "back", parcels[0].Payload.Append(nil, true))
	finish(t, s, "c2")
	if digest(s, "back") != digest(s, "h") {
		t.Error("another value is packed")
	}
	p.m.End(nil)
}

// TestRoleChangesMeanwhile checks that a write that runs in steps (an [engine.Task]) is refused if the server has
// become a replica by the time the last step ends.
func TestRoleChangesMeanwhile(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillFields(s, "c1", "h", "v", copiedFields)
	s.Step("run", "c1: COPY h copy\nr: DUMP h")
	restore(s, "c2", "back", payloadOf(s, "h"))
	s.Engine.SetState(state.Replica, true)
	for _, name := range []string{"c1", "c2"} {
		if got := finish(t, s, name); !strings.HasPrefix(got, "-READONLY") {
			t.Errorf("%s is told %.80q", name, got)
		}
	}
	if got := finish(t, s, "r"); len(got) < hugeFields {
		t.Errorf("DUMP replies %.80q", got)
	}
}

// TestCopyKeepsItsName checks that a COPY to the same key name in another database does not wait for its own key lock.
func TestCopyKeepsItsName(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillFields(s, "c1", "h", "v", copiedFields)
	s.Step("run", "COPY h h DB 1")
	for range hugeFields {
		s.Advance(0)
	}
	if s.Client("c1").Block != nil || s.Store.DB(1).Len() != 1 {
		t.Error("the copy never ends")
	}
}

// TestCopyOfTablesStandsAlone checks that a copy made bucket by bucket shares no long element with its source, and can
// be changed like any other value.
func TestCopyOfTablesStandsAlone(t *testing.T) {
	for _, c := range []struct {
		add, remove string
		value       []string
	}{{"SADD", "SREM", nil}, {"HSET", "HDEL", []string{"value"}}} {
		s := enginetest.New(t, families.All()...)
		element := func(i int) string { return strings.Repeat("x", i%7*100) + strconv.Itoa(i) }
		for from := 0; from < copiedFields; from += 500 {
			words := []string{c.add, "a"}
			for i := range 500 {
				words = append(append(words, element(from+i)), c.value...)
			}
			s.Do(words...)
		}
		if got := s.Step("run", "COPY a b"); strings.TrimSpace(got) != "" {
			t.Fatalf("%s: the copy is made in one step: %s", c.add, got)
		}
		finish(t, s, "c1")
		want := digest(s, "a")
		s.Do("DEL", "a")
		if got := s.Do(c.remove, "b", element(5), element(6)); got != "(integer) 2" {
			t.Errorf("%s finds %s of two", c.remove, got)
		}
		s.Do(slices.Concat([]string{c.add, "b", element(5)}, c.value, []string{element(6)}, c.value)...)
		if err := s.Store.Check(); err != nil || digest(s, "b") != want {
			t.Errorf("%s: the copy differs (%v)", c.add, err)
		}
	}
}

// TestCopyStepCountsLongElements checks that long elements count toward the size of one step of a COPY, although they
// are stored outside the hash table's buckets.
func TestCopyStepCountsLongElements(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	fillFields(s, "c1", "h", strings.Repeat("v", 8<<10), 2000)
	if got := s.Step("run", "COPY h copy"); strings.TrimSpace(got) != "" {
		t.Fatalf("16 MB are copied in one slice: %s", got)
	}
	if got := finish(t, s, "c1"); got != ":1\r\n" || digest(s, "copy") != digest(s, "h") {
		t.Errorf("COPY replies %q, or the copy differs", got)
	}
}
