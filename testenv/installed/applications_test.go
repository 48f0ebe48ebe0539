//go:build dist

package installed

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"valkey/testenv/traffic"

	"github.com/redis/go-redis/v9"
)

const (
	// callPace and jobPace are the rests between two calls. They leave most of two cores to the fleet.
	callPace = 10 * time.Millisecond
	jobPace  = 50 * time.Millisecond
)

func needLibraries(t *testing.T) {
	t.Helper()
	needPrograms(t, "sidekiq")
	if !traffic.HasPython() {
		t.Skip("SKIPPED: python3-celery or python3-redis is not installed")
	}
}

// startApplications uses one front port through go-redis, redis-py, Sidekiq and Celery until the test ends. It returns
// once all are served. The libraries repeat a command after timeout, or with 0 have their defaults.
func startApplications(t *testing.T, address, password string, timeout time.Duration) *traffic.Application {
	t.Helper()
	a := traffic.NewApplication(t.Context(), callPace)
	t.Cleanup(a.Stop)
	client := redis.NewClient(&redis.Options{Addr: address, Password: password, ReadTimeout: timeout})
	a.Counter("go-redis counter", client)
	a.Queue("go-redis queue", client, client, 1, 0)
	server := url.URL{Scheme: "redis", User: url.UserPassword("", password), Host: address}
	target := traffic.Target{URL: server.String(), Timeout: timeout}
	a.Python(t, "counter", target)
	a.Python(t, "queue", target)
	a.Pace = jobPace
	a.Python(t, "celery", target)
	a.Sidekiq(t, target)
	a.Check(t, "the start")
	return a
}

const outcomeHeading = "  calls  errors  lost  doubled  longest pause"

func columns(o traffic.Outcome) string {
	return fmt.Sprintf("%7d %7d %5d %8d %11d ms", o.Calls, len(o.Errors), o.Lost, o.Doubled, o.Pause.Milliseconds())
}
