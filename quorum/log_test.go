package quorum

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/quorum/core/wire"
)

// entry returns a log entry. The tests of the log file treat its data as opaque.
func entry(index, term uint64, data string) *pb.Entry {
	return &pb.Entry{Index: new(index), Term: new(term), Data: []byte(data)}
}

func hard(term, commit uint64) *pb.HardState {
	return &pb.HardState{Term: new(term), Vote: new(uint64(1<<62 | 7)), Commit: new(commit)}
}

func snapshot(index, term uint64, data string) *pb.Snapshot {
	return &pb.Snapshot{Data: []byte(data), Metadata: &pb.SnapshotMetadata{
		Index: new(index), Term: new(term), ConfState: &pb.ConfState{Voters: []uint64{1<<62 | 7}, AutoLeave: new(false)}}}
}

// story returns a typical sequence of a member's writes: its promise to join a group, the group's first state, entries,
// a new leader's replacements for some of them, and a snapshot.
func story() [][]wire.Batch {
	return [][]wire.Batch{
		{{Meta: &wire.Meta{MyID: "me", Group: 5, Raft: 1<<62 | 7, Founder: "you", Retired: []wire.GroupID{3}}, Fresh: true}},
		{{Snapshot: snapshot(1, 1, "first"), Hard: hard(1, 1)}},
		{{Entries: []*pb.Entry{entry(2, 1, "a"), entry(3, 1, "b")}}, {Hard: hard(1, 2)}},
		{{Entries: []*pb.Entry{entry(3, 2, "c"), entry(4, 2, "d")}, Hard: hard(2, 3)}},
		{{Snapshot: snapshot(3, 2, "second")}},
		{{Entries: []*pb.Entry{entry(5, 2, strings.Repeat("long", 300))}, Hard: hard(2, 5)}},
		{{Hard: hard(9, 5)}},
	}
}

// show formats a state as text, because its protobuf messages cannot be compared directly.
func show(s wire.State) string {
	return fmt.Sprintf("%+v | %v | %v | %v", s.Meta, s.Hard, s.Snapshot, s.Entries)
}

// states returns the state after each step of story, for a folder that was opened boot times.
func states(t *testing.T, boot uint64) []string {
	t.Helper()
	s := wire.State{Meta: wire.Meta{MyID: "me", Boot: boot}}
	out := []string{show(s)}
	for _, batches := range story() {
		for _, b := range batches {
			if b.Meta != nil {
				b.Meta.Boot = boot
			}
			if err := s.Apply(b); err != nil {
				t.Fatal(err)
			}
		}
		out = append(out, show(s))
	}
	return out
}

func write(l *diskLog, step int) error {
	batches := story()[step]
	for _, b := range batches {
		if b.Meta != nil {
			b.Meta.Boot = l.state.Meta.Boot
		}
	}
	return l.append(batches)
}

func reopen(t *testing.T, fsys vfs.FS) (string, int64) {
	t.Helper()
	l, cut, err := openLog(fsys, "q", "me")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.close() }() // Closing an in-memory file cannot fail.
	return show(l.state), cut
}

