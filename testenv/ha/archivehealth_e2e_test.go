//go:build e2e

package ha_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"valkey/archive/object"
	"valkey/testenv"
	"valkey/testenv/fakes3"
	"valkey/testenv/ha"
)

// awaitRecord waits until each sentinel's record of the primary has a text, or with isWanted unset until none has.
func awaitRecord(t *testing.T, f *ha.Fleet, text string, isWanted bool) {
	t.Helper()
	testenv.Eventually(t, testenv.Patience, fmt.Sprintf("the sentinels saying %q: %t", text, isWanted), func() bool {
		return !slices.ContainsFunc(f.Sentinels, func(s *ha.Node) bool {
			record, err := ha.Ask(s, time.Second, "SENTINEL", "MASTER", f.Name())
			return err != nil || strings.Contains(fmt.Sprint(record), text) != isWanted
		})
	})
}

func TestArchiveIsExpectedAfterARestartOfEverything(t *testing.T) {
	t.Parallel()
	op, a := newOperator(t, ha.Options{Strict: true}, nil), inFolder(t)
	archiver := a.start(op.Fleet)
	a.await(op.Fleet)
	awaitRecord(t, op.Fleet, "archives", true)
	archiver.Kill()
	restart := func() {
		op.check(op.Kill(syscall.SIGKILL, op.All()...))
		for _, n := range op.All() {
			op.check(op.Start(n))
		}
	}
	restart()
	op.awaitReply(op.Settle(t), "archive_age_seconds", "INFO")
	op.prints("warning: an archive is expected, but no archiver has reached", "status")
	awaitRecord(t, op.Fleet, "[archive]", true)

	op.check(a.command("forget", sentinelsOf(op.Fleet)).Run())
	awaitRecord(t, op.Fleet, "archive", false)
	restart()
	op.Settle(t)
	awaitRecord(t, op.Fleet, "archive", false)
}

func TestShardForgetsAnArchiveOnlyWithTheOthers(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	a, unreached := inFolder(t), c.Shards[1].Settle(t)
	op.ask(unreached, "ACL", "SETUSER", "default", "-psync", "-sync")
	archiver := a.start(op.Fleet)
	a.await(op.Fleet)
	op.awaitReply(unreached, "unheard=1", "INFO")
	forget := func() string {
		out, err := a.command("forget", sentinelsOf(op.Fleet)).CombinedOutput()
		op.check(err)
		return string(out)
	}
	if out := forget(); !strings.Contains(out, "still expects") {
		t.Errorf("while the archiver runs, it gives:\n%s", out)
	}
	op.awaitReply(unreached, "unheard=1", "INFO")
	archiver.Stop(t)
	forget()
	testenv.Eventually(t, testenv.Patience, "the shard expecting no archive", func() bool {
		return !strings.Contains(op.ask(unreached, "INFO"), "archive0")
	})
}

func TestArchiverFindsDamageAndTakesABase(t *testing.T) {
	t.Parallel()
	op, a := newOperator(t, ha.Options{Strict: true}, nil), inFolder(t)
	a.start(op.Fleet, "--check-every=1s")
	a.await(op.Fleet)
	primary := op.Settle(t)
	op.awaitReply(primary, "archive_proven_age_seconds", "INFO")
	op.prints("was read back", "status")
	dumps, _ := filepath.Glob(filepath.Join(a.place, "*", "bases", "*.rdb.zst"))
	op.check(os.WriteFile(dumps[0], []byte("damage"), 0o600))
	op.awaitReply(primary, "archive_faults:0\r\narchive_past_faults:1", "INFO")
	op.prints("older objects are missing or damaged", "status")
	a.await(op.Fleet)
	a.read("dump", "--users=users.acl", "out.rdb")
}

func TestArchiveHasNoGapAfterTwoFailovers(t *testing.T) {
	t.Parallel()
	op, a := newOperator(t, ha.Options{Strict: true}, nil), inFolder(t)
	archiver := a.start(op.Fleet)
	a.await(op.Fleet)
	archiver.Stop(t)
	for range 2 {
		op.prints("", "hand-over", op.Settle(t).Addr)
	}
	a.start(op.Fleet)
	a.await(op.Fleet)
	a.hasOneUnbrokenChain()
}

func TestSlowPlaceGetsBundles(t *testing.T) {
	t.Parallel()
	f, primary, _ := retainingFleet(t, 1, "")
	var hasBundle atomic.Bool
	service := fakes3.Start(t, fakes3.Options{Wrap: func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/log/") {
				_ = testenv.Pause(r.Context(), 2*time.Second) // The request fails if this does.
				hasBundle.CompareAndSwap(false, strings.HasSuffix(r.URL.Path, ".bundle"))
			}
			next.ServeHTTP(w, r)
		})
	}})
	a := archive{t, "s3://" + fakes3.Bucket + "/fleet", service.Env()}
	a.start(f.Fleet)
	a.await(f.Fleet)
	says(t, primary, "1", "INCR", "n")
	if got := fmt.Sprint(a.open("--at", a.await(f.Fleet)).Do("GET", "n")); got != "1" {
		testenv.Lost(t, "the archive has %s", got)
	}
	a.hasOneUnbrokenChain()
	a.read("verify")
	if !hasBundle.Load() {
		t.Error("each second has had a request of its own, which cannot keep up")
	}
}

func TestListingMayOutlastTheServersTimeout(t *testing.T) {
	t.Parallel()
	op := newOperator(t, ha.Options{Strict: true}, nil)
	op.ask(op.Settle(t), "CONFIG", "SET", "timeout", 1)
	service := fakes3.Start(t, fakes3.Options{Wrap: func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Get("prefix") == "fleet/" {
				_ = testenv.Pause(r.Context(), 3*time.Second) // The request fails if this does.
			}
			next.ServeHTTP(w, r)
		})
	}})
	a := archive{t, "s3://" + fakes3.Bucket + "/fleet", service.Env()}
	a.start(op.Fleet)
	a.await(op.Fleet)
}

func TestVerifyWarnsOfAShardThatEndsEarly(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	a := inFolder(t)
	archiver := a.start(op.Fleet)
	a.await(c.Shards...)
	segments := func() []string {
		files, _ := filepath.Glob(filepath.Join(a.place, c.Shards[1].Name()+"-*", "log", "*", "*"))
		return files
	}
	early := segments()
	op.check(testenv.Pause(t.Context(), (object.IdleSeconds+4)*time.Second))
	a.await(c.Shards...)
	archiver.Stop(t)
	for _, file := range segments()[len(early):] {
		op.check(os.Remove(file))
	}
	if out := a.read("verify"); !strings.Contains(out, "before the others") {
		t.Errorf("verify says:\n%s", out)
	}
}

func TestUnarchivedShardIsNoticed(t *testing.T) {
	t.Parallel()
	op, c := startRecordedCluster(t, 2)
	a := inFolder(t)
	archiver := a.start(op.Fleet)
	a.await(c.Shards...)
	a.read("verify")
	a.read("verify", "--spool", "/proc") // No file can be made there, as on a read-only root.
	archiver.Stop(t)
	chains, _ := filepath.Glob(filepath.Join(a.place, c.Shards[1].Name()+"-*"))
	op.check(os.RemoveAll(chains[0]))
	if out, err := a.try("verify"); err == nil || !strings.Contains(out, "each slot exactly once") {
		t.Errorf("verify gives %v:\n%s", err, out)
	}
}
