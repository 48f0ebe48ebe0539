package tasks

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/store/rdb/rdbcheck"
)

func TestRestoreNeedsRoomOnEveryDisk(t *testing.T) {
	for _, c := range []struct {
		reply           string
		staged, refused bool
	}{
		{":999", false, true}, {":1000", false, false}, {":1999", true, true}, {":2000", true, false},
		{":-1", true, false}, {"-ERR syntax error", false, false},
	} {
		server := fakeServer(t, "", map[string]string{
			"COMMAND INFO": "*1\r\n*1\r\n+loadrdb", "LOADRDB FITS": ":1", "LOADRDB " + spaceForData: c.reply,
		})
		u := &upload{runner: quietRunner(t), fleet: &fleet{primary: server}}
		u.opts.inPlace = c.staged
		u.input = &dumps.Input{Dump: &dumps.Dump{Report: &rdbcheck.Report{}}}
		u.input.Bytes = 1000
		if err := u.prepare(); (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestRestoreAsksBeforeItLoadsInPlace covers a file that fits beside the data by the estimate, but not in fact.
func TestRestoreAsksBeforeItLoadsInPlace(t *testing.T) {
	for consent, want := range map[bool]string{false: "add --yes", true: "the file is staged"} {
		primary := fakeServer(t, "", map[string]string{
			"LOADRDB BEGIN": "-ERR [no-room-beside]", "LOADRDB STAGE": "-ERR the file is staged",
		})
		u := &upload{runner: quietRunner(t), fleet: &fleet{primary: primary}, canStage: true}
		u.input = &dumps.Input{Dump: &dumps.Dump{Report: &rdbcheck.Report{}}}
		u.ui.Yes = consent
		err := u.load(t.Context())
		u.end()
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("with consent %t: got %v, want %q", consent, err, want)
		}
	}
}

// TestRestoreGivesUpOnFailingSyncs checks that a restore gives up on repeated full syncs, even though the replica is
// busy syncing at every poll.
func TestRestoreGivesUpOnFailingSyncs(t *testing.T) {
	var syncs atomic.Int64
	primary := fakeNode(t, "server", func(string) string {
		if syncs.Add(2) > 100 {
			return "-ERR the task still waits\r\n"
		}
		return bulk(fmt.Sprintf("role:master\r\nmaster_replid:new\r\nsync_full:%d\r\n", syncs.Load()))
	})
	replica := fakeNode(t, "server", func(string) string { return bulk("role:slave\r\nmaster_sync_in_progress:1\r\n") })
	u := &upload{runner: quietRunner(t), fleet: &fleet{primary: primary, replicas: []*remote.Node{replica}}}
	u.wait.timeout, u.status = time.Hour, map[string]string{"replid": "new"}
	if err := u.awaitCopies(t.Context()); err == nil || !strings.Contains(err.Error(), "full syncs keep failing") {
		t.Errorf("the task ends with: %v", err)
	}
}

// committedUpload returns an upload of a 1000-byte file, whose primary has already switched to the restored data.
func committedUpload(t *testing.T, neededReplicas string, replicas ...*remote.Node) *upload {
	t.Helper()
	primary := fakeServer(t, "role:master master_replid:new", map[string]string{
		"CONFIG GET min": "*2\r\n+min-slaves-to-write\r\n+" + neededReplicas,
	})
	u := &upload{runner: quietRunner(t), fleet: &fleet{primary: primary, replicas: replicas}}
	u.input = &dumps.Input{Dump: &dumps.Dump{Report: &rdbcheck.Report{}}}
	u.input.Bytes = 1000
	u.wait.timeout = time.Hour
	u.status = map[string]string{"replid": "new"}
	return u
}

func TestRestoreMeetsADiskThatHasFilled(t *testing.T) {
	for needed, goesOn := range map[string]bool{"1": true, "2": false} {
		full := fakeServer(t, "master_link_status:down master_sync_in_progress:0", map[string]string{"LOADRDB": ":999"})
		u := committedUpload(t, needed, full, fakeServer(t, "master_link_status:up master_replid:new", nil))
		err := u.awaitCopies(t.Context())
		namesDisk := strings.Contains(fmt.Sprint(err), full.String()+" has 999 bytes free on its disk")
		if namesDisk == goesOn || slices.Contains(u.dir.absent, full) != goesOn || (u.checkStranded() == nil) != goesOn {
			t.Errorf("with %s needed replicas: %v, and %v are left out", needed, err, u.dir.absent)
		}
	}
}

func TestRestoreFallsBackOnlyWithoutLoss(t *testing.T) {
	const former = "master_link_status:down master_sync_in_progress:0 master_replid:old master_repl_offset:7 "
	for _, c := range []struct {
		needed, second string
		held, want     bool
	}{
		{"1", former, true, true},
		{"0", former, true, false},
		{"1", former, false, false},
		{"1", former + "master_repl_offset:6", true, false},
		{"1", former + "master_replid:other", true, false},
		{"1", former + "aof_enabled:1", true, false},
		{"2", "master_link_status:up master_replid:new", true, false},
	} {
		short := map[string]string{"LOADRDB": ":999"}
		u := committedUpload(t, c.needed, fakeServer(t, former, short), fakeServer(t, c.second, short))
		u.heldAt = dumps.Position{ID: "old", Offset: 7}
		u.findLaggards()
		if c.held {
			u.owner = fakeServer(t, "", nil)
		}
		if got := u.canFallBack(); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}

func TestRestoreHoldsWritesOnlyWhileSomethingAdvances(t *testing.T) {
	replica := fakeServer(t, "master_sync_read_bytes:1", nil)
	u := committedUpload(t, "0", replica)
	s := &restore{runner: u.runner, uploads: []*upload{u}, hold: &hold{limit: time.Minute}}
	for i, step := range []struct {
		readBytes string
		stalled   bool
	}{{"1", false}, {"2", false}, {"2", true}} {
		replica.Info["master_sync_read_bytes"] = step.readBytes
		s.hold.movedAt = time.Now().Add(-time.Hour)
		if err := s.checkProgress(); errors.Is(err, errStalled) != step.stalled {
			t.Errorf("look %d: %v", i, err)
		}
	}
}

func TestShortStallLimitsTheWaitForAReplica(t *testing.T) {
	replica := fakeServer(t, "", nil)
	u := committedUpload(t, "0", replica)
	u.owner = fakeServer(t, "", nil)
	s := &restore{runner: u.runner, uploads: []*upload{u}}
	s.wait.maxStall = 4 * time.Second
	must(t, s.holdWrites(t.Context()))
	held := replica.Patience
	must(t, s.release(t.Context()))
	if held == 0 || held >= s.wait.maxStall || replica.Patience != 0 {
		t.Errorf("a replica may take %s during the hold, and %s after it", held, replica.Patience)
	}
}

func TestSilentLinkCountsAsDown(t *testing.T) {
	t.Parallel()
	f := &fleet{primary: fakeServer(t, "master_repl_offset:2", nil)}
	replica := fakeServer(t, "master_link_status:up slave_repl_offset:1 master_last_io_seconds_ago:5", nil)
	if err := f.checkReplica(replica); !errors.Is(err, errUnlinked) {
		t.Errorf("the replica is judged: %v", err)
	}
}
