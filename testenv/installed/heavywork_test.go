//go:build dist

package installed

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"valkey/testenv/lab"
	"valkey/testenv/traffic"

	"github.com/redis/go-redis/v9"
)

var (
	minutes   = flag.Float64("minutes", 0, "least duration of the heavy work, of which there is always one round")
	megabytes = flag.Int("megabytes", 20, "size of the values under heavy work and absences")
)

// heavyWork is what a healthy fleet must bear without a failover.
type heavyWork struct {
	*deployment
	apps *traffic.Application
	// client uses the front port, and never repeats a command.
	client  *redis.Client
	results map[string][]traffic.Outcome
	// firstEpoch is the epoch before the work.
	firstEpoch int
	// fullSyncs counts those since then.
	fullSyncs int
	syncs     syncCounter
}

const workRow = "%-8s  %-26s %7v %v %10v %11v\n"

func TestRoleUnderHeavyWork(t *testing.T) {
	d := installExactlyOnce(t, nil)
	d.awaitWhole()
	w := &heavyWork{
		deployment: d, results: map[string][]traffic.Outcome{}, firstEpoch: d.epoch(), syncs: syncCounter{},
	}
	w.syncs.countNew(w.servers)
	w.client = redis.NewClient(d.front.options())
	defer w.client.Close()
	w.apps = startApplications(t, d.front.address(), d.front.password, 0)
	defer printSummary(w.results)
	fmt.Fprintf(os.Stdout, workRow, "UTC", "work", "took", outcomeHeading, "failovers", "full syncs")

	w.step("filling", func() error { return fill(t.Context(), w.client) })
	began := time.Now()
	w.step("full sync", w.replaceReplica)
	for first := true; first || time.Since(began).Minutes() < *minutes; first = false {
		w.round("", func() {})
		w.round(", CPU quota", w.limitCPU())
		w.round(", delay", w.delayPackets())
	}
	if failovers := d.epoch() - w.firstEpoch; failovers != 0 || w.fullSyncs != 1 {
		t.Errorf("%d failovers and %d full syncs, want none and one", failovers, w.fullSyncs)
	}
}

// round does each kind of work under a condition, and then lifts that.
func (w *heavyWork) round(condition string, lift func()) {
	defer lift()
	w.step("rewrites"+condition, w.rewrite)
	w.step("KEYS"+condition, w.listKeys)
	w.step("reading script"+condition, func() error { return w.runScript("exists") })
	w.step("writing script"+condition, func() error { return w.runScript("incr") })
}

func (w *heavyWork) step(name string, work func() error) {
	began := time.Now()
	if err := work(); err != nil {
		w.t.Errorf("%s: %v", name, err)
	}
	took := time.Since(began).Round(100 * time.Millisecond)
	w.awaitWhole()
	o := w.apps.Check(w.t, name)
	w.results[name] = append(w.results[name], o)
	w.fullSyncs += w.syncs.countNew(w.servers)
	fmt.Fprintf(os.Stdout, workRow, began.UTC().Format(time.TimeOnly), name, took, columns(o),
		w.epoch()-w.firstEpoch, w.fullSyncs)
}

// syncCounter has each server's last sync_full.
type syncCounter map[*node]int

// countNew returns how many full syncs the servers have served since the last call.
func (c syncCounter) countNew(servers []*node) (count int) {
	for _, n := range servers {
		served, err := strconv.Atoi(n.info("stats")["sync_full"])
		if err != nil {
			n.t.Fatalf("%s: %v", n.name, err)
		}
		count += max(served-c[n], 0) // A restart resets the counter.
		c[n] = served
	}
	return count
}

const (
	valueBytes        = 1 << 10
	valuesPerMegabyte = 1 << 20 / valueBytes
)

// fill writes as many values as -megabytes says.
func fill(ctx context.Context, client *redis.Client) error {
	values := make([]byte, 1<<20)
	for megabyte := range *megabytes {
		if err := storeValues(ctx, client, megabyte*valuesPerMegabyte, values); err != nil {
			return err
		}
	}
	return nil
}

// storeValues writes a buffer's worth of values that cannot be compressed. Their keys are numbered from first, and wrap
// around at -megabytes.
func storeValues(ctx context.Context, client *redis.Client, first int, buffer []byte) error {
	_, _ = rand.Read(buffer) // It never fails.
	pipeline := client.Pipeline()
	for value := range slices.Chunk(buffer, valueBytes) {
		pipeline.Set(ctx, fmt.Sprint("data:", (first+pipeline.Len())%(*megabytes*valuesPerMegabyte)), value, 0)
	}
	_, err := pipeline.Exec(ctx)
	return err
}

func (w *heavyWork) replaceReplica() error {
	replica := machine{w.t, w.nextReplica().container}
	replica.run("systemctl stop valkey-server; rm -r /var/lib/valkey/*; systemctl start valkey-server")
	w.awaitWhole()
	return nil
}

// rewrite has all servers rewrite their AOF at once.
func (w *heavyWork) rewrite() error {
	for _, n := range w.servers {
		// The reply begins like this also if an automatic rewrite is under way.
		wantTexts(w.t, n.ask("bgrewriteaof"), "Background append only file rewriting")
	}
	return w.awaitRewrites()
}

func (d *deployment) awaitRewrites() error {
	for _, n := range d.servers {
		var info map[string]string
		await(d.t, 10*time.Minute, n.name+" ends its rewrite", func() bool {
			info = n.info("persistence")
			return info["aof_rewrite_in_progress"] == "0" && info["aof_rewrite_scheduled"] == "0"
		})
		if info["aof_last_bgrewrite_status"] != "ok" {
			return fmt.Errorf("the rewrite of %s has failed", n.name)
		}
	}
	return nil
}

func (w *heavyWork) listKeys() error { return w.client.Keys(w.t.Context(), "*").Err() }

// runScript calls a command on a key, and then keeps the primary busy for two seconds. TIME stands still in a script.
func (w *heavyWork) runScript(command string) error {
	const script = `
		local reply = redis.call(ARGV[1], KEYS[1])
		local began = os.clock()
		while os.clock() < began + 2 do end
		return reply`
	return w.client.Eval(w.t.Context(), script, []string{"scripts"}, command).Err()
}

func (w *heavyWork) delayPackets() (lift func()) {
	var hosts []*lab.Host
	for _, n := range w.servers {
		hosts = append(hosts, n.host())
	}
	repair, err := lab.Delay(hosts)
	noError(w.t, err)
	return func() { noError(w.t, repair()) }
}

// limitCPU gives each machine half a core: 50 ms in every 100 ms.
func (w *heavyWork) limitCPU() (lift func()) {
	setQuota := func(microseconds string) {
		for _, n := range w.servers {
			docker(w.t, "update", "--cpu-period=100000", "--cpu-quota="+microseconds, n.container)
		}
	}
	setQuota("50000")
	return func() { setQuota("-1") }
}
