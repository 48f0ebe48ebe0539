package engine_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/internal/vfs"
	"valkey/server"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotmove"
	"valkey/server/cluster/topology"
	"valkey/server/commands/connection"
	"valkey/server/commands/hashes"
	"valkey/server/commands/lists"
	"valkey/server/commands/scripting"
	"valkey/server/commands/search"
	"valkey/server/commands/transactions"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
	"valkey/server/strict/barrier"
	"valkey/store"
	"valkey/store/kinds"
)

var originNames = []string{
	engine.FromClient: "client", engine.FromRetry: "retry", engine.FromExec: "EXEC", engine.FromScript: "script",
	engine.FromModule: "module", engine.FromPrimary: "primary", engine.FromAOF: "AOF", engine.FromImport: "import",
}

// situation is a state of the server in which one admission check objects to the probe, a dummy command that only notes
// that it has run.
type situation struct {
	// call is the command line of the probe, the test's dummy command; "probe k" by default.
	call string
	// flags are the flags of the probe, the test's dummy command; Write and DenyOOM by default.
	flags command.Flag
	// prepare runs commands beforehand. arm runs inside a command, just before the probe (the test's dummy command) goes
	// through the admission checks.
	prepare func(*trial)
	arm     func(*trial, *engine.Call)
	// trace names the side effect of an admission rule that has let the dummy command run, or returns "" if there was
	// none.
	trace func(*trial) string
	// options are used when a module calls the probe, the test's dummy command. AsScript is always added.
	options engine.CallOptions
	// impossible lists the origins (client, script, AOF and so on) from which no command can come in this situation.
	impossible []engine.Origin
}

// trial is a server with every feature attached, on which one admission check is tried against one origin of a command.
type trial struct {
	*enginetest.Server
	router       *routing.Router
	barrier      *barrier.Barrier
	moduleAccess *engine.ModuleAccess
	// allowance is how many bytes the store may allocate.
	allowance int

	// client sends the probe, the test's dummy command.
	client *session.Client
	onArm  func(*engine.Call)
	// blocks makes the probe, the test's dummy command, block on the key "wake", unless it is being retried.
	blocks bool
	ran    bool
}

func setStates(g state.Set) func(*trial, *engine.Call) {
	return func(x *trial, _ *engine.Call) { x.Engine.States.Set(g, true) }
}

func traceIf(word string, happened func(*trial) bool) func(*trial) string {
	return func(x *trial) string {
		if happened(x) {
			return word
		}
		return ""
	}
}

