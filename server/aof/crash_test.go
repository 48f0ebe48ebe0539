package aof_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/server/aof"
)

const (
	folder = "appendonlydir"
	stem   = "appendonly.aof"
)

// rig drives a log whose writes are SADD 1, SADD 2, …, so the data is a set of numbers. The log's content is correct if
// it is 1 to n without a gap, where n is at least what was promised as durable and at most what was appended.
type rig struct {
	t      testing.TB
	fs     vfs.FS
	log    *aof.Log
	policy aof.Policy
	synced chan struct{}
	lines  []string
	// keep makes a finished rewrite leave the replaced parts in the manifest, as history.
	keep bool

	// keepReplaced makes a rewrite call KeepReplaced.
	keepReplaced bool

	// mu guards lines and the fields below, which the log's background goroutine reads too.
	mu       sync.Mutex
	appended int64
	// kept is the last number on disk when the log was turned off. A restart loads the numbers up to it, until a rewrite
	// has written a new base file.
	kept int64
	now  time.Time
}

// died is the value with which the rig's Fatal panics instead of ending the process.
type died struct{ error }

func newRig(t testing.TB, fsys vfs.FS, policy aof.Policy) *rig {
	t.Helper()
	r := &rig{t: t, fs: fsys, policy: policy, now: time.Unix(1_700_000_000, 0), synced: make(chan struct{}, 1000)}
	r.log = aof.New(aof.Options{
		FS: fsys, Folder: folder, Name: stem,
		Log: func(_ bool, line string) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.lines = append(r.lines, line)
		},
		Fatal:  func(err error) { panic(died{err}) },
		Synced: func() { r.synced <- struct{}{} },
		Now: func() time.Time {
			r.mu.Lock()
			defer r.mu.Unlock()
			return r.now
		},
	})
	r.log.SetPolicy(policy)
	return r
}

// pass advances the rig's clock by d.
func (r *rig) pass(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.now = r.now.Add(d)
}

// add appends the next number and commits.
func (r *rig) add() {
	r.mu.Lock()
	r.appended++
	n := r.appended
	r.mu.Unlock()
	r.log.Append(int(n/7%3), number(n))
	r.log.Mark(place(n))
	r.log.Commit()
}

// place returns the replication position after the n-th number.
func place(n int64) aof.Position {
	return aof.Position{ID: strings.Repeat("0123456789", 4), Offset: n, DB: int(n / 7 % 3)}
}

func number(n int64) []byte { return resp.AppendCommand(nil, "SADD", strconv.FormatInt(n, 10)) }

// base returns a function that writes the numbers up to n as a base. Like a snapshot, it renames the file into place
// once it is complete.
func (r *rig) base(n int64) func(folder, name string) error {
	return func(folder, name string) error {
		f, err := r.fs.Create(folder+"/temp-base", 0o666)
		if err != nil {
			return err
		}
		for i := int64(1); i <= n && err == nil; i++ {
			_, err = f.Write(number(i))
		}
		if err == nil {
			err = f.Sync()
		}
		if err = errors.Join(err, f.Close()); err == nil {
			err = r.fs.Rename(folder+"/temp-base", folder+"/"+name)
		}
		return err
	}
}

// start loads the existing files and opens the log.
func (r *rig) start() error {
	if err := r.log.Open(); err != nil {
		return err
	}
	n, err := loaded(r.fs, r.log)
	if err != nil {
		return err
	}
	r.mu.Lock()
	r.appended = n
	r.mu.Unlock()
	r.log.Mark(place(n))
	return r.log.Start(aof.FormatCommands, r.base(n))
}

// rewrite runs a whole rewrite, and appends writes between all of its steps.
func (r *rig) rewrite(starts bool) error {
	w, err := r.log.Begin(aof.FormatCommands, starts)
	if err != nil {
		return err
	}
	if !starts {
		r.add()
	}
	w.Switch(place(r.appended))
	cut := r.appended
	r.add()
	r.add()
	err = r.base(cut)(folder, w.BaseName())
	r.add()
	if err == nil && r.keepReplaced {
		_ = w.KeepReplaced(r.fs, aof.Ending{Restored: true, Continued: !starts}) // The rewrite continues even if this fails.
	}
	if err == nil {
		err = w.Finish(r.keep)
	}
	if err != nil {
		w.Abort()
		return err
	}
	r.add()
	return nil
}

