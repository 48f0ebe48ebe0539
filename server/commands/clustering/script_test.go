package clustering_test

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/commands/clustering"
	"valkey/server/commands/connection"
	"valkey/server/commands/keys"
	"valkey/server/commands/lists"
	"valkey/server/commands/pubsub"
	"valkey/server/commands/replication"
	"valkey/server/commands/scripting"
	"valkey/server/commands/sorting"
	"valkey/server/commands/streams"
	stringcmds "valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/store"
	"valkey/store/kinds"
)

func newNode(t *testing.T) *enginetest.Server {
	t.Helper()
	return enginetest.NewOver(t, store.Options{Kinds: kinds.All(), Slots: true}, clustering.Commands,
		connection.Commands, keys.Commands, lists.Commands, pubsub.Commands, replication.Commands, scripting.Commands,
		sorting.Commands, streams.Commands, stringcmds.Commands, transactions.Commands)
}

// router returns the router of a node. The first call switches cluster mode on.
func router(s *enginetest.Server) *routing.Router {
	if r := routing.Of(&s.Engine.Parts); r != nil {
		return r
	}
	s.Config.ClusterEnabled = true
	return routing.Attach(s.Engine)
}

// viewOf parses a topology. A line describes a node, and the first node is this server: a one-letter name, then any of
// `0-99`, `replicates=a`, `failed`, `empty` and `announces`. The other kinds of line are `down`, `migrating 5 b` and
// `importing 5 b`.
func viewOf(text string) *topology.View {
	v := &topology.View{OK: true, Migrating: map[int]*topology.Node{}, Importing: map[int]*topology.Node{}}
	node := func(name string) *topology.Node {
		if v.Node(name) == nil {
			n := &topology.Node{ID: name, ShardID: "shard-" + name, Offset: 1}
			n.IP, n.TCPPort = "10.0.0."+strconv.Itoa(int(name[0]-'a'+1)), 6379
			v.Nodes = append(v.Nodes, n)
		}
		return v.Node(name)
	}
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); words[0] {
		case "down":
			v.OK = false
		case "migrating":
			v.Migrating[number(words[1])] = node(words[2])
		case "importing":
			v.Importing[number(words[1])] = node(words[2])
		default:
			n := node(words[0])
			for _, word := range words[1:] {
				describe(n, word, node)
			}
		}
	}
	v.Myself = v.Nodes[0]
	v.IndexSlots(nil)
	return v
}

func describe(n *topology.Node, word string, node func(string) *topology.Node) {
	switch name, value, _ := strings.Cut(word, "="); name {
	case "replicates":
		p := node(value)
		n.Replica = true
		n.Primary = p
		n.ShardID = p.ShardID
		p.Replicas = append(p.Replicas, n)
	case "failed":
		n.Failed = true
	case "empty":
		n.Offset = 0
	case "announces":
		n.Hostname = n.ID + ".example"
		n.Zone = "east"
		n.ClientIPv4 = "192.0.2.1"
		n.ClientTCPPort = 7000
	default:
		first, last, _ := strings.Cut(word, "-")
		for i := number(first); i <= number(last); i++ {
			n.Slots.Add(i)
		}
	}
}

func number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		panic(err)
	}
	return n
}

// TestScripts runs the scripts in testdata. It adds one step to those of enginetest: `topology`, whose input viewOf
// parses.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newNode(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd != "topology" {
				return s.Step(d.Cmd, d.Input)
			}
			router(s).SetTopology(viewOf(d.Input))
			return s.Step("advance", "0s")
		})
	})
}

func TestRoutingAllocatesNothing(t *testing.T) {
	for _, words := range []string{"GET b", "MGET {b}1 {b}2", "PING"} {
		s := newNode(t)
		c, argv := s.Client("c1"), bytes.Fields([]byte(words))
		batch := make([]engine.Prepared, 1)
		run := func() {
			c.W.Buf, batch[0] = c.W.Buf[:0], engine.Prepared{Client: c, Argv: argv}
			s.Engine.Prepare(batch)
			s.Engine.Execute(&batch[0])
		}
		alone := testing.AllocsPerRun(100, run)
		router(s).SetTopology(viewOf("a 0-16383"))
		if routed := testing.AllocsPerRun(100, run); routed > alone {
			t.Errorf("%s allocates %v times in a cluster, and %v outside", words, routed, alone)
		}
	}
}

func TestClusterScanFindsEveryKeyOfTheNode(t *testing.T) {
	s := newNode(t)
	router(s).SetTopology(viewOf("a 0-7999\nb 8000-16383"))
	missing := map[string]bool{}
	for i := range 2000 {
		if key := fmt.Sprint("k", i); slot.Of([]byte(key)) < 8000 {
			s.Do("SET", key, "v")
			missing[key] = true
		}
	}
	cursor := "0-{06S}-0"
	for calls := 0; ; calls++ {
		reply := s.Do("CLUSTERSCAN", cursor, "COUNT", "50")
		if strings.Contains(reply, "MOVED 8000 ") {
			break
		}
		var words []string
		for rest := reply; strings.Contains(rest, `"`); {
			rest = rest[strings.Index(rest, `"`):]
			quoted, _ := strconv.QuotedPrefix(rest)
			word, _ := strconv.Unquote(quoted)
			words, rest = append(words, word), rest[len(quoted):]
		}
		if len(words) == 0 || calls > 2000 {
			t.Fatalf("call %d with %s: %s", calls, cursor, reply)
		}
		cursor = words[0]
		for _, key := range words[1:] {
			delete(missing, key)
		}
	}
	if len(missing) > 0 {
		t.Errorf("%d keys were not listed", len(missing))
	}
}
