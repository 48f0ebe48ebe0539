//go:build e2e

package ha_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestThePageShowsAPrimaryAtItsLimits(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Ours, testenv.Valkey, testenv.Redis} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			showLimits(t, program)
		})
	}
}

func showLimits(t *testing.T, program testenv.Program) {
	t.Helper()
	primary := program.Start(t, "--repl-diskless-sync-delay", "0", "--maxmemory", "16mb",
		"--maxmemory-policy", "allkeys-lru")
	host, port, _ := strings.Cut(primary.Addr, ":")
	program.Start(t, "--replicaof", host, port)
	httpPort := testenv.Port(t)
	sentinel := testenv.Ours.StartSentinel(t, fmt.Sprint("http-port ", httpPort), "sentinel monitor m "+host+" "+port+" 1")
	sentinel.Client(t).Do("SENTINEL", "DEBUG", "info-period", 100)
	topology := func() string {
		_, body := ha.Get(fmt.Sprintf("http://127.0.0.1:%d/topology", httpPort))
		return body
	}
	awaitPage := func(want string) {
		t.Helper()
		testenv.Eventually(t, testenv.Patience, "the page says "+want, func() bool {
			return strings.Contains(topology(), want)
		})
	}
	const serves = `"sentence":"The primary is up`
	c, value := primary.Client(t), strings.Repeat("x", 10_000)
	awaitPage("lag-bytes")

	for i := range 4000 {
		c.Do("SET", i, value)
		if i%50 == 0 && !strings.Contains(topology(), serves) {
			t.Fatalf("a cache evicts, and the page says %s", topology())
		}
	}

	// Each limit hides those before it, so none has to be waited out.
	c.Do("CONFIG", "SET", "maxclients", 2)
	awaitPage("refuses new connections at maxclients")
	c.Do("CONFIG", "SET", "maxclients", 100)

	c.Do("CONFIG", "SET", "min-replicas-to-write", 2)
	c.Do("SET", "refused", 1)
	awaitPage(`"remedy":"start a replica, or lower min-replicas-to-write"`)
	c.Do("CONFIG", "SET", "min-replicas-to-write", 0)

	c.Do("CONFIG", "SET", "maxmemory-policy", "volatile-lru", "maxmemory", "8mb")
	c.Do("SET", "refused", 1)
	awaitPage("refuses writes at maxmemory")
	c.Do("CONFIG", "SET", "maxmemory", 0)
	awaitPage(serves)
}
