package aof_test

import (
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/testenv"
)

// slowSyncFS blocks every Sync of a file until the test sends on end.
type slowSyncFS struct {
	*vfs.Mem
	begun, end chan struct{}
	// fail holds the errors for the next calls of Sync.
	fail chan error
}

func newSlowSyncFS() *slowSyncFS {
	return &slowSyncFS{vfs.NewMem(), make(chan struct{}, 100), make(chan struct{}, 100), make(chan error, 100)}
}

func (g *slowSyncFS) OpenAppend(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := g.Mem.OpenAppend(name, perm)
	return &slowSyncFile{f, g}, err
}

type slowSyncFile struct {
	vfs.File
	g *slowSyncFS
}

func (f *slowSyncFile) Sync() error {
	f.g.begun <- struct{}{}
	<-f.g.end
	select {
	case err := <-f.g.fail:
		return err
	default:
		return f.File.Sync()
	}
}

// content returns the content of the first increment.
func content(t testing.TB, fsys vfs.FS) string {
	t.Helper()
	data, err := vfs.ReadFile(fsys, folder+"/"+stem+".1.incr.aof", 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(unnoted(data), "\r\n", " ")
}

// unnoted returns the content of an AOF file without its replication-position annotations and checksums.
func unnoted(data []byte) string {
	text := ""
	for line := range strings.Lines(string(data)) {
		if !strings.HasPrefix(line, "#RH:") && !strings.HasPrefix(line, "#CK:") {
			text += line
		}
	}
	return text
}

func (r *rig) mustStart() {
	r.t.Helper()
	if err := r.start(); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) told(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.lines, func(l string) bool { return strings.Contains(l, text) })
}

func TestAppendSelectsAndStamps(t *testing.T) {
	m := vfs.NewMem()
	r := newRig(t, m, aof.Never)
	defer r.log.Close()
	r.mustStart()
	r.log.SetTimestamps(true)
	put := func(db int, word string) { r.log.Append(db, []byte(word+"\r\n")) }
	put(0, "a")
	put(0, "b")
	put(-1, "multi")
	put(3, "c")
	r.pass(time.Second)
	put(3, "d")
	put(-1, "exec")
	r.log.SetTimestamps(false)
	r.pass(time.Second)
	put(0, "e")
	if got := content(t, m); got != "" {
		t.Errorf("before Commit there is %q", got)
	}
	r.log.Commit()
	const want = "#TS:1700000000 *2 $6 SELECT $1 0 a b multi *2 $6 SELECT $1 3 c #TS:1700000001 d exec " +
		"*2 $6 SELECT $1 0 e "
	if got := content(t, m); got != want {
		t.Errorf("got %q", got)
	}
	if s := r.log.Status(); s.Size != int64(len(strings.ReplaceAll(want, " ", "\r\n"))) || s.Buffered != 0 {
		t.Errorf("got %+v", s)
	}
}

func TestAlwaysSharesOneSync(t *testing.T) {
	g := newSlowSyncFS()
	r := newRig(t, g, aof.Always)
	defer r.log.Close()
	r.mustStart()
	var all sync.WaitGroup
	commit := func(n int64) {
		all.Go(func() { // The goroutine ends with its Commit, and the test waits for it.
			r.log.Commit()
			if got := r.log.Synced(); got < n {
				t.Errorf("Commit of %d returned with %d synced", n, got)
			}
		})
	}
	r.log.Append(0, number(1))
	r.log.Mark(place(1))
	commit(1)
	<-g.begun
	for n := int64(2); n <= 9; n++ {
		r.log.Append(0, number(n))
		r.log.Mark(place(n))
		commit(n)
	}
	g.end <- struct{}{}
	<-g.begun
	g.end <- struct{}{}
	g.end <- struct{}{} // One more fsync is needed if one Commit ran ahead of the others.
	g.end <- struct{}{}
	all.Wait()
	if n := len(g.begun); n > 1 {
		t.Errorf("%d syncs for nine commits", n+2)
	}
	g.end <- struct{}{} // This releases the fsync in Close.
}