var situations = map[string]situation{
	"request":           {call: "probe"},
	"protected command": {flags: command.Protected},
	"not in scripts":    {flags: command.NoScript},
	"not in modules":    {flags: command.NoScript},
	"read-only call":    {options: engine.CallOptions{NoWrites: true}},
	"kept session":      {prepare: func(x *trial) { x.client.Kept = new(session.Kept) }, arm: setStates(state.Replica)},
	"restore":           {},
	"change gate":       {arm: setStates(state.Restoring)},
	"replicated users": {arm: setStates(state.Replica), prepare: func(x *trial) {
		x.Engine.Cmds.ByFullName([]byte("probe")).FullName = "acl|setuser"
	}},
	"not from a primary": {flags: command.Admin},
	"not in MULTI": {flags: command.NoMulti, arm: func(x *trial, _ *engine.Call) {
		x.client.Multi = cmp.Or(x.client.Multi, &session.Transaction{})
	}},
	"maxmemory in scripts": {options: engine.CallOptions{OutOfMemory: true}, arm: func(x *trial, _ *engine.Call) {
		x.Config.Maxmemory = 1
		x.Engine.Evictor.Admit()
	}},
	"ACL": {
		prepare: func(x *trial) {
			_ = x.Engine.Front.SetUser("u", []string{"on", "nopass", "~*", "+@all"})
			x.client.User = x.Engine.Front.Users.Find([]byte("u"))
		},
		arm: func(x *trial, _ *engine.Call) { _ = x.Engine.Front.SetUser("u", []string{"-probe"}) },
	},
	"redirect to primary": {prepare: func(x *trial) { x.client.Redirect = true }, arm: setStates(state.Replica)},
	"slot owner": {
		arm: func(x *trial, _ *engine.Call) {
			v := &topology.View{OK: true, Myself: &topology.Node{}, Nodes: []*topology.Node{{}}}
			for n := range slot.Count {
				v.Nodes[0].Slots.Add(n)
			}
			v.IndexSlots(nil)
			x.Config.ClusterSlotStatsEnabled = true
			x.router.SetTopology(v)
		},
		trace: traceIf("counts", func(x *trial) bool {
			return x.router.Usage(store.SlotOf(x.Store.Hash([]byte("k")))).BytesIn > 0
		}),
	},
	"imported slots": {},
	"maxmemory-clients": {arm: func(x *trial, _ *engine.Call) {
		x.Config.MaxmemoryClients, x.client.WatchedBytes = 128<<10, 1<<20
		x.Engine.Front.AccountMemory(x.client)
	}},
	"maxmemory": {
		prepare: func(x *trial) { x.send(x.Client("other"), "HSET victim f v") },
		arm: func(x *trial, _ *engine.Call) {
			x.Config.Maxmemory, x.Config.MaxmemoryPolicy = 1, configs.PolicyAllkeysRandom
		},
		trace: traceIf("evicts", func(x *trial) bool { return x.Engine.Stats.EvictedKeys > 0 }),
	},
	"tracking table": {
		prepare: func(x *trial) { x.send(x.Client("other"), "HELLO 3", "CLIENT TRACKING ON", "HLEN a", "HLEN b") },
		arm:     func(x *trial, _ *engine.Call) { x.Config.TrackingTableMaxKeys = 1 },
		trace: traceIf("trims", func(x *trial) bool {
			keys, _ := x.Engine.Tracking.Counts()
			return keys == 1
		}),
	},
	"read-only script": {arm: func(_ *trial, c *engine.Call) {
		if c.Script() != nil {
			c.Script().ReadOnly = true
		}
	}},
	"min-replicas in scripts": {arm: setStates(state.FewReplicas)},
	"ill primary": {arm: func(x *trial, _ *engine.Call) {
		x.barrier.Enable(barrier.Access{HasSet: true, Serves: true, Covered: true})
		x.Engine.States.SetDiskError(engine.ErrDiskLog("full"))
	}},
	"replicas' disks": {arm: func(x *trial, _ *engine.Call) {
		x.barrier.Enable(barrier.Access{HasSet: true, Serves: true, ReadOnly: true})
	}},
	"disk error": {arm: func(x *trial, _ *engine.Call) {
		engine.Register[engine.DiskGuard](x.Engine, uncovered{})
		x.Engine.States.SetDiskError(engine.ErrDiskLog("full"))
	}},
	"end of a failover": {prepare: func(x *trial) { x.Engine.GraceReplicas() }, arm: setStates(state.FewReplicas)},
	"min-replicas":      {arm: setStates(state.FewReplicas)},
	"read-only replica": {arm: setStates(state.Replica)},
	"subscribed": {arm: func(x *trial, _ *engine.Call) {
		call := session.Call{Front: &x.Engine.Front, Client: x.client, Reply: &resp.Writer{}}
		call.Subscribe(session.Pattern, []byte("p"))
	}},
	"start of a load": {prepare: func(x *trial) { x.Engine.GraceLoad() }, arm: setStates(state.Loading)},
	"stale replica":   {prepare: func(x *trial) { x.Config.ReplicaServeStaleData = false }, arm: setStates(state.Stale)},
	"loading":         {arm: setStates(state.Loading)},
	"async loading":   {flags: command.NoAsyncLoading, arm: setStates(state.AsyncLoading)},
	"busy script": {
		prepare:    func(x *trial) { x.send(x.Client("other"), "SLOW 1 a b") },
		impossible: []engine.Origin{engine.FromRetry, engine.FromExec, engine.FromScript, engine.FromModule},
	},
	"replica link": {arm: func(x *trial, _ *engine.Call) { x.client.IsMonitor = true }},
	"pause":        {arm: func(x *trial, c *engine.Call) { x.Engine.Pause(c.Now()+1000, true) }},
	"promotion": {
		call: "replicaof no one",
		prepare: func(x *trial) {
			x.Engine.Topology = &following{Topology: x.Engine.Topology, link: engine.PrimaryLink{Came: 1}}
		},
		arm: setStates(state.Replica),
	},
	"locked keys":   {arm: func(x *trial, _ *engine.Call) { x.Engine.LockKey("k") }},
	"saving module": {arm: setStates(state.ModuleSaves)},
	"index backlog": {prepare: func(x *trial) {
		x.send(x.Client("other"), "FT.CREATE i ON HASH PREFIX 1 k SCHEMA f TAG")
		for i := range 1<<14 + 1 {
			x.send(x.Client("other"), "HSET k"+strconv.Itoa(i)+" f v")
		}
	}},
	"paused slot": {arm: func(x *trial, c *engine.Call) {
		var slots slot.Set
		slots.Add(slot.Of([]byte("k")))
		x.Engine.Pauses.PauseSlots(slots, c.Now()+1000)
	}},
	"former primary": {prepare: func(x *trial) { x.barrier.Named(true) }, arm: setStates(state.Replica)},
	"too slow": {prepare: func(x *trial) {
		x.client.Kept = &session.Kept{RecoveryState: session.RecoveryState{RequestEnd: 1, SlowFirst: 1, SlowLast: 1}}
	}},
	"lease": {arm: func(x *trial, _ *engine.Call) { x.barrier.Enable(barrier.Access{HasSet: true}) }},
	"write window": {prepare: func(x *trial) {
		x.Engine.History.Activate()
		x.barrier.Enable(barrier.Access{HasSet: true, Serves: true})
		big := "HSET big f " + strings.Repeat("v", 100<<10)
		x.send(x.Client("other"), big, big)
	}},
	"system memory":      {call: "setrange k 50000000 x", arm: func(x *trial, _ *engine.Call) { x.allowance = 0 }},
	"room for an import": {arm: func(x *trial, _ *engine.Call) { x.Config.Maxmemory = 1 }},
	"commit mark":        {arm: func(x *trial, _ *engine.Call) { x.barrier.Enable(barrier.Access{}) }},
}

