package aof_test

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/server/aof"
)

// archiveOf returns the archive of a log with an empty base and one increment. items lists its annotations and
// commands, separated by commas.
func archiveOf(t *testing.T, items, end string) *aof.Archive {
	t.Helper()
	var data []byte
	for item := range strings.SplitSeq(items, ",") {
		if item[0] == '#' {
			data = append(data, item+"\r\n"...)
		} else {
			data = resp.AppendCommand(data, strings.Fields(item)...)
		}
	}
	fsys := vfs.NewMem()
	if err := fsys.MkdirAll("/d/appendonlydir", 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"a.manifest": "file b seq 1 type b\nfile i seq 1 type i\n", "b": "", "i": string(data) + end,
	} {
		if err := vfs.Replace(fsys, "/d/appendonlydir/"+name, []byte(text), 0o600, false); err != nil {
			t.Fatal(err)
		}
	}
	return openArchive(t, fsys, "/d")
}

func openArchive(t *testing.T, fsys vfs.FS, name string) *aof.Archive {
	t.Helper()
	a, err := aof.OpenArchive(fsys, name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

// commandsAt returns the commands that lead to p, except SELECT.
func commandsAt(p aof.Point) (all []string) {
	for _, part := range p.Parts {
		lines, _, _ := readAll(io.NewSectionReader(part.File, 0, part.Size))
		for _, line := range lines {
			if _, command, _ := strings.Cut(line, " "); !strings.HasPrefix(command, "SELECT") {
				all = append(all, command)
			}
		}
	}
	return all
}

func TestStateAtATime(t *testing.T) {
	const log = "#TS:10,A,#TS:20,B,MULTI,C,#TS:21,D,EXEC,#TS:30,E"
	const upToD = "[A B MULTI C D EXEC"
	for _, tt := range []struct {
		items, end string
		at         int64
		want       string
	}{
		{log, "", 9, "before the oldest time"},
		{log, "", 10, "[A]"},
		{log, "", 19, "[A]"},
		{log, "", 20, "[A B]"},
		{log, "", 21, upToD + "]"},
		{log, "", 99, upToD + " E]"},
		{log, "*2\r\n$1\r\nF\r\n$", 99, upToD + " E]"},
		{log, "\x00\x00", 99, upToD + " E]"},
		{log + ",MULTI,F", "", 99, upToD + " E]"},
		{log, "junk\r\n", 29, upToD + "]"},
		{log, "junk\r\n", 30, "bad file format"},
		{"A,B", "", 99, "no timestamps"},
		{"A,#TS:10,B", "", 9, "before the oldest time"},
	} {
		p, _, err := archiveOf(t, tt.items, tt.end).At(tt.at)
		if got := fmt.Sprint(commandsAt(p), err); !strings.Contains(got, tt.want) {
			t.Errorf("%s%q at %d: %s, want %s", tt.items, tt.end, tt.at, got, tt.want)
		}
	}
}

func TestSilenceOfAReplica(t *testing.T) {
	// A number stands for a note of a replica that has heard its primary at that time, and 0 for one of a primary.
	for log, want := range map[string]int64{
		"A,10,12,#TS:30,B,30":         12,
		"A,10,12,30,#TS:30,B,30":      12,
		"A,10,12":                     12,
		"A,0,#TS:30,B,30":             10,
		"A,10,19,#TS:21,B,21":         0,
		"A,10,25,#TS:30,B,30":         0,
		"A,10,19,21,23,25":            0,
		"A,10,12,#TS:25,0,#TS:30,B,0": 12,
		"A,10,12,#TS:15,0,#TS:30,B,0": 0,
		"A,0,#TS:30,0,30,B,30":        10,
		"A,0,#TS:30,B,0":              0,
	} {
		const first = "#TS:10\r\n"
		content := []byte(first)
		for item := range strings.SplitSeq(log, ",") {
			switch {
			case item[0] == '#':
				content = append(content, item+"\r\n"...)
			case item[0] <= '9':
				content = fmt.Appendf(content, "#RH:%d %040d 1 0 1,%s,0\r\n", len(content), 1, item)
			default:
				content = resp.AppendCommand(content, item)
			}
		}
		if p, _, err := archiveOf(t, "#TS:10", string(content[len(first):])).At(20); err != nil || p.SilentSince != want {
			t.Errorf("%s: silent since %d, want %d (%v)", log, p.SilentSince, want, err)
		}
	}
}

func TestLatestStateNeedsNoTimestamps(t *testing.T) {
	p, err := archiveOf(t, "A,B,MULTI,C", "").Latest()
	if got := fmt.Sprint(commandsAt(p), err); got != "[A B] <nil>" {
		t.Error(got)
	}
	if _, err := archiveOf(t, "A,B", "junk\r\n").Latest(); err == nil {
		t.Error("a damaged file passes for a whole one")
	}
}

func TestStateBeforeAFlush(t *testing.T) {
	for items, want := range map[string]string{
		"A,flushall ASYNC,B":                      "FLUSHALL 0 [A] <nil>",
		"#TS:5,A,FLUSHALL,B,SELECT 3,FLUSHDB,C":   "FLUSHDB of database 3 5 [A FLUSHALL B] <nil>",
		"#TS:5,A,#TS:6,MULTI,B,FLUSHALL,C,EXEC,D": "FLUSHALL 6 [A] <nil>",
		"A,SET FLUSHALL FLUSHALL":                 " 0 [] the files have no FLUSHALL",
	} {
		f, err := archiveOf(t, items, "").LastFlush()
		if got := fmt.Sprintln(f.What, f.Unix, commandsAt(f.Before), err); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", items, got, want)
		}
	}
}

// withoutLinks is a file system without hard links.
type withoutLinks struct{ vfs.FS }

func (withoutLinks) Link(_, _ string) error { return fs.ErrPermission }

func TestReplacedPartsAreKeptForATime(t *testing.T) {
	for _, fsys := range []vfs.FS{vfs.NewMem(), withoutLinks{vfs.NewMem()}} {
		r := newRig(t, fsys, aof.Never)
		r.keepReplaced = true
		r.log.SetTimestamps(true)
		r.mustStart()
		began, had := r.now, map[int64]int64{}
		for step := range 8 {
			r.add()
			if step%3 == 1 {
				if err := r.rewrite(false); err != nil {
					t.Fatal(err)
				}
			}
			had[r.now.Unix()] = r.appended
			r.pass(time.Minute)
		}
		if err := r.log.Close(); err != nil {
			t.Fatal(err)
		}
		archive := openArchive(t, fsys, folder)
		replaced, err := aof.ListReplaced(fsys, folder)
		if err != nil || len(replaced) != 3 {
			t.Fatal(replaced, err)
		}
		var reach aof.Reach
		remove := func(n int, leaves time.Duration) {
			t.Helper()
			err := aof.RemoveReplaced(fsys, replaced[n].Folder)
			if got := reach.Oldest(fsys, archive.Spans()[3].Name); err != nil || got != began.Add(leaves).Unix() {
				t.Errorf("without log %d the files reach back to second %d (%v)", n, got-began.Unix(), err)
			}
		}
		remove(0, time.Minute)
		if _, _, err := openArchive(t, fsys, folder).At(began.Unix()); err == nil {
			t.Error("the first files are still there")
		}
		for at, want := range had { // The archive opened before the removal must still reach every point in time.
			if p, _, err := archive.At(at + 1); err != nil || int64(len(commandsAt(p))) != want {
				t.Errorf("at %d: %v (%v), want %d numbers", at, commandsAt(p), err, want)
			}
		}
		remove(2, 7*time.Minute) // Nothing before a gap counts.
		remove(1, 7*time.Minute)
		if names, _ := fsys.ReadDir(folder); len(names) != 3 {
			t.Errorf("the folder has %q", names)
		}
	}
}

func TestLostFileCostsOnlyItsOwnTimes(t *testing.T) {
	whole, logs, had := rewritten(t)
	inside := logs[0].Until.Unix()
	delete(had, inside)
	names, _ := whole.ReadDir(logs[1].Folder)
	for _, name := range names {
		disk, file := whole.CrashClone(0), path.Join(logs[1].Folder, name)
		var err error
		switch {
		case path.Ext(name) == ".manifest":
			err = vfs.Replace(disk, file, []byte("damage\n"), 0o600, false)
		case aof.IsBookkeeping(name):
			continue
		default:
			err = disk.Remove(file)
		}
		if err != nil {
			t.Fatal(err)
		}
		wantReach(t, disk, had)
		archive := openArchive(t, disk, folder)
		_, _, errAt := archive.At(inside + 1)
		_, errFlush := archive.LastFlush()
		for _, err := range []error{errAt, errFlush, archive.Spans()[1].Damage} {
			if !strings.Contains(fmt.Sprint(err), name) {
				t.Errorf("without %s: %v", name, err)
			}
		}
	}
}
