package compat

import (
	"crypto/tls"
	"fmt"
	"net"
	"syscall"
	"testing"

	"valkey/protocol/syncset"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// setting is a running server in one of the configurations that send a connection down a different code path.
type setting struct {
	admin *testenv.Client
	dial  func() (*testenv.Client, error)
	// replica is a client of the server's in-sync replica, or nil.
	replica *testenv.Client
}

var settings = map[string]func(*testing.T) *setting{
	"plain":      func(t *testing.T) *setting { t.Helper(); return startPlain(t) },
	"four loops": func(t *testing.T) *setting { t.Helper(); return startPlain(t, "--io-threads", "4") },
	"tls":        startSecured,
	"strict":     startStrict,
	"front port": startFronted,
}

func startPlain(t *testing.T, args ...string) *setting {
	t.Helper()
	s := testenv.Start(t, withJSON(t, testenv.Ours, args...)...)
	return &setting{admin: s.Client(t), dial: func() (*testenv.Client, error) { return testenv.Dial(s.Addr) }}
}

func startSecured(t *testing.T) *setting {
	t.Helper()
	authority, err := testenv.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := authority.Issue("server", testenv.Identity{}); err != nil {
		t.Fatal(err)
	}
	s := startPlain(t, "--tls-cert-file", authority.CertFile("server"), "--tls-key-file", authority.KeyFile("server"),
		"--tls-auth-clients", "no")
	testenv.Eventually(t, testenv.Patience, "a port for TLS is free", func() bool {
		port, err := testenv.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		s.dial = func() (*testenv.Client, error) {
			return testenv.DialTLS(net.JoinHostPort("127.0.0.1", port), &tls.Config{RootCAs: authority.Pool})
		}
		return s.admin.Do("CONFIG", "SET", "tls-port", port) == testenv.Simple("OK")
	})
	return s
}

// startStrict returns a primary with one in-sync replica. The test itself installs the in-sync set, as a sentinel
// would.
func startStrict(t *testing.T) *setting {
	t.Helper()
	primary, replica := startPlain(t, "--min-sync-replicas", "1"), startPlain(t, "--min-sync-replicas", "1")
	primary.replica = replica.admin
	testenv.Follow(t, replica.admin, primary.address())
	testenv.Linked(t, replica.admin)
	set := syncset.Set{Number: syncset.Number{Round: 1, Group: 1, Count: 1}}
	for _, s := range []*setting{primary, replica} {
		r := s.order(t, syncset.Order{Verb: syncset.Ask})
		set.Members = append(set.Members, syncset.Member{Address: s.address(), Run: r.Run, Data: r.Data})
	}
	primary.order(t, syncset.Order{Verb: syncset.Lead, Set: set})
	testenv.Eventually(t, testenv.Patience, "the primary has the lease", func() bool {
		return primary.order(t, syncset.Order{Verb: syncset.Ask}).Leased
	})
	return primary
}

// startWithFront starts two servers with their sentinels, and a front port that keeps sessions.
func startWithFront(t *testing.T) *ha.Fleet {
	t.Helper()
	f := ha.Start(t, ha.Options{
		Size: 2, Shipped: true, Lines: "loadmodule json\nenable-debug-command yes\n",
		SentinelLines: "sentinel bootstrap-expect 2\n",
	})
	testenv.Eventually(t, testenv.Patience, "the front port answers", func() bool {
		_, err := ha.Ask(f.Front, testenv.Patience, "PING")
		return err == nil
	})
	return f
}

// startFronted returns a setting behind a front port. It kills the sentinels once the front port has found the primary,
// because the scripts would otherwise see the sentinels' Pub/Sub channel.
func startFronted(t *testing.T) *setting {
	t.Helper()
	f := startWithFront(t)
	if err := f.Kill(syscall.SIGKILL, f.Sentinels...); err != nil {
		t.Fatal(err)
	}
	return behindFront(t, f)
}

// behindFront returns the setup in which every client connects through f's front port, which keeps its session across
// failovers.
func behindFront(t *testing.T, f *ha.Fleet) *setting {
	t.Helper()
	return &setting{
		admin: testenv.Connect(t, f.Front.Addr),
		dial:  func() (*testenv.Client, error) { return testenv.Dial(f.Front.Addr) },
	}
}

func (s *setting) address() string { return s.admin.Conn().RemoteAddr().String() }

func (s *setting) order(t *testing.T, o syncset.Order) syncset.Report {
	t.Helper()
	r, err := syncset.ParseReport(fmt.Sprint(s.admin.Do("SLAVEOF", "SYNC", o.String())))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// connect returns a new client, which the end of the test closes.
func (s *setting) connect(t *testing.T) *testenv.Client {
	t.Helper()
	c, err := s.dial()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// directives returns the server's configuration.
func (s *setting) directives() map[string]any {
	all := map[string]any{}
	pairs, _ := s.admin.Do("CONFIG", "GET", "*").([]any)
	for i := 0; i < len(pairs); i += 2 {
		all[text(pairs[i])] = pairs[i+1]
	}
	return all
}

// reset removes the data, and restores each directive whose value differs from the one in directives.
func (s *setting) reset(t *testing.T, directives map[string]any) {
	t.Helper()
	commands := [][]any{{"FLUSHALL"}, {"FUNCTION", "FLUSH"}, {"DEBUG", "SET-ACTIVE-EXPIRE", 1}}
	for name, value := range s.directives() {
		if value != directives[name] {
			commands = append(commands, []any{"CONFIG", "SET", name, directives[name]})
		}
	}
	for i, reply := range s.admin.Pipeline(commands...) {
		if reply != testenv.Simple("OK") {
			t.Fatalf("%v: %v", commands[i], reply)
		}
	}
}