func TestHurry(t *testing.T) {
	g := newSlowSyncFS()
	r := newRig(t, g, aof.Everysec)
	r.mustStart()
	for want := int64(1); want <= 3; want++ { // The clock stands still, so only Hurry can cause an fsync.
		r.add()
		r.log.Hurry()
		r.log.Commit()
		<-g.begun
		g.end <- struct{}{}
		<-r.synced
		if got := r.log.Synced(); got != want {
			t.Errorf("%d is synced, want %d", got, want)
		}
	}
	r.add()
	if r.log.Status().Syncing != 0 {
		t.Error("a write that no client waits for is synced early")
	}
	close(g.end)
}

func TestWriteTimeCountsTheSyncThatAReplyAwaits(t *testing.T) {
	g := newSlowSyncFS()
	r := newRig(t, g, aof.Always)
	r.mustStart()
	go func() { // The goroutine ends with the first fsync.
		<-g.begun
		r.pass(3 * time.Second)
		close(g.end)
	}()
	r.add()
	if got := r.log.Status().WriteTime; got != 3*time.Second {
		t.Errorf("a sync of 3 s counts as %v", got)
	}
	r.log.ResetStats()
	if got := r.log.Status().WriteTime; got != 0 {
		t.Errorf("%v is left after the reset", got)
	}
}

