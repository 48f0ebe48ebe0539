package clusters_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"valkey/cli/client"
	"valkey/cli/clusters"
	"valkey/testenv"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

// manage runs a --cluster command line, and returns its output.
func manage(t *testing.T, line string) (string, error) {
	t.Helper()
	return manageWhile(t, line, "", nil)
}

// output collects a command's output, and calls then when cue is first written.
type output struct {
	strings.Builder
	cue  string
	then func()
}

func (o *output) Write(p []byte) (int, error) {
	if then := o.then; then != nil && strings.Contains(string(p), o.cue) {
		o.then = nil
		then()
	}
	return o.Builder.Write(p)
}

// manageWhile is like manage, but pauses the command to call meanwhile when it first prints cue.
func manageWhile(t *testing.T, line, cue string, meanwhile func()) (string, error) {
	t.Helper()
	words, flags, _ := strings.Cut(line, " --")
	set := clusters.Defaults()
	set.Yes = true
	table := clusters.Options(func(s *clusters.Settings) *clusters.Settings { return s })
	if _, err := table.Parse(&set, strings.Fields("--"+flags)); flags != "" && err != nil {
		t.Fatal(err)
	}
	out := output{cue: cue, then: meanwhile}
	err := clusters.Run(strings.Fields(words), set, clusters.Shell{
		Out: &out, Errs: &out, In: strings.NewReader(""), Target: client.Local(),
		Save: func(_ client.Target, file string, _ bool) error { return os.WriteFile(file, nil, 0o600) },
	})
	return out.String(), err
}

func TestRefusals(t *testing.T) {
	plain := testenv.Start(t).Addr
	for line, want := range map[string]string{
		"nonsense":                    "Unknown --cluster subcommand",
		"info":                        "[ERR] Wrong number of arguments",
		"del-node " + plain:           "[ERR] Wrong number of arguments",
		"check nowhere":               "[ERR] Invalid arguments",
		"check 127.0.0.1:1":           "Could not connect to Valkey at 127.0.0.1:1: Connection refused",
		"create " + plain:             "is not configured as a cluster node.",
		"set-timeout " + plain + " 5": "bad idea",
	} {
		if _, err := manage(t, line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", line, err)
		}
	}
	if text, err := manage(t, "help"); err != nil || !strings.Contains(text, "reshard") {
		t.Errorf("help: %v\n%s", err, text)
	}
}

// TestLifeOfACluster creates a cluster of real Valkey servers, moves slots with keys, breaks and repairs the cluster,
// and adds and removes nodes.
func TestLifeOfACluster(t *testing.T) {
	var addrs, ids []string
	var servers []*testenv.Server
	var clients []*testenv.Client
	for range 4 {
		port, err := testenv.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		server := testenv.Valkey.Start(t, "--cluster-enabled", "yes", "--cluster-port", port, "--save", "")
		c := server.Client(t)
		servers = append(servers, server)
		addrs = append(addrs, server.Addr)
		clients = append(clients, c)
		ids = append(ids, fmt.Sprint(c.Do("CLUSTER", "MYID")))
	}
	sound := func(line, want string) {
		t.Helper()
		text, err := manage(t, line)
		if err != nil || !strings.Contains(text, want) {
			t.Fatalf("%s: %v\n%s", line, err, text)
		}
	}
	sound("create "+strings.Join(addrs[:3], " "), "[OK] All 16384 slots covered.")
	for i := range 30 {
		clients[0].Do("SET", fmt.Sprintf("{3560}%d", i), "x") // The tag hashes to slot 0.
	}
	sound("reshard "+addrs[1]+" --cluster-from "+ids[0]+" --cluster-to "+ids[2]+" --cluster-slots 2",
		"Moving slot range 0-1")
	if n := clients[2].Do("DBSIZE"); n != int64(30) {
		t.Errorf("%v keys have moved", n)
	}
	clients[2].Do("CLUSTER", "SETSLOT", 0, "MIGRATING", ids[0])
	clients[1].Do("CLUSTER", "DELSLOTS", 6000)
	if text, err := manage(t, "check "+addrs[2]); err == nil || !strings.Contains(text, "slots are open: 0.") {
		t.Errorf("a broken cluster: %v\n%s", err, text)
	}
	sound("fix "+addrs[2], "[OK] All 16384 slots covered.")
	sound("add-node "+addrs[3]+" "+addrs[0], "[OK] New node added correctly.")
	sound("info "+addrs[1], "in 4 primaries")
	sound("rebalance "+addrs[0]+" --cluster-use-empty-primaries --cluster-simulate", "Rebalancing across 4 nodes")
	sound("call "+addrs[0]+" ping", addrs[3]+": PONG")
	source := testenv.Valkey.Start(t)
	c := source.Client(t)
	c.Do("SET", "imported", "x")
	for _, tt := range []struct {
		options string
		left    int64
	}{{" --cluster-copy", 1}, {" --cluster-replace", 0}} {
		sound("import "+addrs[0]+" --cluster-from "+source.Addr+tt.options, "Migrating 1 keys")
		if n := c.Do("DBSIZE"); n != tt.left {
			t.Errorf("import%s leaves %v keys", tt.options, n)
		}
	}
	sound("backup "+addrs[0]+" "+t.TempDir(), "[OK] Backup created")
	sound("del-node "+addrs[0]+" "+ids[3], "removed from the cluster.")
	servers[1].Kill()
	testenv.Eventually(t, 30*time.Second, "the loss of a node is seen, and its slots are left to it", func() bool {
		_, err := manage(t, "fix "+addrs[0])
		return err != nil && strings.Contains(err.Error(), addrs[1]+" cannot be reached and has ")
	})
	sound("fix "+addrs[0]+" --cluster-fix-with-unreachable-primaries", "[OK] All 16384 slots covered.")
}