// uncovered is the engine.DiskGuard of a replica that no sentinel covers. A panic stands for its exit.
type uncovered struct{}

func (u uncovered) ExitUnlessCovered() { panic(u) }

func newTrial(t *testing.T, probeName string, flags command.Flag) *trial {
	x := &trial{allowance: 1 << 30}
	spec := command.Spec{Group: command.GroupGeneric, Since: "1.0.0", Complexity: "O(1)", Summary: "Is a part of a test."}
	arm, probe := engine.Command{Spec: spec}, engine.Command{Spec: spec}
	arm.Name, arm.Arity = "arm", 1
	arm.Run = func(c *engine.Call) error {
		x.onArm(c)
		c.Reply.OK()
		return nil
	}
	probe.Name = probeName
	probe.Arity = -2
	probe.Flags = flags
	probe.Keys = []command.KeySpec{command.KeyAt(1, 0, command.RW|command.Update)}
	if flags.Has(command.Readonly) {
		probe.Keys = []command.KeySpec{command.KeyAt(1, command.RO, command.Access)}
	}
	probe.Args = []command.Arg{command.KeyArg("key", 0), command.Str("word").Opt().Many()}
	probe.Run = func(c *engine.Call) error {
		if x.blocks && !c.Retrying() {
			c.Block(engine.BlockOptions{Kind: session.BlockKeys, Keys: [][]byte{[]byte("wake")}, Type: store.List})
			return nil
		}
		x.ran = true
		c.Reply.OK()
		return nil
	}
	o := store.Options{Kinds: kinds.All(), Allowance: func() int { return x.allowance }}
	x.Server = enginetest.NewModulesOver(t, o, []*engine.Module{&search.Module},
		[]engine.Command{arm, probe, enginetest.Slow},
		connection.Commands, hashes.Commands, lists.Commands, scripting.Commands, transactions.Commands)
	x.barrier, x.router = barrier.Attach(x.Engine), routing.Attach(x.Engine)
	x.moduleAccess = engine.NewModuleAccess(x.Engine, engine.ModuleHooks{
		Delays:   func(c *engine.Call) bool { return c.Cmd.Is("probe") },
		Outdated: func() error { return nil }})
	slotmove.New(slotmove.Options{Config: x.Config, Engine: x.Engine, Router: x.router})
	return x
}

