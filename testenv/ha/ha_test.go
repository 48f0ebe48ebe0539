package ha_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// programs creates a folder with empty files that have the programs' names.
func programs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"valkey-server", "valkey-sentinel"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// TestOpen finds a fleet again by its folder, and refuses a state file that does not describe a fleet.
func TestOpen(t *testing.T) {
	dir, bin := t.TempDir(), programs(t)
	if _, err := ha.Open(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an empty folder: %v", err)
	}
	f, err := ha.Create(dir, ha.Options{Servers: bin, Sentinels: bin, DownAfter: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	again, err := ha.Open(dir)
	if err != nil || !reflect.DeepEqual(again, f) {
		t.Errorf("opened %+v (%v), created %+v", again, err, f)
	}
	ports := map[string]bool{}
	for _, n := range f.All() {
		ports[n.Addr] = true
		if f.Alive(n) {
			t.Errorf("%s runs", n.Name)
		}
	}
	if len(ports) != 6 || len(f.SentinelAddrs()) != 3 {
		t.Errorf("addresses %v", ports)
	}
	conf, err := os.ReadFile(filepath.Join(dir, "sentinel-2", "node.conf"))
	if err != nil || !strings.Contains(string(conf), "sentinel down-after-milliseconds mymaster 1000\n") {
		t.Errorf("a sentinel has %q (%v)", conf, err)
	}
	if err := os.WriteFile(filepath.Join(dir, "fleet.json"), []byte("{}"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := ha.Open(dir); err == nil {
		t.Error("a fleet of nobody is opened")
	}
	if _, err := ha.Create(dir, ha.Options{Servers: bin, Sentinels: t.TempDir()}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a program: %v", err)
	}
}

// TestAlive checks that an unrelated process with a node's pid is not mistaken for the node.
func TestAlive(t *testing.T) {
	bin := programs(t)
	f, err := ha.Create(t.TempDir(), ha.Options{Servers: bin, Sentinels: bin})
	if err != nil {
		t.Fatal(err)
	}
	f.Servers[0].PID = os.Getpid()
	if f.Alive(f.Servers[0]) {
		t.Error("this test is taken for a server")
	}
}

// TestFleetsShareNoPort creates 30 fleets. The kernel picks free ports from only some 7,000, so two of the fleets would
// get the same port if ports were not reserved.
func TestFleetsShareNoPort(t *testing.T) {
	bin, owners := programs(t), map[string]string{}
	for range 30 {
		f, err := ha.Create(t.TempDir(), ha.Options{Servers: bin, Sentinels: bin, HTTP: true, Shipped: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range f.All() {
			for _, addr := range []string{n.Addr, n.HTTP} {
				if owner, taken := owners[addr]; taken && addr != "" {
					t.Fatalf("%s is given to %s and to %s", addr, owner, f.Log(n))
				}
				owners[addr] = f.Log(n)
			}
		}
	}
}

// TestChosenPortsAreReserved checks that fixed ports, which may lie in the kernel's ephemeral range, are never handed
// out as free ports. It asks for so many that one would collide without the reservation.
func TestChosenPortsAreReserved(t *testing.T) {
	const first = 13001 // The sentinels get 33001 and above.
	var chosen []int
	for i := range 100 {
		ports, err := ha.ChoosePorts(first + 10*i)
		if err != nil {
			t.Fatal(err)
		}
		chosen = append(chosen, ports...)
	}
	for range 300 {
		if port := testenv.Port(t); slices.Contains(chosen, port) {
			t.Fatalf("the chosen port %d is handed out again", port)
		}
	}
}