func TestLogSurvivesACrashAtEveryStep(t *testing.T) {
	want := states(t, 2)
	want[0] = strings.Replace(want[0], "Boot:1", "Boot:2", 1)
	for seed := range uint64(200) {
		mem := vfs.NewMem()
		l, _, err := openLog(mem, "q", "me")
		if err != nil {
			t.Fatal(err)
		}
		for step := range story() {
			before, _ := reopen(t, mem.CrashClone(seed))
			if fix(before) != fix(want[step]) {
				t.Fatalf("seed %d, after step %d:\n%s\nwant\n%s", seed, step, before, want[step])
			}
			if err := write(l, step); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// fix removes the Boot count from a formatted state, because reopening a log increments it.
func fix(s string) string {
	for _, boot := range []string{"Boot:1 ", "Boot:2 ", "Boot:3 "} {
		s = strings.Replace(s, boot, "", 1)
	}
	return s
}

// A write torn by a crash leaves a prefix of the frame, or zeroed sectors. Either is cut off, and the earlier frames
// survive.
func TestLogCutsATornWrite(t *testing.T) {
	for step := range story() {
		mem := vfs.NewMem()
		l, _, err := openLog(mem, "q", "me")
		if err != nil {
			t.Fatal(err)
		}
		for i := range step {
			if err := write(l, i); err != nil {
				t.Fatal(err)
			}
		}
		whole := read(t, mem)
		want := show(l.state)
		if err := write(l, step); err != nil {
			t.Fatal(err)
		}
		torn := read(t, mem)[len(whole):]
		for n := 1; n < len(torn); n++ {
			place(t, mem, whole+torn[:n])
			got, cut := reopen(t, mem)
			if fix(got) != fix(want) || cut != int64(n) {
				t.Fatalf("step %d, %d bytes of %d: cut %d\n%s\nwant\n%s", step, n, len(torn), cut, got, want)
			}
			place(t, mem, whole+torn[:n]+strings.Repeat("\x00", len(torn)-n+sector))
			if got, _ = reopen(t, mem); fix(got) != fix(want) && (torn[n] != 0 || fix(got) != fix(show(l.state))) {
				t.Fatalf("step %d, zeros after %d bytes:\n%s\nwant\n%s", step, n, got, want)
			}
			if zeros := strings.Repeat("\x00", len(torn)-n); len(zeros) >= tornZerosMin && torn[n:] != zeros {
				place(t, mem, whole+torn[:n]+zeros)
				if got, _ = reopen(t, mem); fix(got) != fix(want) {
					t.Fatalf("step %d, zeros from byte %d to the write's end:\n%s\nwant\n%s", step, n, got, want)
				}
			}
		}
	}
}

func TestLogRefusesDamage(t *testing.T) {
	mem := vfs.NewMem()
	l, _, err := openLog(mem, "q", "me")
	if err != nil {
		t.Fatal(err)
	}
	for step := range story() {
		if err := write(l, step); err != nil {
			t.Fatal(err)
		}
	}
	good := read(t, mem)
	for i := range len(good) {
		bad := []byte(good)
		bad[i] ^= 0x40
		place(t, mem, string(bad))
		_, _, err := openLog(mem, "q", "me")
		var corrupt *CorruptError
		switch {
		case errors.As(err, &corrupt) && strings.Contains(err.Error(), "move its folder away"):
		case err == nil && i >= len(good)-int(lastFrame(good)) && i < len(good)-int(lastFrame(good))+frameHeader:
			// A torn write is recognized by the last frame's length, so a flipped bit in that header can look like one.
		default:
			t.Fatalf("byte %d of %d: %v", i, len(good), err)
		}
		if err != nil && read(t, mem) != string(bad) {
			t.Fatalf("byte %d: the damaged file was changed", i)
		}
	}
	for _, bad := range []string{"", "x", good[:frameHeader+3]} {
		place(t, mem, bad)
		if _, _, err := openLog(mem, "q", "me"); err == nil {
			t.Errorf("a file of %d bytes is taken for a log", len(bad))
		}
	}
}

// A log that is truncated at any point has lost durable writes, and is refused. So is a missing or an older log.
func TestLogRefusesALostEnd(t *testing.T) {
	mem := vfs.NewMem()
	l, _, err := openLog(mem, "q", "me")
	if err != nil {
		t.Fatal(err)
	}
	var older string
	for step := range story() {
		older = read(t, mem)
		if err := write(l, step); err != nil {
			t.Fatal(err)
		}
	}
	good := read(t, mem)
	put := func(data string) {
		f, err := mem.Create("q/"+logName, 0o600)
		if err == nil {
			_, err = f.Write([]byte(data))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var corrupt *CorruptError
	for n := range len(good) {
		put(good[:n])
		if _, _, err := openLog(mem, "q", "me"); !errors.As(err, &corrupt) {
			t.Fatalf("cut to %d of %d bytes: %v", n, len(good), err)
		}
	}
	put(older)
	_, _, err = openLog(mem, "q", "me")
	if !errors.As(err, &corrupt) || !strings.Contains(err.Error(), "its end is lost") {
		t.Errorf("an older file: %v", err)
	}
	if err := mem.Remove("q/" + logName); err != nil {
		t.Fatal(err)
	}
	if _, _, err := openLog(mem, "q", "me"); !errors.As(err, &corrupt) || !strings.Contains(err.Error(), "missing") {
		t.Errorf("a missing file: %v", err)
	}
	put(good)
	if got, _ := reopen(t, mem); fix(got) != fix(show(l.state)) {
		t.Errorf("whole again: %s", got)
	}
}

// The [mark] file, which records the number of the last durable write, stays bounded in size, and still has that number
// after the file starts over.
func TestMarkIsBounded(t *testing.T) {
	mem := vfs.NewMem()
	var m mark
	if err := mem.MkdirAll("q", 0o700); err != nil {
		t.Fatal(err)
	}
	if n, err := m.open(mem, "q/mark"); n != 0 || err != nil {
		t.Fatal(n, err)
	}
	for i := uint64(1); i < 3000; i++ {
		m.set(i)
		var again mark
		if n, err := again.open(mem, "q/mark"); n != i || err != nil || again.size > markMax {
			t.Fatalf("after %d: %d in %d bytes, %v", i, n, again.size, err)
		}
	}
}

// A log with valid checksums is still refused if its state would violate raft's invariants.
func TestLogRefusesWhatDoesNotFit(t *testing.T) {
	for what, step := range map[string]wire.Batch{
		"a commit before the snapshot": {Hard: hard(9, 2)},
		"a commit that was undone":     {Hard: hard(9, 0)},
		"a commit beyond the log":      {Hard: hard(9, 6)},
		"raft's own identity":          {Meta: &wire.Meta{MyID: "me", Group: 5, Raft: 1<<64 - 1}},
		"a group without an identity":  {Meta: &wire.Meta{MyID: "me", Group: 5}},
		"an identity without a group":  {Meta: &wire.Meta{MyID: "me", Raft: 1<<62 | 7}},
	} {
		mem := vfs.NewMem()
		l, _, err := openLog(mem, "q", "me")
		if err != nil {
			t.Fatal(err)
		}
		for i := range story() {
			err = errors.Join(err, write(l, i))
		}
		if err = errors.Join(err, l.append([]wire.Batch{step})); err != nil {
			t.Fatal(err)
		}
		var corrupt *CorruptError
		if _, _, err := openLog(mem.CrashClone(0), "q", "me"); !errors.As(err, &corrupt) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// lastFrame returns the size of the last frame.
func lastFrame(data string) int64 {
	rest, n := []byte(data), uint64(1)
	size := 0
	for len(rest) > 0 {
		_, after, ok := readFrame(rest, n)
		if !ok {
			panic("not a log")
		}
		size = len(rest) - len(after)
		rest, n = after, n+1
	}
	return int64(size)
}

func TestLogOfAnother(t *testing.T) {
	mem := vfs.NewMem()
	l, _, err := openLog(mem, "q", "me")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(write(l, 0), write(l, 1), l.close()); err != nil {
		t.Fatal(err)
	}
	l, _, err = openLog(mem, "q", "someone else")
	if err != nil {
		t.Fatal(err)
	}
	if want := (wire.State{Meta: wire.Meta{MyID: "someone else", Boot: 1}}); !reflect.DeepEqual(l.state, want) {
		t.Errorf("another myid finds %+v", l.state)
	}
}

// Whichever file operation fails, all the writes of [story] can still be made, and a crash loses no completed write.
func TestLogWithEveryOperationFailing(t *testing.T) {
	want := states(t, 1)
	for nth := 1; ; nth++ {
		mem := vfs.NewMem()
		faulty := vfstest.NewFaulty(mem, nth, errors.New("no"))
		l, _, err := openLog(faulty, "q", "me")
		if err != nil {
			if l, _, err = openLog(faulty, "q", "me"); err != nil {
				t.Fatalf("operation %d: the second try failed too: %v", nth, err)
			}
		}
		for step := range story() {
			if write(l, step) != nil {
				got, _ := reopen(t, mem.CrashClone(uint64(nth)))
				if fix(got) != fix(want[step]) && fix(got) != fix(want[step+1]) {
					t.Fatalf("operation %d failed in step %d and a crash followed: %s", nth, step, got)
				}
				if err := l.rewrite(); err != nil {
					t.Fatalf("operation %d: the second try failed too: %v", nth, err)
				}
			}
			if got, _ := reopen(t, mem.CrashClone(0)); fix(got) != fix(want[step+1]) {
				t.Fatalf("operation %d, after step %d: %s", nth, step, got)
			}
		}
		if !faulty.Hit() {
			return
		}
	}
}

// lazy is the real file system without fsync.
type lazy struct{ vfs.OS }

type lazyFile struct{ vfs.File }

func (l lazy) Create(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := l.OS.Create(name, perm)
	return lazyFile{f}, err
}

func (lazyFile) Sync() error { return nil }

func TestLogIsBounded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "q")
	l, _, err := openLog(lazy{}, dir, "me")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(write(l, 0), write(l, 1)); err != nil {
		t.Fatal(err)
	}
	var largest int64
	for i := uint64(2); i < 100_000; i++ {
		e := entry(i, 1, "an entry like any other, of some fifty bytes or so")
		b := wire.Batch{Entries: []*pb.Entry{e}, Hard: hard(1, i-1)}
		if i%1000 == 0 {
			b.Snapshot = snapshot(i-1, 1, strings.Repeat("s", 50_000))
		}
		if err := l.append([]wire.Batch{b}); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(filepath.Join(dir, logName))
		if err != nil {
			t.Fatal(err)
		}
		largest = max(largest, info.Size())
	}
	if limit := int64(2*(50_000+1000*200) + logSlack); largest > limit {
		t.Errorf("the file grew to %d bytes, want at most %d", largest, limit)
	}
	if names, err := (vfs.OS{}).ReadDir(dir); err != nil || len(names) != 3 {
		t.Errorf("the folder holds %v, %v", names, err)
	}
}

func TestTwoProcessesDoNotShareALog(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "conf.quorum")
	l, _, err := openLog(vfs.OS{}, dir, "me")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := openLog(vfs.OS{}, dir, "me"); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("a second process: %v", err)
	}
	inherited, err := syscall.Dup(int(l.lock.(*os.File).Fd())) // A script has one like it until its exec.
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Close(inherited) }()
	if err := errors.Join(write(l, 0), l.close()); err != nil {
		t.Fatal(err)
	}
	l, _, err = openLog(vfs.OS{}, dir, "me")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.close() }() // The test is over, so an error does not matter.
	if l.state.Meta.Group != 5 {
		t.Errorf("after a restart: %+v", l.state.Meta)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the folder: %v %v", info.Mode(), err)
	}
}

// TestLogHasRoomAhead checks that the log preallocates space, which lets a group decide on a disk that others have
// filled.
func TestLogHasRoomAhead(t *testing.T) {
	dir := t.TempDir()
	l, _, err := openLog(vfs.OS{}, dir, "me")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.close() }() // The test is over, so an error does not matter.
	if err := syscall.Fallocate(int(l.lock.(*os.File).Fd()), 0, 0, 1); err != nil {
		t.Skipf("this file system reserves nothing: %v", err)
	}
	var st syscall.Stat_t
	if err := syscall.Stat(filepath.Join(dir, logName), &st); err != nil || st.Blocks*512 < st.Size+logReserve {
		t.Errorf("%d bytes in %d blocks: %v", st.Size, st.Blocks, err)
	}
}

