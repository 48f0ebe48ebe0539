package replay

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/place"
	"valkey/cli/report"
	"valkey/server/aof"
)

// The stored archive has three bases. It begins with one key, and gains one in each of its last four seconds.
const (
	stored      = "testdata/format1"
	first, last = 1798901503, 1798901509
)

func keysAt(second int64) int { return 1 + int(max(second-(last-4), 0)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, folder string) (*Reader, *strings.Builder) {
	t.Helper()
	p, err := place.Open(folder, place.S3Options{})
	must(t, err)
	all, err := catalog.Open(t.Context(), p, "")
	must(t, err)
	out := new(strings.Builder)
	return &Reader{Catalog: all, UI: report.NewConsole(out)}, out
}

// restore replays a second, and fails the test if that gives other keys.
func restore(t *testing.T, folder string, second int64) error {
	t.Helper()
	r, out := open(t, folder)
	choice, err := r.Choose(t.Context(), Request{At: second})
	if err != nil {
		return err
	}
	got, err := r.Dump(t.Context(), choice, nil, "")
	if err == nil && got.Keys != keysAt(second) {
		t.Errorf("second %d has %d keys, not %d:\n%s", second, got.Keys, keysAt(second), out)
	}
	return err
}

func TestFormat1(t *testing.T) {
	for second := int64(first); second <= last; second++ {
		must(t, restore(t, stored, second))
	}
	for outside, nearest := range map[int64]int64{first - 1: first, last + 1: last} {
		if err := restore(t, stored, outside); err == nil || !strings.HasSuffix(err.Error(), aof.FormatTime(nearest)) {
			t.Errorf("second %d gives %v", outside, err)
		}
	}
	r, _ := open(t, stored)
	must(t, r.Verify(t.Context(), Request{}, t.TempDir()))
	choice, err := r.Choose(t.Context(), Request{})
	must(t, err)
	if users, err := r.Users(t.Context(), choice); !strings.HasPrefix(users, "user default on nopass") {
		t.Errorf("the users are %q: %v", users, err)
	}
}

// TestEncryptedFormat1 reads what release 0.8.0 has stored with --recipient: one key in the base, and one in the log.
func TestEncryptedFormat1(t *testing.T) {
	r, _ := open(t, stored+"-encrypted")
	must(t, r.Keys.Add(stored+"-encrypted.identity"))
	must(t, r.Verify(t.Context(), Request{}, t.TempDir()))
	choice, err := r.Choose(t.Context(), Request{})
	must(t, err)
	got, err := r.Dump(t.Context(), choice, nil, "")
	must(t, err)
	if users, err := r.Users(t.Context(), choice); got.Keys != 2 || !strings.HasPrefix(users, "user default on") {
		t.Errorf("there are %d keys, and the users are %q: %v", got.Keys, users, err)
	}
}

// TestBundlesAndNotes reads an archive that gains a key every 290 s, and whose clock steps back after the last.
func TestBundlesAndNotes(t *testing.T) {
	const start, step = 1_700_000_000, 290
	for _, c := range []struct {
		want Request
		keys int
	}{
		{Request{At: start + step - 1}, 2}, {Request{At: start + step}, 3}, {Request{At: start + 8*step}, 10},
		{Request{At: start + 15*step}, 17}, {Request{At: start + 15*step, Later: true}, 18},
	} {
		r, _ := open(t, stored+"-bundles")
		choice, err := r.Choose(t.Context(), c.want)
		must(t, err)
		if got, err := r.Dump(t.Context(), choice, nil, ""); err != nil || got.Keys != c.keys {
			t.Errorf("%+v gives %d keys, not %d: %v", c.want, got.Keys, c.keys, err)
		}
	}
}

func TestReplayLeavesAServerItsMemory(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		free, own int
		goesOn    bool
	}{{900 * mb, 5000 * mb, true}, {700 * mb, 5000 * mb, false}, {100 * mb, 50 * mb, true}} {
		r, _ := open(t, stored)
		r.Guard = &Guard{room: func() (int, int, int) { return 8000 * mb, c.free, c.own }}
		choice, err := r.Choose(t.Context(), Request{})
		must(t, err)
		_, err = r.Dump(t.Context(), choice, nil, "")
		if (err == nil) != c.goesOn || err != nil && !strings.HasPrefix(err.Error(), "the replay has taken") {
			t.Errorf("%+v gives %v", c, err)
		}
	}
}

func TestFutureTimeIsCalledSo(t *testing.T) {
	if err := restore(t, stored, time.Now().Unix()+3600); err == nil || !strings.Contains(err.Error(), "future") {
		t.Errorf("it gives %v", err)
	}
}

var goodTime = regexp.MustCompile(`nearest good times? (?:is|are) (\S+ \S+ \S+)`)

func TestEachFaultIsNamed(t *testing.T) {
	faults := map[string]func(string) error{
		"missing": os.Remove,
		"cut":     func(file string) error { return os.Truncate(file, 30) },
	}
	dumps, _ := fs.Glob(os.DirFS(stored), "*/bases/*.rdb.zst")
	segments, _ := fs.Glob(os.DirFS(stored), "*/log/*/*")
	// The first segment precedes all bases, and nothing tells that the last has ever existed.
	for _, name := range append(dumps, segments[1:len(segments)-1]...) {
		for kind, cause := range faults {
			offset := path.Base(name)[:19]
			t.Run(kind+" "+offset, func(t *testing.T) {
				folder := t.TempDir()
				must(t, os.CopyFS(folder, os.DirFS(stored)))
				must(t, cause(filepath.Join(folder, name)))
				r, _ := open(t, folder)
				if err := r.Verify(t.Context(), Request{}, t.TempDir()); err == nil || !strings.Contains(err.Error(), offset) {
					t.Errorf("verify says %v", err)
				}
				for _, second := range []int64{first + 1, last - 1} {
					if err := restore(t, folder, second); err != nil {
						checkAdvice(t, folder, offset, err.Error())
					}
				}
			})
		}
	}
}

func checkAdvice(t *testing.T, folder, offset, refusal string) {
	t.Helper()
	advice := goodTime.FindStringSubmatch(refusal)
	if advice == nil || !strings.Contains(refusal, offset) {
		t.Fatalf("the refusal is: %s", refusal)
	}
	at, err := aof.ParseTime(advice[1], time.Now())
	must(t, err)
	must(t, restore(t, folder, at.Unix()))
}

func TestVerifyTellsExpiryFromLoss(t *testing.T) {
	folder := t.TempDir()
	must(t, os.CopyFS(folder, os.DirFS(stored)))
	r, _ := open(t, folder)
	c := r.Catalog.Chains[0]
	e, err := c.Expiry(t.Context(), 1)
	must(t, err)
	must(t, e.Delete(t.Context()))
	must(t, r.Verify(t.Context(), Request{}, t.TempDir()))

	must(t, os.RemoveAll(filepath.Join(folder, c.Name, "log")))
	r, _ = open(t, folder)
	if err := r.Verify(t.Context(), Request{}, t.TempDir()); err == nil {
		t.Error("an archive without segments is sound")
	}
}
