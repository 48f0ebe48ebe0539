package clusters_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestImportFromIPv6 gives the source as an IPv4-mapped IPv6 address, which works without an IPv6 interface.
func TestImportFromIPv6(t *testing.T) {
	t.Parallel()
	node, source := startPrimaries(t, 1)[0], testenv.Start(t)
	_, port, _ := net.SplitHostPort(source.Addr)
	for i, host := range []string{"::ffff:127.0.0.1", "[::ffff:127.0.0.1]"} {
		source.Client(t).Do("SET", i, "x")
		text, err := manage(t, "import "+node.Addr+" --cluster-from "+host+":"+port)
		if err != nil || node.Do(t, "GET", i) != "x" {
			t.Errorf("%s: %v\n%s", host, err, text)
		}
	}
}

func TestImportLeavesNothingBehindInSilence(t *testing.T) {
	t.Parallel()
	node, source := startPrimaries(t, 1, "--cluster-databases", "2")[0], testenv.Start(t)
	c, line := source.Client(t), "import "+node.Addr+" --cluster-from "+source.Addr
	fails := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("the import ends with %v, and not with %q", err, want)
		}
	}
	c.Do("FUNCTION", "LOAD", "#!lua name=lib\nserver.register_function('one', function() return 1 end)")
	for db := range 3 {
		c.Do("SELECT", db)
		c.Do("SET", "key", db, "EX", 1000)
	}
	_, err := manage(t, line+" --cluster-all-databases")
	fails(err, "raise cluster-databases to 3")
	if node.Do(t, "DBSIZE") != int64(0) {
		t.Error("a refused import has changed the cluster")
	}
	c.Do("FLUSHDB")
	_, err = manage(t, line+" --cluster-copy")
	fails(err, "database 1 were left out")

	line += " --cluster-all-databases --cluster-replace"
	c.Do("SELECT", 1)
	_, err = manageWhile(t, line+" --cluster-copy", "Migrating", func() { c.Do("SET", "late", 1) })
	fails(err, "Clients have written")
	if text, err := manage(t, line+" --cluster-copy"); err != nil {
		t.Fatalf("a quiet source: %v\n%s", err, text)
	}
	c.Do("SELECT", 0)
	if text, err := manageWhile(t, line, "Migrating", func() { c.Do("SET", "later", 2) }); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	got := node.Client(t).Pipeline([]any{"GET", "later"}, []any{"FCALL", "one", 0}, []any{"SELECT", 1},
		[]any{"GET", "key"}, []any{"GET", "late"}, []any{"PERSIST", "key"})
	if fmt.Sprint(got) != "[2 1 OK 1 1 1]" {
		t.Errorf("the cluster has %v", got)
	}
}
