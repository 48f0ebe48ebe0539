//go:build e2e

package ha_test

import (
	"bufio"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9/logging"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// debianPython has Debian's packages, which the first Python on PATH may lack.
const debianPython = "/usr/bin/python3"

// TestLibrariesThroughMaintenance checks that every application survives a failover and a shutdown of the primary, and
// that those behind the front port notice neither. down-after is never reached, so only a hand-over can replace the
// stopped primary.
func TestLibrariesThroughMaintenance(t *testing.T) {
	logging.Disable()
	t.Parallel()
	f := ha.Start(t, ha.Options{Shipped: true})
	says(t, f.Front, "PONG", "PING")
	flows := startApplications(t, f)
	check := func(event string) {
		t.Helper()
		for route, routed := range flows {
			for _, flow := range routed {
				if err := flow.Await(t.Context()); err != nil {
					t.Fatalf("after %s, by the %s: %v", event, route, err)
				}
				if o := flow.Outcome(); route == ha.ByFront && !o.Flawless() {
					if o.Lost+o.Doubled > 0 {
						testenv.Lost(t, "%d numbers are missing and %d doubled", o.Lost, o.Doubled)
					}
					t.Fatalf("%s notices %s behind the front port: %+v", flow.Name, event, o)
				}
			}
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

func startApplications(t *testing.T, f *ha.Fleet) map[ha.Route][]*ha.Flow {
	t.Helper()
	kinds := []string{"queue", "channel", "celery"}
	if exec.Command(debianPython, "-c", "import celery, redis").Run() != nil {
		kinds = nil
		t.Run("Python", func(t *testing.T) {
			t.Skip("SKIPPED: only go-redis runs (apt-get install python3-redis python3-celery)")
		})
	}
	addresses := map[ha.Route][]string{ha.ByFront: {f.Front.Addr}, ha.BySentinels: f.SentinelAddrs()}
	flows := map[ha.Route][]*ha.Flow{}
	for i, route := range []ha.Route{ha.ByFront, ha.BySentinels} {
		application, err := f.StartApplication(t.Context(), route)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(application.Stop)
		flows[route] = application.Flows
		for _, kind := range kinds {
			flows[route] = append(flows[route], startPython(t, kind, i+1, addresses[route]))
		}
	}
	return flows
}

func startPython(t *testing.T, kind string, database int, addresses []string) *ha.Flow {
	t.Helper()
	reports, writeEnd, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writeEnd.Close()
	args := slices.Concat([]string{"testdata/application.py", kind, strconv.Itoa(database), ha.Name}, addresses)
	cmd := exec.Command(debianPython, args...)
	cmd.ExtraFiles = []*os.File{writeEnd}
	testenv.Spawn(t, cmd)
	flow := ha.NewFlow("Python " + kind)
	go func() { // The goroutine ends with the process.
		defer reports.Close()
		for lines := bufio.NewScanner(reports); lines.Scan(); {
			event, detail, _ := strings.Cut(lines.Text(), " ")
			switch n, err := strconv.Atoi(detail); {
			case err != nil:
				flow.Failed(detail)
			case event == "sent":
				flow.Sent(n)
			default:
				flow.Received(n)
			}
		}
	}()
	return flow
}
