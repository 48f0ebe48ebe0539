//go:build dist

package installed

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/traffic"

	"github.com/redis/go-redis/v9"
)

var away = flag.Duration("away", 3*time.Second, "how long a machine stays switched off")

const (
	writtenBytesPerSecond = 2 << 20
	cutLasts              = 5 * time.Second
	absenceRow            = "%-20s %9v %9v %10v %9v %11v %6v %v\n"
)

// absences measures how long a fleet under steady writes stays without a spare.
type absences struct {
	*deployment
	apps         *traffic.Application
	syncs        syncCounter
	writtenBytes atomic.Int64
}

// TestRoleUnderAbsences prints how soon three servers are in sync again, from a kill or from the end of another fault.
// The column "rest" is what neither the load nor the last full sync explains. Only harm to a client fails the test.
func TestRoleUnderAbsences(t *testing.T) {
	needPrograms(t, "nft", "ss", "ip")
	s := newSite(t)
	s.vars.ExactlyOnce = true
	s.apply("the first run", true)
	a := &absences{deployment: s.deployment(), apps: traffic.NewApplication(t.Context(), callPace), syncs: syncCounter{}}
	defer a.apps.Stop()
	a.awaitWhole()
	client := redis.NewClient(a.front.options())
	noError(t, fill(t.Context(), client))
	noError(t, a.awaitRewrites())
	a.overwrite(client)
	a.apps.Counter("counter", client)
	a.awaitWhole()

	fmt.Fprintf(os.Stdout, absenceRow, fmt.Sprint(*megabytes, " MB"), "in sync", "load", "full sync", "rest", "full syncs",
		"MB/s", outcomeHeading)
	// The first primary is not beside the front port, so this order needs no hand-over.
	a.measure("primary cut off", a.remoteVictim("primary"), a.cutOff)
	a.measure("primary killed", a.primary, a.crash)
	a.measure(fmt.Sprint("machine away ", *away), a.remoteVictim("replica"), a.switchOff)
	a.measure("replica killed", a.nextReplica(), a.crash)
}

// overwrite replaces the values of fill in turn, so the data keeps its size. It makes up for pauses.
func (a *absences) overwrite(client *redis.Client) {
	account, began, values := a.apps.Open("writer", client), time.Now(), make([]byte, 64*valueBytes)
	a.apps.Repeat(account, 0, func(ctx context.Context) error {
		written := a.writtenBytes.Load()
		due := began.Add(time.Duration(written) * (time.Second / writtenBytesPerSecond))
		if err := testenv.Pause(ctx, time.Until(due)); err != nil {
			return err
		}
		call := account.Begin()
		if err := storeValues(ctx, client, int(written/valueBytes), values); err != nil {
			return err
		}
		account.Received(call)
		a.writtenBytes.Add(int64(len(values)))
		return nil
	})
}

// measure prints a row. suffer returns the moment from which the victim is free to come back.
func (a *absences) measure(name string, victim *node, suffer func(*node) time.Time) {
	a.apps.Check(a.t, "the preparation of "+name)
	a.syncs.countNew(a.servers)
	set, run := a.primary.info("replication")["sync_set"], victim.info("server")["run_id"]
	victim.struck = time.Now()
	writtenBefore := a.writtenBytes.Load()

	freed := suffer(victim)
	const limit, pace = 10 * time.Minute, 100 * time.Millisecond
	noError(a.t, testenv.PollEvery(a.t.Context(), limit, pace, func() error { return a.checkInSync(set) }))
	took := time.Since(freed)
	rate := float64(a.writtenBytes.Load()-writtenBefore) / (1 << 20) / time.Since(victim.struck).Seconds()

	var load, fullSync time.Duration
	if victim.info("server")["run_id"] != run {
		const lastLoad = `journalctl -o cat -u valkey-server | grep -oP 'Loaded the AOF.*took_ms\W+\K\d+'`
		load = a.milliseconds(machine{a.t, victim.container}.run(lastLoad))
	}
	fullSyncs := a.syncs.countNew(a.servers)
	if fullSyncs > 0 {
		fullSync = a.milliseconds(victim.info("replication")["last_successful_sync_duration_ms"])
	}
	a.awaitWhole()
	fmt.Fprintf(os.Stdout, absenceRow, name, inSeconds(took), inSeconds(load), inSeconds(fullSync),
		inSeconds(took-load-fullSync), fullSyncs, fmt.Sprintf("%.1f", rate), columns(a.apps.Check(a.t, name)))
}

func (a *absences) milliseconds(text string) time.Duration {
	ms, err := strconv.Atoi(text)
	noError(a.t, err)
	return time.Duration(max(ms, 0)) * time.Millisecond
}

func inSeconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// checkInSync fails unless a set other than formerSet has all servers. It does not take the primary's word for that:
// each replica must itself have what the primary had committed a moment before.
func (a *absences) checkInSync(formerSet string) error {
	var led map[string]string
	leads := slices.IndexFunc(a.servers, func(n *node) bool {
		led = n.info("replication")
		isWhole := strings.Count(led["sync_members"], ",") == len(a.servers)-1
		return led["sync_state"] == "leading" && led["sync_set"] != formerSet && isWhole
	})
	if leads < 0 {
		return errors.New("no primary has a new set of all servers")
	}
	committed, err := strconv.Atoi(led["sync_committed_offset"])
	noError(a.t, err)
	for _, n := range without(a.servers, a.servers[leads]) {
		own := n.info("replication")
		offset, err := strconv.Atoi(own["slave_repl_offset"])
		if err != nil || offset < committed || own["master_replid"] != led["master_replid"] {
			return fmt.Errorf("%s lacks committed writes: %v", n.name, own)
		}
	}
	return nil
}

// crash leaves the restart to systemd.
func (a *absences) crash(n *node) time.Time {
	noError(a.t, syscall.Kill(n.process(), syscall.SIGKILL))
	return time.Now()
}

// switchOff counts the boot as part of the way back.
func (a *absences) switchOff(n *node) time.Time {
	machine{a.t, n.container}.shutDown()
	noError(a.t, testenv.Pause(a.t.Context(), *away))
	docker(a.t, "start", n.container)
	return time.Now()
}

// cutOff gives the primary clients on its own machine. Their last writes reach no replica, which costs a full sync.
func (a *absences) cutOff(n *node) time.Time {
	f, key := cut(n), rand.Text()
	docker(a.t, "exec", "-d", "-e", "VALKEYCLI_AUTH="+n.password, n.container, "bash", "-c",
		"for _ in 1 2 3; do timeout 4 valkey-cli -r -1 -i 0.02 incr "+key+" & done; wait")
	await(a.t, time.Minute, "the local clients write", func() bool { return n.ask("exists "+key) == "1" })
	repair, err := f.strike()
	noError(a.t, err)
	noError(a.t, testenv.Pause(a.t.Context(), cutLasts))
	noError(a.t, repair())
	return time.Now()
}