// loaded returns the n for which the log on disk holds the numbers 1 to n, or an error. It cuts a torn end off the last
// part.
func loaded(fsys vfs.FS, l *aof.Log) (n int64, err error) {
	parts, err := l.Parts()
	if err != nil {
		return 0, err
	}
	for i, p := range parts {
		f, err := fsys.Open(l.Path(p.Part))
		if err != nil {
			return 0, err
		}
		r := aof.NewReader(f, 0)
		var b aof.Batch
		db := int64(0)
		for err == nil {
			err = r.Next(&b)
			notes := b.Notes
			for i, c := range b.Commands {
				for ; len(notes) > 0 && notes[0].Before <= i; notes = notes[1:] {
					if notes[0].Position != place(n) {
						return 0, fmt.Errorf("%s: %d noted where %d ends", p.Name, notes[0].Offset, n)
					}
				}
				got, _ := strconv.ParseInt(string(c.Argv[1]), 10, 64)
				switch {
				case bytes.Equal(c.Argv[0], []byte("SELECT")):
					db = got
					continue
				case got != n+1:
					return 0, fmt.Errorf("%s: %d follows %d", p.Name, got, n)
				case p.Kind == aof.Increment && db != got/7%3:
					return 0, fmt.Errorf("%s: %d is in database %d", p.Name, got, db)
				}
				n = got
			}
			for _, note := range notes {
				if note.Position != place(n) {
					return 0, fmt.Errorf("%s: %d noted at the end, where %d ends", p.Name, note.Offset, n)
				}
			}
		}
		f.Close()
		switch {
		case errors.Is(err, aof.ErrTruncated) && i == len(parts)-1:
			if err := l.Truncate(p.Part, r.Offset(), datafile.Ordered); err != nil {
				return 0, err
			}
		case !errors.Is(err, io.EOF):
			return 0, fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return n, nil
}

// survives checks that the files left by a crash are correct, and that the log can continue from them.
func survives(t testing.TB, left *vfs.Mem, promised, appended int64, what string) {
	t.Helper()
	r := newRig(t, left, aof.Always)
	defer r.log.Close()
	if err := r.start(); err != nil {
		t.Errorf("%s: %v\n%s", what, err, manifest(left))
		return
	}
	if r.appended < promised || r.appended > appended {
		t.Errorf("%s: %d of %d to %d are there\n%s", what, r.appended, promised, appended, manifest(left))
		return
	}
	r.add()
	if err := r.rewrite(false); err != nil {
		t.Errorf("%s: %v", what, err)
		return
	}
	again := newRig(t, left, aof.Always)
	defer again.log.Close()
	if err := again.start(); err != nil || again.appended != r.appended {
		t.Errorf("%s: then %d of %d, %v\n%s", what, again.appended, r.appended, err, manifest(left))
	}
}

func manifest(fsys vfs.FS) string {
	names, _ := fsys.ReadDir(folder)
	text, _ := vfs.ReadFile(fsys, folder+"/"+stem+".manifest", 1<<20)
	return fmt.Sprintf("%s%v", text, names)
}

// scenario takes a log through its whole life. The log starts from an old single-file AOF or from nothing. It is
// written, rewritten, turned off and on, and then rewritten so that the replaced files are kept for a while.
func (r *rig) scenario() error {
	if err := r.start(); err != nil {
		return err
	}
	for range 3 {
		r.add()
		r.second()
		r.add()
		if err := r.rewrite(false); err != nil {
			return err
		}
		r.second()
	}
	if err := r.log.Stop(); err != nil {
		return err
	}
	r.mu.Lock()
	r.kept = r.appended
	r.appended += 2 // These two writes happen while the log is off, so they are not promised to be durable.
	r.mu.Unlock()
	if err := r.rewrite(true); err != nil {
		return err
	}
	r.keep = true
	r.add()
	if err := r.rewrite(false); err != nil {
		return err
	}
	return r.log.RemoveHistory()
}

// second advances the clock until an Everysec fsync is due, and waits for that fsync.
func (r *rig) second() {
	if r.policy != aof.Everysec {
		return
	}
	r.pass(1500 * time.Millisecond)
	r.log.Commit()
	<-r.synced
	for len(r.synced) > 0 {
		<-r.synced
	}
}

func oldFile(t testing.TB, m *vfs.Mem, numbers int64) {
	t.Helper()
	f, err := m.Create(stem, 0o666)
	for i := int64(1); i <= numbers && err == nil; i++ {
		_, err = f.Write(number(i))
	}
	if err = errors.Join(err, f.Sync(), f.Close(), m.SyncDir(".")); err != nil {
		t.Fatal(err)
	}
}

func TestCrashAtEveryStep(t *testing.T) {
	for name, policy := range map[string]aof.Policy{"always": aof.Always, "everysec": aof.Everysec, "no": aof.Never} {
		for _, old := range []int64{0, 5} {
			t.Run(fmt.Sprintf("%s/%d", name, old), func(t *testing.T) {
				m := vfs.NewMem()
				if old > 0 {
					oldFile(t, m, old)
				}
				var r *rig
				steps := 0
				var one sync.Mutex
				// Simulate a power cut before every operation, several times, with different random parts of the unsynced data
				// surviving.
				check := func(op, name string) error {
					one.Lock()
					defer one.Unlock()
					steps++
					synced := r.log.Synced() // Not under r.mu: the log takes r.mu to read the clock while it holds its lock.
					r.mu.Lock()
					promised := max(synced, old, r.kept)
					r.mu.Unlock()
					for seed := range uint64(3) {
						left := m.CrashClone(seed * uint64(steps))
						r.mu.Lock()
						appended := r.appended
						r.mu.Unlock()
						what := fmt.Sprintf("before step %d, %s %s, seed %d", steps, op, name, seed)
						survives(t, left, promised, max(appended, old), what)
					}
					return nil
				}
				r = newRig(t, vfstest.NewWatched(m, check), policy)
				if err := r.scenario(); err != nil {
					t.Fatal(err)
				}
				all := r.appended
				if err := r.log.Close(); err != nil {
					t.Fatal(err)
				}
				survives(t, m.CrashClone(0), all, all, "after Close")
				if steps < 60 {
					t.Errorf("only %d steps", steps)
				}
			})
		}
	}
}

// TestFailAtEveryStep fails the N-th operation, N = 1, 2, …. No write that was promised may be lost, and none at all if
// the process survives.
func TestFailAtEveryStep(t *testing.T) {
	for name, policy := range map[string]aof.Policy{"always": aof.Always, "no": aof.Never} {
		t.Run(name, func(t *testing.T) {
			for n := 1; ; n++ {
				m := vfs.NewMem()
				oldFile(t, m, 3)
				faulty := vfstest.NewFaulty(m, n, syscall.ENOSPC)
				r := newRig(t, faulty, policy)
				promised, all, ended := failing(r)
				what := fmt.Sprintf("fault %d", n)
				if ended && policy != aof.Always {
					t.Fatalf("%s ended the process", what)
				}
				survives(t, m.CrashClone(0), promised, all, what)
				survives(t, m.CrashClone(uint64(n)), promised, all, what)
				if !faulty.Hit() {
					if n < 40 {
						t.Errorf("only %d operations", n)
					}
					return
				}
			}
		})
	}
}

// failing drives a log through writes and rewrites while file operations fail. Like a server, it carries on after a
// failure, and retries a failed start.
func failing(r *rig) (promised, all int64, ended bool) {
	const old = 3
	defer func() {
		if p := recover(); p != nil {
			if _, ok := p.(died); !ok {
				panic(p)
			}
			promised = max(r.acked(), old)
			all = max(r.appended, old)
			ended = true
		}
	}()
	for r.start() != nil {
	}
	for range 2 {
		r.add()
		if r.rewrite(false) != nil {
			r.add()
		}
	}
	r.log.Commit()
	if r.log.Close() != nil {
		return old, r.appended, false
	}
	return r.appended, r.appended, false
}

// acked returns the last number whose Commit returned, assuming that the next Commit killed the process.
func (r *rig) acked() int64 { return r.appended - 1 }