func read(t *testing.T, fsys vfs.FS) string {
	t.Helper()
	b, err := vfs.ReadFile(fsys, "q/"+logName, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// place replaces the log file with data. It removes the [mark] file, which still names the old log's last write.
func place(t *testing.T, fsys vfs.FS, data string) {
	t.Helper()
	if err := fsys.Remove("q/" + markName); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	f, err := fsys.Create("q/"+logName, 0o600)
	if err == nil {
		_, err = f.Write([]byte(data))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func FuzzReadLog(f *testing.F) {
	mem := vfs.NewMem()
	l, _, err := openLog(mem, "q", "me")
	if err != nil {
		f.Fatal(err)
	}
	for step := range story() {
		if err := write(l, step); err != nil {
			f.Fatal(err)
		}
	}
	good, err := vfs.ReadFile(mem, "q/"+logName, 1<<30)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add(good[:len(good)-9])
	f.Fuzz(func(t *testing.T, data []byte) {
		s, _, cut, err := readLog("log", data)
		if err != nil {
			return
		}
		again, _, none, err := readLog("log", data[:len(data)-int(cut)])
		if err != nil || none != 0 || show(again) != show(s) {
			t.Errorf("without its torn end it reads otherwise: %v", err)
		}
	})
}

// BenchmarkLogAppend measures the durable append of one typical entry, on the disk that holds temporary files.
func BenchmarkLogAppend(b *testing.B) {
	l, _, err := openLog(vfs.OS{}, filepath.Join(b.TempDir(), "q"), "me")
	if err != nil {
		b.Fatal(err)
	}
	if err := errors.Join(write(l, 0), write(l, 1)); err != nil {
		b.Fatal(err)
	}
	i := uint64(1)
	for b.Loop() {
		i++
		batch := wire.Batch{Entries: []*pb.Entry{entry(i, 1, strings.Repeat("x", 100))}, Hard: hard(1, i-1)}
		if i%1000 == 0 {
			batch.Snapshot = snapshot(i-1, 1, strings.Repeat("s", 10_000))
		}
		if err := l.append([]wire.Batch{batch}); err != nil {
			b.Fatal(err)
		}
	}
}
