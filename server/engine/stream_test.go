package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/command/commandtest"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
)

// replayServer is a server with a client that replays a primary's stream or the append-only file.
type replayServer struct {
	*enginetest.Server
	client *session.Client
	replay bool
}

func newReplayServer(t *testing.T, replay bool) *replayServer {
	s := enginetest.New(t, secured()...)
	o := &replayServer{Server: s, replay: replay}
	s.Engine.Lock()
	defer s.Engine.Unlock()
	if replay {
		o.client = s.Engine.NewReplayClient()
		s.Engine.SetState(state.Loading, true)
		return o
	}
	o.client = &session.Client{Link: &fakeLink{}, Replays: true}
	s.Engine.Front.Connect(o.client)
	o.client.User, o.client.Authenticated = nil, true
	s.Engine.SetState(state.Replica, true)
	return o
}

// run makes the client run the commands, and returns the replies.
func (o *replayServer) run(t *testing.T, calls ...[]string) string {
	t.Helper()
	reply := ""
	for _, call := range calls {
		told, err := o.try(call)
		if err != nil {
			t.Fatalf("%q: %v", call, err)
		}
		reply += told
	}
	return reply
}

// try makes the client run one command. The error is one that would abort the load of the append-only file.
func (o *replayServer) try(call []string) (string, error) {
	argv := make([][]byte, len(call))
	for i, w := range call {
		argv[i] = []byte(w)
	}
	if !o.replay {
		o.Exec(o.client, argv)
		reply := string(o.client.W.Buf)
		o.client.W.Buf = o.client.W.Buf[:0] // Discard the reply, as the link to a primary does.
		return reply, nil
	}
	o.Engine.Lock()
	defer o.Engine.Unlock()
	o.Engine.Begin(o.Now())
	p := []engine.Prepared{{Client: o.client, Argv: argv}}
	o.Engine.Prepare(p)
	return "", o.Engine.Replay(&p[0])
}

// digest returns a digest of all data.
func (o *replayServer) digest() string {
	o.Engine.Lock()
	o.Engine.SetState(refusingStates, false)
	o.Engine.Unlock()
	for _, name := range []string{"maxmemory 0", "requirepass \"\""} {
		o.Step("config", name)
	}
	return o.Do("DEBUG", "DIGEST")
}

// refusal is a condition under which an ordinary client is refused or closed.
type refusal struct {
	name   string
	states state.Set
	// config holds directives, one a line.
	config string
	arm    func(o *replayServer, c *session.Client)
	calls  [][]string
	// client is what an ordinary client runs, if that differs from calls.
	client [][]string
}

var (
	bigValue  = strings.Repeat("v", 700<<10)
	setCall   = [][]string{{"SET", "k", "v"}}
	longMulti = slices.Concat([][]string{{"MULTI"}}, slices.Repeat([][]string{{"SET", "k", "v"}}, 5000),
		[][]string{{"EXEC"}})
)

// refusingStates are the states that the entries of refusals set.
const refusingStates = state.Loading | state.AsyncLoading | state.Replica | state.Stale | state.FewReplicas | state.Disk

