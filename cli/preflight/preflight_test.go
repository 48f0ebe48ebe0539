package preflight

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/frontend/resp"
	"valkey/testenv"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, args ...string) *remote.Node {
	t.Helper()
	n := &remote.Node{Kind: "server", Target: client.Local()}
	n.Target.Port = int(netip.MustParseAddrPort(testenv.Start(t, args...).Addr).Port())
	t.Cleanup(n.Close)
	return n
}

func run(t *testing.T, n *remote.Node, commands ...string) {
	t.Helper()
	for _, command := range commands {
		must(t, n.Order(strings.Fields(command)...))
	}
	must(t, n.Refresh())
}

// expect checks that there is exactly one finding for each of texts, in that order.
func expect(t *testing.T, f Findings, doubts bool, texts ...string) {
	t.Helper()
	if len(f) != len(texts) {
		t.Fatalf("the findings are %v, want %q", f, texts)
	}
	for i, text := range texts {
		if !strings.Contains(f[i].Text, text) || f[i].Doubt != doubts {
			t.Errorf("a finding is %v, want %q", f[i], text)
		}
	}
}

func TestDifferencesAreNamedWithoutSecrets(t *testing.T) {
	model, other := start(t, "--loadmodule", "libjson.so"), start(t, "--databases", "4")
	servers := []*remote.Node{other}
	run(t, model, "CONFIG SET primaryauth hunter2", "ACL SETROLE reader +get", "ACL SETUSER app >hunter2",
		"ACL SETUSER ordered +@read -get", "ACL SETUSER same >a >b +get +set")
	run(t, other, "CONFIG SET primaryauth hunter3", "ACL SETUSER app >hunter3",
		"ACL SETUSER ordered -get +@read", "ACL SETUSER same reset >b >a +set +get")
	const library = "#!lua name=%[1]s\nredis.register_function('%[1]s', function() return %d end)"
	for i, n := range []*remote.Node{model, other} {
		must(t, n.Order("FUNCTION", "LOAD", fmt.Sprintf(library, "changed", i)))
		must(t, n.Order("FUNCTION", "LOAD", fmt.Sprintf(library, "same", 0)+strings.Repeat("\n", i)))
	}
	f := Compare("one", model, servers, Settings, Modules, Users, Functions)
	expect(t, f, true, `databases ("16" and "4"): change the servers' files`, "primaryauth: run configure",
		"module json of one is missing", "user app", "user ordered", "role reader of one is missing", "library changed")
	if text := fmt.Sprint(f); strings.Contains(text, "hunter") || strings.Contains(text, "#") {
		t.Errorf("a secret is in %s", text)
	}
	expect(t, Compare("one", model, servers, CommonUsers), true, "user app", "user ordered")
	if lines := MissingUsers(model, servers)[other]; len(lines) != 1 || !strings.HasPrefix(lines[0], "role reader") {
		t.Errorf("the missing users are %q", lines)
	}
}

func TestIndexesAreComparedInEveryDatabaseWithKeys(t *testing.T) {
	model, other := start(t, "--loadmodule", "libsearch.so"), start(t, "--loadmodule", "libsearch.so")
	run(t, model, "FT.CREATE same SCHEMA n TAG", "SELECT 3", "SET k v", "FT.CREATE ix SCHEMA n TAG")
	run(t, other, "FT.CREATE same SCHEMA n TAG", "SELECT 3", "FT.CREATE ix SCHEMA n NUMERIC")
	expect(t, Compare("one", model, []*remote.Node{other}, Indexes(model)), true, "index ix (database 3)")
}

func TestWhatCannotBeReadIsOnlyNoted(t *testing.T) {
	n := start(t)
	servers := []*remote.Node{n}
	run(t, n, "ACL SETUSER default -config -acl")
	expect(t, Compare("one", n, servers, Settings, Users), false, "same settings", "same users")
	expect(t, PlainBus(servers), false, "make sure that tls-cluster")
	expect(t, Strays(n, servers), false, "not checked", "does not count scripts")
	f, err := MoveRights(servers, servers)
	must(t, err)
	expect(t, f, false, "not checked", "not checked")
}

func TestPlainAndMixedBuses(t *testing.T) {
	a, err := testenv.NewAuthority(t.TempDir())
	must(t, err)
	_, err = a.Issue("node", testenv.Identity{})
	must(t, err)
	secured := start(t, "--tls-port", fmt.Sprint(testenv.Port(t)), "--tls-cert-file", a.CertFile("node"),
		"--tls-key-file", a.KeyFile("node"), "--tls-ca-cert-file", a.CAFile())
	servers := []*remote.Node{secured, start(t)}
	expect(t, PlainBus(servers), false, "on "+secured.Target.Address()+", but not")
	run(t, secured, "CONFIG SET tls-replication yes")
	expect(t, PlainBus(servers), true, "configure tls-cluster yes")
	must(t, CheckBusProtocol(servers))
	run(t, secured, "CONFIG SET tls-cluster yes")
	expect(t, PlainBus(servers), false)
	if CheckBusProtocol(servers) == nil {
		t.Error("a mixed bus passes")
	}
}

func FuzzDefinitions(f *testing.F) {
	f.Add("digest ix scope 1 2 ix SCHEMA gone scope 2 0")
	f.Add("digest ix scope 1 9")
	f.Fuzz(func(t *testing.T, text string) {
		var reply []resp.Value
		for word := range strings.FieldsSeq(text) {
			reply = append(reply, resp.Value{Kind: resp.KindBulk, Str: word})
		}
		if found := parseDefinitions(reply, "0"); len(found) > len(reply)/5 {
			t.Errorf("%d words give %v", len(reply), found)
		}
	})
}