func (x *trial) prepared(cl *session.Client, call string) *engine.Prepared {
	argv := bytes.Fields([]byte(call))
	batch := []engine.Prepared{{Client: cl, Argv: argv, Size: len(call)}}
	x.Engine.Prepare(batch)
	return &batch[0]
}

// send executes commands without ending the batch, so that no background work changes the situation.
func (x *trial) send(cl *session.Client, calls ...string) {
	for _, call := range calls {
		x.Engine.Execute(x.prepared(cl, call))
	}
}

// probe sends the test's dummy command from the given origin. It runs directly after ARM, the test command that sets up
// the situation.
func (x *trial) probe(from engine.Origin, call string, o engine.CallOptions) (loadErr error) {
	operator := x.Client("operator")
	switch from {
	case engine.FromRetry:
		x.blocks = true
		x.send(x.client, call)
		x.send(operator, "MULTI", "RPUSH wake x", "ARM", "EXEC")
	case engine.FromExec:
		x.send(x.client, "MULTI", "ARM", call, "EXEC")
	case engine.FromScript:
		x.send(x.client, "EVAL redis.call('arm');return(redis.pcall(unpack(ARGV))) 0 "+call)
	case engine.FromModule:
		x.send(operator, "ARM")
		defer x.moduleAccess.Close(x.moduleAccess.Open(x.client))
		o.Client, o.User = x.client, x.client.User
		o.AsScript = true
		if _, refusal := x.moduleAccess.Call(new(engine.Caller), bytes.Fields([]byte(call)), o); refusal.Err != nil {
			x.client.W.Error(refusal.Err.Error())
		}
	case engine.FromAOF:
		x.send(operator, "ARM")
		return x.Engine.Replay(x.prepared(x.client, call))
	default:
		x.send(operator, "ARM")
		x.send(x.client, call)
	}
	return nil
}

var errorCode = regexp.MustCompile(`(?m)^-([A-Z]+)`)