// refusals lists the conditions that refuse a client's write: the engine's admission checks, and the limits that are
// enforced elsewhere.
var refusals = []refusal{
	{name: "loading", states: state.Loading, calls: setCall},
	{name: "loading beside", states: state.AsyncLoading, calls: setCall, client: [][]string{{"SYNC"}}},
	{name: "replica", states: state.Replica, calls: setCall},
	{name: "stale", states: state.Stale | state.Replica, config: "replica-serve-stale-data no", calls: setCall},
	{name: "few replicas", states: state.FewReplicas, calls: setCall},
	{name: "disk", states: state.Disk, config: "replica-ignore-disk-write-errors yes", calls: setCall,
		arm: func(o *replayServer, _ *session.Client) { o.Engine.States.SetDiskError(engine.ErrDiskLog("full")) }},
	{name: "maxmemory", config: "maxmemory 1\nreplica-ignore-maxmemory no", calls: setCall},
	{name: "password", config: "requirepass secret", calls: setCall,
		arm: func(_ *replayServer, c *session.Client) { c.Authenticated = c.Replays }},
	{name: "length of a value by APPEND", config: "proto-max-bulk-len 1mb",
		calls: [][]string{{"APPEND", "k", bigValue}, {"APPEND", "k", bigValue}}},
	{name: "length of a value by SETRANGE", config: "proto-max-bulk-len 1mb",
		calls: [][]string{{"SETRANGE", "k", "1048570", "over the limit"}}},
	{name: "length of a transaction", config: "client-query-buffer-limit 1mb",
		calls: [][]string{{"MULTI"}, {"SET", "k", bigValue}, {"SET", "k", bigValue}, {"EXEC"}}},
	{name: "length of a reply", config: "client-output-buffer-limit normal 1kb 1kb 1", calls: longMulti},
	{name: "memory of clients", config: "maxmemory-clients 128kb", calls: setCall,
		arm: func(o *replayServer, c *session.Client) { c.WatchedBytes = 1 << 20; o.Engine.Front.AccountMemory(c) }},
	{name: "subscriptions", calls: setCall, arm: func(o *replayServer, c *session.Client) {
		call := session.Call{Front: &o.Engine.Front, Client: c, Reply: &c.W}
		call.Subscribe(session.Pattern, []byte("p"))
		c.W.Buf = c.W.Buf[:0]
	}},
	{name: "permissions", calls: setCall, arm: func(o *replayServer, c *session.Client) {
		if !c.Replays {
			o.Do("ACL", "SETUSER", "u", "on", "nopass")
			c.User = o.Engine.Front.Users.Find([]byte("u"))
		}
	}},
	{name: "redirection", states: state.Replica, calls: setCall,
		arm: func(_ *replayServer, c *session.Client) { c.Redirect = true }},
	{name: "unserved slot", calls: setCall,
		arm: func(o *replayServer, _ *session.Client) {
			routing.Attach(o.Engine).SetTopology(&topology.View{Myself: &topology.Node{}})
		}},
}

func (r *refusal) set(o *replayServer, c *session.Client) {
	o.Step("config", r.config)
	if r.arm != nil {
		r.arm(o, c)
	}
	o.Engine.Lock()
	defer o.Engine.Unlock()
	o.Engine.SetState(r.states, true)
}

// TestReplayIsNeverRefused checks that nothing that refuses or closes an ordinary client does so to a replay client.
func TestReplayIsNeverRefused(t *testing.T) {
	for _, r := range refusals {
		t.Run(r.name, func(t *testing.T) {
			refusedClient(t, &r)
			for _, replay := range []bool{false, true} {
				o, free := newReplayServer(t, replay), newReplayServer(t, replay)
				r.set(o, o.client)
				reply := o.run(t, r.calls...)
				free.run(t, r.calls...)
				if strings.Contains(reply, "-") || o.client.CloseASAP || o.Engine.Stats.UnexpectedErrors > 0 {
					t.Errorf("replay %v: it is told %.80q", replay, reply)
				}
				if len(o.client.W.Buf) > 0 || cap(o.client.W.Buf) > 1<<10 {
					t.Errorf("replay %v: %d bytes of replies are kept", replay, cap(o.client.W.Buf))
				}
				if got, want := o.digest(), free.digest(); got != want {
					t.Errorf("replay %v: the data differs", replay)
				}
			}
		})
	}
}

// refusedClient checks that r does refuse or close an ordinary client.
func refusedClient(t *testing.T, r *refusal) {
	t.Helper()
	s := enginetest.New(t, secured()...)
	o := &replayServer{Server: s, client: s.Client("ordinary")}
	o.client.Link = &fakeLink{}
	r.set(o, o.client)
	calls := r.calls
	if r.client != nil {
		calls = r.client
	}
	if reply := o.run(t, calls...); !strings.Contains(reply, "-") && !o.client.CloseASAP {
		t.Errorf("a client is told %.80q", reply)
	}
}

