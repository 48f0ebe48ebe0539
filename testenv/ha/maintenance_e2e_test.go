//go:build e2e

package ha_test

import (
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// popMax is the timeout of a worker's BLPOP.
const popMax = 5 * time.Second

// TestLibrariesThroughMaintenance checks that every application survives a failover and a shutdown of the primary, and
// that those behind the front port notice neither. down-after is never reached, so only a hand-over can replace the
// stopped primary.
func TestLibrariesThroughMaintenance(t *testing.T) {
	logging.Disable()
	t.Parallel()
	f := ha.Start(t, ha.Options{Shipped: true})
	says(t, f.Front, "PONG", "PING")
	kinds := []string{"queue", "channel", "celery"}
	if !traffic.HasPython() {
		kinds = nil
		t.Run("Python", func(t *testing.T) {
			t.Skip("SKIPPED: only go-redis runs (apt-get install python3-redis python3-celery)")
		})
	}
	byFront := startApplication(t, f.ClientWithoutRetries(ha.ByFront), kinds,
		traffic.Target{URL: "redis://" + f.Front.Addr + "/1"})
	bySentinels := startApplication(t, f.Client(ha.BySentinels), kinds,
		traffic.Target{URL: "redis://" + ha.Name + "/2", Sentinels: f.SentinelAddrs()})
	check := func(event string) {
		t.Helper()
		byFront.Check(t, event)
		if err := bySentinels.AwaitService(time.Now(), 2*testenv.Patience); err != nil {
			t.Fatalf("after %s, by the sentinels: %v", event, err)
		}
	}
	check("the start")
	primary := keptFleet{f, t, f.Front}.failOver()
	check("a failover")
	if err := f.Kill(syscall.SIGTERM, primary); err != nil {
		t.Fatal(err)
	}
	check("a stop")
}

func startApplication(t *testing.T, client *redis.Client, kinds []string, python traffic.Target) *traffic.Application {
	t.Helper()
	a := traffic.NewApplication(t.Context(), traffic.TestPace)
	t.Cleanup(a.Stop)
	a.Queue("go-redis queue", client, client, 1, popMax)
	if err := a.Channel("go-redis channel", client, client); err != nil {
		t.Fatal(err)
	}
	a.Pace = 20 * time.Millisecond
	for _, kind := range kinds {
		a.Python(t, kind, python)
	}
	return a
}