// tryCell returns what happens to the probe (a dummy command) from the given origin when row is the only admission
// check in force. The outcome is empty if the probe just runs.
func tryCell(t *testing.T, row engine.Check, from engine.Origin) (outcome string) {
	s := situations[row.Name]
	call := cmp.Or(s.call, "probe k")
	x := newTrial(t, strings.Fields(call)[0], cmp.Or(s.flags, command.Write|command.DenyOOM))
	if from == engine.FromAOF {
		x.client = x.Engine.NewReplayClient()
	} else {
		x.client = x.Client("c1")
		x.client.Link, x.client.Replays = &fakeLink{}, from == engine.FromPrimary || from == engine.FromImport
	}
	if from == engine.FromImport {
		x.client.SlotLink = session.SlotImport
	}
	own, attached := x.Engine.TakeCheck(row.Name)
	// A feature that needs a real server process is not attached here. Its check looks only at the call, so use it
	// directly.
	if !attached {
		own = row
		if own.When != 0 {
			own.When = state.Always
		}
	}
	x.onArm = func(c *engine.Call) {
		x.Engine.AddCheck(own)
		if s.arm != nil {
			s.arm(x, c)
		}
	}
	if s.prepare != nil {
		s.prepare(x)
	}
	defer func() {
		if why := recover(); why != nil {
			t.Logf("%s, %s: %v", row.Name, originNames[from], why)
			outcome = "panics"
			if why == (uncovered{}) {
				outcome = "exits"
			}
		}
	}()
	loadErr := x.probe(from, call, s.options)
	code := errorCode.FindSubmatch(x.client.W.Buf)
	switch {
	case x.ran && s.trace != nil:
		return s.trace(x)
	case x.ran, bytes.HasSuffix(x.client.W.Buf, []byte("+QUEUED\r\n")), from == engine.FromAOF && loadErr == nil:
		return ""
	case loadErr != nil:
		return "fails"
	case code != nil:
		return string(code[1])
	case x.client.Block != nil && x.client.Block.Droppable:
		return "pauses"
	case x.client.Block != nil && x.client.Block.Kind != session.BlockKeys:
		return "waits"
	}
	return "drops"
}

// noLibraries stands in for the host of modules, which needs cgo and adds no admission check.
type noLibraries struct{ engine.Libraries }

// assembledRows returns the admission table of a real server in cluster mode, with every built-in module.
func assembledRows(t *testing.T) (rows []engine.Check) {
	t.Helper()
	dir := t.TempDir()
	args := []string{"--cluster-enabled", "yes", "--logfile", filepath.Join(dir, "log")}
	for _, m := range configs.Modules() {
		args = append(args, "--loadmodule", m.Name)
	}
	c, err := configs.Load(configs.Source{FS: vfs.OS{}, Dir: dir, Args: args})
	if err != nil {
		t.Fatal(err)
	}
	attach := func(e *engine.Engine) engine.Libraries {
		rows = e.Checks()
		return noLibraries{}
	}
	s, err := server.New(server.Options{Config: c, Libraries: attach})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return rows
}

// TestAdmissionTable tries every admission check against every origin of a command, on a server with all features. The
// outcomes must match the table in DESIGN.md, empty cells included. Every check must also have a mutation test in
// mutants.txt.
func TestAdmissionTable(t *testing.T) {
	mutants, err := os.ReadFile("../../testenv/mutants/mutants.txt")
	if err != nil {
		t.Fatal(err)
	}
	rows := assembledRows(t)
	table := "| check | " + strings.Join(originNames, " | ") + " |\n" + strings.Repeat("|---", 1+len(originNames)) + "|\n"
	for _, row := range rows {
		s, ok := situations[row.Name]
		if !ok {
			t.Fatalf("the row %q has no situation", row.Name)
		}
		if !bytes.Contains(mutants, []byte("\nadmission skips the check: "+row.Name+"\n")) {
			t.Errorf("the row %q has no mutant", row.Name)
		}
		table += "| " + row.Name
		for i, name := range originNames {
			from, outcome := engine.Origin(i), ""
			if !slices.Contains(s.impossible, from) {
				t.Run(row.Name+"/"+name, func(t *testing.T) { outcome = tryCell(t, row, from) })
			}
			if row.HasRule(from) != (outcome != "") {
				t.Errorf("%s, %s: has a rule: %t, outcome: %q", row.Name, name, row.HasRule(from), outcome)
			}
			table += strings.TrimRight(fmt.Sprintf(" | %s", outcome), " ")
		}
		table += " |\n"
	}
	if len(rows) != len(situations) {
		t.Errorf("%d rows, %d situations", len(rows), len(situations))
	}
	design, err := os.ReadFile("DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(design, []byte("\n\n"+table+"\n")) {
		t.Errorf("DESIGN.md must have this table:\n%s", table)
	}
}