// TestReplayRunsEverything checks that a command from the replication stream or the AOF is never refused: with small
// limits, and every state set that refuses clients, it has the same result as without them.
func TestReplayRunsEverything(t *testing.T) {
	for _, replay := range []bool{false, true} {
		o, free := newReplayServer(t, replay), newReplayServer(t, replay)
		for i := range refusals {
			// A stream cannot subscribe, and a cluster node has other commands than the reference server.
			if r := &refusals[i]; r.name != "subscriptions" && r.name != "unserved slot" {
				r.set(o, o.client)
			}
		}
		o.Step("config", "maxmemory-policy noeviction")
		g := commandtest.NewGenerator(honestySeed)
		tried := 0
		for d := range o.Engine.Cmds.All {
			if d.IsContainer() || d.Flags&command.Write == 0 || d.Name == "migrate" {
				continue
			}
			for range honestyCalls {
				call := enginetest.Strings(g.Valid(d))
				got, want := o.run(t, call), free.run(t, call)
				if got != want || o.client.CloseASAP {
					t.Fatalf("%q: %.80q, with no limit %.80q", call, got, want)
				}
				tried++
			}
		}
		if got, want := o.digest(), free.digest(); got != want || tried < 1000 {
			t.Errorf("replay %v: after %d calls the data differs", replay, tried)
		}
	}
}

// TestStreamControlsNothing checks that commands that control a server are refused in its primary's stream, and change
// nothing.
func TestStreamControlsNothing(t *testing.T) {
	streams := []string{"discard", "exec", "multi", "ping", "select", "replconf"}
	o := newReplayServer(t, false)
	g := commandtest.NewGenerator(honestySeed)
	for d := range o.Engine.Cmds.All {
		data := d.Flags&(command.Write|command.Readonly|command.MayReplicate) != 0 || d.Group == command.GroupScripting
		if d.IsContainer() || d.Name == "debug" || d.Name == "syncslots" || slices.Contains(streams, d.FullName) ||
			data && d.Name != "migrate" && !d.Flags.Has(command.Admin) {
			continue
		}
		if reply := o.run(t, enginetest.Strings(g.Valid(d))); !strings.HasPrefix(reply, "-ERR A primary's stream") {
			t.Errorf("%s: %.80q", d.FullName, reply)
		}
	}
	for _, call := range [][]string{
		{"REPLICAOF", "10.0.0.1", "6379"}, {"SLAVEOF", "NO", "ONE"}, {"CONFIG", "SET", "maxmemory", "1"}, {"SHUTDOWN"},
		{"REPLCONF", "listening-port", "1"}, {"MIGRATE", "10.0.0.1", "1", "k", "0", "1"}, {"RESET"}, {"QUIT"},
		{"WATCH", "k"}, {"CLIENT", "REPLY", "OFF"}, {"PSYNC", "?", "-1"}, {"DEBUG", "SEGFAULT"},
	} {
		if reply := o.run(t, call); !strings.HasPrefix(reply, "-ERR A primary's stream") {
			t.Errorf("%q: %.80q", call, reply)
		}
	}
	if o.client.Replica != nil || o.client.CloseASAP || o.client.CloseAfter || o.Config.Maxmemory != 0 {
		t.Error("something of what was tried has stayed")
	}
	for _, call := range [][]string{{"PING"}, {"SELECT", "1"}, {"REPLCONF", "GETACK", "*"}, {"SET", "k", "v"}} {
		if reply := o.run(t, call); strings.HasPrefix(reply, "-") {
			t.Errorf("%q: %.80q", call, reply)
		}
	}
}