func TestEverysecSyncsInTheBackground(t *testing.T) {
	g := newSlowSyncFS()
	r := newRig(t, g, aof.Everysec)
	r.mustStart()
	r.add() // The first fsync is due at once, since there has been none.
	<-g.begun
	if got := content(t, g); !strings.HasSuffix(got, "$1 1 ") {
		t.Errorf("got %q", got)
	}
	r.add()
	if s := r.log.Status(); s.Syncing != 1 || s.Buffered == 0 {
		t.Errorf("during the sync: %+v", s)
	}
	if err := r.log.Flush(); err != nil || !strings.HasSuffix(content(t, g), "$1 2 ") {
		t.Errorf("Flush during the sync: %v, %q", err, content(t, g))
	}
	r.add()
	r.pass(2 * time.Second)
	r.add()
	if s := r.log.Status(); s.Delayed != 1 || s.Buffered != 0 || !r.told("fsync is overdue") {
		t.Errorf("two seconds later: %+v", s)
	}
	if got := r.log.Synced(); got != 0 {
		t.Errorf("%d is said to be synced", got)
	}
	r.add() // This write is postponed again.
	g.end <- struct{}{}
	<-r.synced
	if got := r.log.Synced(); got != 1 {
		t.Errorf("synced up to %d, not 1", got)
	}
	r.pass(time.Second)
	r.log.Commit()
	<-g.begun
	g.end <- struct{}{}
	<-r.synced
	if got := r.log.Synced(); got != 5 {
		t.Errorf("synced up to %d, not 5", got)
	}
	r.log.SetQuiet(true)
	r.add()
	r.pass(time.Hour)
	r.log.Commit()
	if s := r.log.Status(); s.Syncing != 0 {
		t.Error("it syncs though it is to be quiet")
	}
	g.end <- struct{}{}
	if err := r.log.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestSyncErrorIsToldAndHeals(t *testing.T) {
	g := newSlowSyncFS()
	r := newRig(t, g, aof.Everysec)
	r.mustStart()
	g.fail <- syscall.EIO
	r.add()
	<-g.begun
	g.end <- struct{}{}
	wait(t, "the error", func() bool { s := r.log.Status(); return s.Err != nil && s.Syncs && s.Doubtful })
	wait(t, "its line in the log", func() bool { return r.told("Cannot sync the AOF: Input/output error") })
	if r.log.Synced() == 1 {
		t.Error("what the failed sync covered counts as synced")
	}
	r.pass(time.Second)
	r.log.Commit()
	g.end <- struct{}{}
	<-r.synced
	if s := r.log.Status(); s.Err != nil || !s.Doubtful || r.log.Synced() != 0 {
		t.Errorf("then %+v, with %d synced", s, r.log.Synced())
	}
	g.end <- struct{}{}
	if err := r.log.Close(); err != nil {
		t.Fatal(err)
	}
}

// wait polls done, for a step that a background goroutine is about to take.
func wait(t testing.TB, what string, done func() bool) {
	t.Helper()
	testenv.Eventually(t, testenv.Patience, what, done)
}

// full is a disk that, while on is set, accepts only half of a write and then fails for lack of space.
type full struct {
	*vfs.Mem
	on bool
}

func (d *full) OpenAppend(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := d.Mem.OpenAppend(name, perm)
	return &fullFile{f, d}, err
}

type fullFile struct {
	vfs.File
	d *full
}

func (f *fullFile) Write(p []byte) (int, error) {
	if !f.d.on {
		return f.File.Write(p)
	}
	n, _ := f.File.Write(p[:len(p)/2])
	return n, syscall.ENOSPC
}

func TestFullDisk(t *testing.T) {
	d := &full{Mem: vfs.NewMem()}
	r := newRig(t, d, aof.Never)
	r.mustStart()
	r.add()
	d.on = true
	r.add()
	r.add()
	if s := r.log.Status(); s.Err == nil || s.Buffered == 0 {
		t.Errorf("with a full disk: %+v", s)
	}
	if got := content(t, d); !strings.HasSuffix(got, "$1 1 ") {
		t.Errorf("a torn command stays: %q", got)
	}
	if n := strings.Count(strings.Join(r.lines, "|"), "Cannot append to the AOF: No space left on device"); n != 1 {
		t.Errorf("the error was told %d times: %q", n, r.lines)
	}
	d.on = false
	r.log.Commit()
	if s := r.log.Status(); s.Err != nil || s.Buffered != 0 || !r.told("AOF is writable again") {
		t.Errorf("with room again: %+v", s)
	}
	if err := r.log.Close(); err != nil {
		t.Fatal(err)
	}
	survives(t, d.CrashClone(0), 3, 3, "after the full disk")
}

// TestRepliesWaitForTheExchange appends a write while a rewrite switches to a new incremental AOF file. Commit must not
// return until that write is in a file, whatever the fsync policy.
func TestRepliesWaitForTheExchange(t *testing.T) {
	for name, policy := range map[string]aof.Policy{"everysec": aof.Everysec, "no": aof.Never} {
		t.Run(name, func(t *testing.T) {
			g := newSlowSyncFS()
			r := newRig(t, g, policy)
			r.mustStart()
			r.log.SetQuiet(true) // Only the rewrite's fsyncs remain.
			r.add()
			g.end <- struct{}{} // This releases the fsync in Begin.
			w, err := r.log.Begin(aof.FormatCommands, false)
			if err != nil {
				t.Fatal(err)
			}
			if len(g.begun) != 1 || r.log.Synced() != 1 {
				t.Errorf("Begin: %d syncs, synced up to %d", len(g.begun), r.log.Synced())
			}
			<-g.begun
			w.Switch(aof.Position{}) // A position would get a background fsync, during which everysec postpones writes.
			found := make(chan string)
			go func() { // The goroutine ends after one write, and the test waits for it.
				r.add()
				data, _ := vfs.ReadFile(g, folder+"/"+stem+".2.incr.aof", 1<<20)
				found <- unnoted(data)
			}()
			<-g.begun
			g.end <- struct{}{}
			if got := <-found; !strings.HasSuffix(got, "\r\n2\r\n") {
				t.Errorf("the write was acknowledged, and in no file: %q", got)
			}
			w.Abort()
			g.end <- struct{}{}
			if err := r.log.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestMarkOfARewrite checks that a new base file counts as synced even under the fsync policy Never, and that an offset
// from one replication history does not carry over to the next.
func TestMarkOfARewrite(t *testing.T) {
	r := newRig(t, vfs.NewMem(), aof.Never)
	r.mustStart()
	r.add()
	r.log.Mark(place(1000))
	if got := r.log.Synced(); got >= 1000 {
		t.Errorf("synced up to %d without a sync", got)
	}
	if err := r.rewrite(false); err != nil { // This rewrite uses the count of writes as the replication offset.
		t.Fatal(err)
	}
	r.log.Mark(place(2000))
	w, err := r.log.Begin(aof.FormatCommands, false)
	if err != nil {
		t.Fatal(err)
	}
	w.Switch(place(2000))
	if err := r.base(r.appended)(folder, w.BaseName()); err != nil {
		t.Fatal(err)
	}
	if err := w.Finish(false); err != nil {
		t.Fatal(err)
	}
	if got := r.log.Synced(); got != 2000 {
		t.Errorf("the base has the stream up to 2000, and %d is said to be synced", got)
	}
	if err := r.log.Stop(); err != nil {
		t.Fatal(err)
	}
	r.log.Mark(place(100)) // This offset belongs to another replication history.
	if err := r.rewrite(true); err != nil {
		t.Fatal(err)
	}
	if got := r.log.Synced(); got >= 1000 {
		t.Errorf("synced up to %d of the new stream", got)
	}
	if err := r.log.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestTurnedOnWhileRunning(t *testing.T) {
	m := vfs.NewMem()
	r := newRig(t, m, aof.Always)
	if err := r.log.Open(); err != nil {
		t.Fatal(err)
	}
	if got := r.log.Synced(); got != -1 {
		t.Errorf("a log that is off is synced up to %d", got)
	}
	if err := r.log.Stop(); err != nil {
		t.Errorf("stopping what is off: %v", err)
	}
	w, err := r.log.Begin(aof.FormatCommands, true)
	if err != nil {
		t.Fatal(err)
	}
	w.Switch(place(r.appended))
	r.add()
	if got := r.log.Synced(); got != 0 {
		t.Errorf("a log that waits for its base is synced up to %d", got)
	}
	w.Abort()
	if names, _ := m.ReadDir(folder); len(names) != 0 {
		t.Errorf("an aborted start leaves %v", names)
	}
	r.appended = 0
	if err := r.rewrite(true); err != nil {
		t.Fatal(err)
	}
	if got := manifest(m); got != "file appendonly.aof.1.base.aof seq 1 type b\n"+
		"file appendonly.aof.1.incr.aof seq 1 type i\n"+
		"[appendonly.aof.1.base.aof appendonly.aof.1.incr.aof appendonly.aof.manifest]" {
		t.Errorf("got %s", got)
	}
	if got := r.log.Synced(); got != r.appended {
		t.Errorf("synced up to %d of %d", got, r.appended)
	}
	survives(t, m.CrashClone(0), r.appended, r.appended, "turned on")
	if err := r.log.Stop(); err != nil {
		t.Fatal(err)
	}
	// A rewrite of a log that is off makes a base and nothing else.
	w, err = r.log.Begin(aof.FormatRDB, false)
	if err != nil {
		t.Fatal(err)
	}
	w.Switch(place(r.appended))
	if err := r.base(r.appended)(folder, w.BaseName()); err != nil {
		t.Fatal(err)
	}
	if err := w.Finish(true); err != nil {
		t.Fatal(err)
	}
	if got := manifest(m); !strings.HasPrefix(got, "file appendonly.aof.2.base.rdb seq 2 type b\n"+
		"file appendonly.aof.1.incr.aof seq 1 type h\nfile appendonly.aof.1.base.aof seq 1 type h\n[") {
		t.Errorf("got %s", got)
	}
	if err := r.log.RemoveHistory(); err != nil {
		t.Fatal(err)
	}
	if got := manifest(m); got != "file appendonly.aof.2.base.rdb seq 2 type b\n"+
		"[appendonly.aof.2.base.rdb appendonly.aof.manifest]" {
		t.Errorf("got %s", got)
	}
	if err := r.log.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestSyncErrorEndsWithItsPolicy checks that an fsync error is cleared when the policy changes to Never.
func TestSyncErrorEndsWithItsPolicy(t *testing.T) {
	g := newSlowSyncFS()
	r := newRig(t, g, aof.Everysec)
	r.mustStart()
	g.fail <- syscall.EIO
	r.add()
	<-g.begun
	g.end <- struct{}{}
	wait(t, "the error", func() bool { return r.log.Status().Err != nil })
	r.log.SetPolicy(aof.Never)
	if s := r.log.Status(); s.Err != nil || !s.Doubtful {
		t.Errorf("without syncs: %+v", s)
	}
	go func() { g.end <- struct{}{} }() // The goroutine releases the fsync in Close, and then ends.
	if err := r.log.Close(); err != nil {
		t.Error(err)
	}
}

func TestEarlierSyncDoesNotCoverWritesAfterARewind(t *testing.T) {
	r := newRig(t, vfs.NewMem(), aof.Always)
	defer r.log.Close()
	r.mustStart()
	r.log.Append(0, number(1))
	r.log.Mark(place(100))
	r.log.Commit()
	r.log.Mark(place(40))
	r.log.Append(0, number(2))
	r.log.Mark(place(60))
	before := r.log.Synced()
	r.log.Commit()
	if after := r.log.Synced(); before != 40 || after != 60 {
		t.Errorf("synced up to %d before the commit, and up to %d after it", before, after)
	}
}