// TestReplayStringLimit checks that even a replay client is refused a string that no machine can hold.
func TestReplayStringLimit(t *testing.T) {
	o := newReplayServer(t, false)
	reply := o.run(t, []string{"SETRANGE", "k", fmt.Sprint(int64(1) << 61), "x"})
	if want := fmt.Sprintf("-%s\r\n", engine.ErrTooBigString); reply != want {
		t.Errorf("%.80q", reply)
	}
	if got := configs.New().ProtoMaxBulkLen; got >= 1<<40 {
		t.Errorf("proto-max-bulk-len is %d", got)
	}
}

// TestWokenPrimary checks that a primary that was stopped, as by SIGSTOP, refuses the first write: its replicas may be
// gone.
func TestWokenPrimary(t *testing.T) {
	s := enginetest.New(t, secured()...)
	s.Step("config", "min-replicas-to-write 1\nmin-replicas-max-lag 2")
	replica := &session.Client{Link: &fakeLink{}, Replica: &session.Replica{}}
	s.Engine.Lock()
	s.Engine.Begin(s.Now())
	s.Engine.Front.Connect(replica)
	s.Engine.Repl.Add(replica, session.ReplicaOnline)
	replica.Replica.AckMs = s.Engine.Now()
	s.Engine.Repl.RefreshGoodReplicas()
	s.Engine.Unlock()
	if got := s.Do("SET", "k", "v"); got != "OK" {
		t.Fatal(got)
	}
	s.Sleep(10 * time.Second)
	if got := s.Do("SET", "k", "v"); !strings.Contains(got, "NOREPLICAS") {
		t.Errorf("the first write after a gap: %s", got)
	}
}

// TestReplaySurvivesEverything checks that no command crashes the server when it comes in a stream or a file, whether
// alone, in a transaction or from a script, even if no primary would write it.
func TestReplaySurvivesEverything(t *testing.T) {
	for _, replay := range []bool{false, true} {
		g := commandtest.NewGenerator(honestySeed)
		o := newReplayServer(t, replay)
		for d := range o.Engine.Cmds.All {
			if d.IsContainer() {
				continue
			}
			for range 20 {
				call := enginetest.Strings(g.Valid(d))
				o.survives(t, call)
				o.survives(t, []string{"MULTI"}, call, []string{"EXEC"})
				o.survives(t, append([]string{"EVAL", "return redis.pcall(unpack(ARGV))", "0"}, call...))
			}
		}
	}
}

// survives runs commands, and fails the test only if one of them panics.
func (o *replayServer) survives(t *testing.T, calls ...[]string) {
	t.Helper()
	defer func() {
		if p := recover(); p != nil {
			t.Fatalf("replay %v, %q: %v", o.replay, calls, p)
		}
	}()
	for _, call := range calls {
		_, _ = o.try(call) // An error that aborts the load is acceptable here.
	}
}

// TestReplayDrawsLittle checks that a huge count of random elements costs nothing if the reply is dropped, while a
// script still gets all the elements.
func TestReplayDrawsLittle(t *testing.T) {
	o := newReplayServer(t, false)
	o.run(t, []string{"SADD", "s", "m"}, []string{"HSET", "h", "m", "v"}, []string{"ZADD", "z", "1", "m"})
	for name, key := range map[string]string{"SRANDMEMBER": "s", "HRANDFIELD": "h", "ZRANDMEMBER": "z"} {
		if reply := o.run(t, []string{name, key, "-1000000"}); len(reply) > 100 {
			t.Errorf("%s makes a reply of %d bytes", name, len(reply))
		}
		for count, want := range map[string]string{"-3": ":3", "-1099511627776": "-ERR value is out of range"} {
			reply := o.run(t, []string{"EVAL", "return #redis.call(unpack(ARGV))", "0", name, key, count})
			if !strings.HasPrefix(reply, want) {
				t.Errorf("%s %s in a script: %.80q", name, count, reply)
			}
		}
	}
}
