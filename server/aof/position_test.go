package aof_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/server/aof"
)

// histories models the replication stream, as the oracle for position notes. The data is the list of all numbers ever
// added, and known maps each position to the list at that position.
type histories struct {
	rng   *rand.Rand
	ids   int
	at    aof.Position
	data  []int64
	known map[aof.Position]string
}

func (h *histories) remember() { h.known[h.at] = fmt.Sprint(h.data) }

// renew begins a new replication history with the current data.
func (h *histories) renew() {
	h.ids++
	h.at = aof.Position{ID: fmt.Sprintf("%040d", h.ids), Offset: h.rng.Int64N(1000), DB: h.rng.IntN(3)}
	// Two replication histories in three are in strict mode, with an in-sync set that takes up to three lines of the AOF.
	if h.ids%3 != 0 {
		h.at.Set, h.at.Data = strings.Repeat(strconv.Itoa(h.ids%10), 1+h.ids*700%2100), strings.Repeat("d", h.ids%2)
	}
	h.remember()
}

// found is the result of reading an AOF whose commands carry numbers: the last replication position recorded in it, the
// numbers before that point (noted), and all numbers.
type found struct {
	aof.Position
	noted, all []int64
}

// readLog reads an AOF as a server does at startup: a recorded replication position counts only in the last file, and
// not inside a transaction.
func readLog(t *testing.T, fsys vfs.FS, l *aof.Log) (f found) {
	t.Helper()
	parts, err := l.Parts()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range parts {
		f.Position = aof.Position{}
		file, err := fsys.Open(l.Path(p.Part))
		if err != nil {
			t.Fatal(err)
		}
		in := aof.NewReader(file, 0)
		var b aof.Batch
		for err == nil {
			err = in.Next(&b)
			notes := b.Notes
			take := func(i int) {
				for ; len(notes) > 0 && notes[0].Before <= i; notes = notes[1:] {
					f.Position, f.noted = notes[0].Position, append([]int64(nil), f.all...)
				}
			}
			for i, c := range b.Commands {
				take(i)
				if string(c.Argv[0]) == "SADD" {
					n, _ := strconv.ParseInt(string(c.Argv[1]), 10, 64)
					f.all = append(f.all, n)
				}
			}
			take(len(b.Commands))
		}
		file.Close()
		if errors.Is(err, aof.ErrTruncated) {
			if err := l.Truncate(p.Part, in.Offset(), datafile.Ordered); err != nil {
				t.Fatal(err)
			}
		} else if !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
	}
	return f
}

// TestNotesVouch runs random batches, rewrites, power cuts, torn ends and writes by Valkey against an AOF. Replaying it
// up to the last replication position recorded in it (a note) must always give the data that existed at that position.
func TestNotesVouch(t *testing.T) {
	const seeds, lives = 150, 6
	vouched, none := 0, 0
	for seed := range uint64(seeds) {
		rng := rand.New(rand.NewPCG(seed, 0))
		h := &histories{rng: rng, known: map[aof.Position]string{}}
		disk := vfs.NewMem()
		next := int64(0)
		for life := range lives {
			r := newRig(t, disk, []aof.Policy{aof.Always, aof.Everysec, aof.Never}[rng.IntN(3)])
			if err := r.log.Open(); err != nil {
				t.Fatal(err)
			}
			f := readLog(t, disk, r.log)
			if f.ID != "" {
				if want, ok := h.known[f.Position]; !ok || want != fmt.Sprint(f.noted) {
					t.Fatalf("seed %d, life %d: at %+v there is %v, the history has %s", seed, life, f.Position, f.noted, want)
				}
				vouched++
			} else {
				none++
			}
			h.data = f.all
			h.renew()
			live(t, r, h, rng, &next)
			left := disk.CrashClone(rng.Uint64())
			if rng.IntN(3) == 0 { // The process is killed without a power cut, so unsynced data survives.
				left = disk
			}
			_ = r.log.Close()
			disk = left
			tamper(t, disk, rng, &next)
		}
	}
	if vouched < seeds*lives/2 || none < seeds {
		t.Errorf("%d starts with a note, %d without: the test tests nothing", vouched, none)
	}
}

// live runs one lifetime of a server: it appends batches, changes the replication position in every possible way, and
// rewrites.
func live(t *testing.T, r *rig, h *histories, rng *rand.Rand, next *int64) {
	t.Helper()
	if err := r.log.Start(aof.FormatCommands, baseOf(r, h.data)); err != nil {
		t.Fatal(err)
	}
	mark := func() { h.remember(); r.log.Mark(h.at); r.log.Commit() }
	mark()
	r.log.Note()
	batch := func() {
		for range rng.IntN(4) {
			*next++
			h.data = append(h.data, *next)
			r.log.Append(rng.IntN(3), number(*next))
			h.at.Offset += rng.Int64N(50) + 1
		}
		mark()
	}
	for range rng.IntN(12) {
		switch rng.IntN(6) {
		case 0:
			h.renew()
			mark()
		case 1: // A PING advances the offset without a write.
			h.at.Offset += 14
			mark()
			r.log.Note()
		case 2:
			w, err := r.log.Begin(aof.FormatCommands, false)
			if err != nil {
				t.Fatal(err)
			}
			batch()
			w.Switch(h.at)
			cut := append([]int64(nil), h.data...)
			batch()
			if err := baseOf(r, cut)(folder, w.BaseName()); err != nil {
				t.Fatal(err)
			}
			if rng.IntN(3) == 0 {
				w.Abort()
			} else if err := w.Finish(false); err != nil {
				t.Fatal(err)
			}
		default:
			batch()
		}
	}
}

// baseOf returns a function that saves data as a base.
func baseOf(r *rig, data []int64) func(folder, name string) error {
	return func(folder, name string) error {
		f, err := r.fs.Create(folder+"/"+name, 0o666)
		if err != nil {
			return err
		}
		for _, n := range data {
			if _, err := f.Write(number(n)); err != nil {
				return err
			}
		}
		return errors.Join(f.Sync(), f.Close(), r.fs.SyncDir(folder))
	}
}

// tamper changes a log as other programs do: Valkey appends to the last increment or adds a new one, or a tool cuts off
// the end.
func tamper(t *testing.T, disk *vfs.Mem, rng *rand.Rand, next *int64) {
	t.Helper()
	m, err := aof.ReadManifest(disk, folder+"/"+stem+".manifest")
	if err != nil || len(m.Increments) == 0 {
		return
	}
	name := folder + "/" + m.Increments[len(m.Increments)-1].Name
	mend(t, disk, name)
	switch rng.IntN(5) {
	case 0:
		*next++
		appendTo(t, disk, name, number(*next))
	case 1:
		info, err := disk.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		f, err := disk.OpenAppend(name, 0o666)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(f.Truncate(rng.Int64N(info.Size()+1)), f.Sync(), f.Close()); err != nil {
			t.Fatal(err)
		}
	case 2:
		seq := m.Increments[len(m.Increments)-1].Seq + 1
		own := fmt.Sprintf("%s.%d.incr.aof", stem, seq)
		*next++
		appendTo(t, disk, folder+"/"+own, number(*next))
		text := m.Append(nil)
		text = fmt.Appendf(text, "file %s seq %d type i\n", own, seq)
		f, err := disk.Create(folder+"/"+stem+".manifest", 0o666)
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.Write(text)
		if err := errors.Join(err, f.Sync(), f.Close(), disk.SyncDir(folder)); err != nil {
			t.Fatal(err)
		}
	}
}

// mend cuts a torn end off, as a Valkey does when it starts.
func mend(t *testing.T, disk vfs.FS, name string) {
	t.Helper()
	data, err := vfs.ReadFile(disk, name, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	in := aof.NewReader(strings.NewReader(string(data)), 0)
	var b aof.Batch
	for err == nil {
		err = in.Next(&b)
	}
	f, oerr := disk.OpenAppend(name, 0o666)
	if err := errors.Join(oerr, f.Truncate(in.Offset()), f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

func appendTo(t *testing.T, disk vfs.FS, name string, data []byte) {
	t.Helper()
	f, err := disk.OpenAppend(name, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Sync(), f.Close(), disk.SyncDir(folder)); err != nil {
		t.Fatal(err)
	}
}

// TestNoteForms reads notes, the "#RH:" lines that record a replication position in the AOF. A short note inherits the
// replication id of the last full one, and is skipped if there is none, as is a malformed note. A note that is not at
// the file offset where it was written resets the position.
func TestNoteForms(t *testing.T) {
	id := strings.Repeat("a", 40)
	text := ""
	for _, line := range []string{
		"#RH:@ 7\r\n", "#RH:@ " + id + " 100 2\r\n", string(number(1)), "#RH:@ 150\r\n", "#TS:1\r\n", "#RH:@ short 1 0\r\n",
		"#RH:@ x\r\n", "#RH:@ " + id + " -1 0\r\n", string(number(2)), "#RH:@ 1 2\r\n", "#RH:9 200\r\n", "#RH:@ 250\r\n",
	} {
		text += strings.Replace(line, "@", strconv.Itoa(len(text)), 1)
	}
	in := aof.NewReader(strings.NewReader(text), 0)
	var b aof.Batch
	if err := in.Next(&b); err != nil {
		t.Fatal(err)
	}
	want := []aof.Note{
		{Position: aof.Position{ID: id, Offset: 100, DB: 2}, Before: 0, At: int64(strings.Index(text, "*2"))},
		{Position: aof.Position{ID: id, Offset: 150, DB: 2}, Before: 1, At: int64(strings.Index(text, "#TS"))},
		{Before: 2, At: int64(strings.LastIndex(text, "#RH:"))},
	}
	if fmt.Sprint(b.Notes) != fmt.Sprint(want) || len(b.Commands) != 2 {
		t.Errorf("notes %+v, want %+v", b.Notes, want)
	}
}

// strictNotes fixes the format of strict mode's AOF annotations, which must never change.
const strictNotes = "#SET:d1 1.1.1;a:1,r\r\n#SET+1,d1,0.0.0\r\n" +
	"#RS:38 0000000000000000000000000000000000000001 7 2\r\n#RS:91 21\r\n" +
	"#SET: 1.1.1\r\n#RS:115 0000000000000000000000000000000000000001 35 2\r\n" +
	"#RH:170 0000000000000000000000000000000000000002 0 0\r\n#RS:1 5\r\n"

func TestStrictNotesOfAFile(t *testing.T) {
	var b aof.Batch
	if err := aof.NewReader(strings.NewReader(strictNotes), 0).Next(&b); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	var got []string
	for _, n := range b.Notes {
		got = append(got, fmt.Sprintf("%d/%s/%s", n.Offset, n.Data, n.Set))
	}
	const want = "7/d1/1.1.1;a:1,r1,d1,0.0.0 21/d1/1.1.1;a:1,r1,d1,0.0.0 35//1.1.1 0// 0//"
	if strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// ancestryNotes fixes the format of the AOF annotations for a syncset.Ancestry, which must never change. The second
// in-sync set in it has no ancestry.
const ancestryNotes = "#SET:d1 3.1.1\r\n#ANC:0.0.0;1.1\r\n#ANC+.2@5\r\n" +
	"#RS:42 0000000000000000000000000000000000000001 7 2\r\n#SET:d1 3.1.2\r\n#RS:110 21\r\n"

func TestAncestryOfAFile(t *testing.T) {
	var b aof.Batch
	if err := aof.NewReader(strings.NewReader(ancestryNotes), 0).Next(&b); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	var got []string
	for _, n := range b.Notes {
		got = append(got, n.Set+"/"+n.Ancestry)
	}
	if want := "3.1.1/0.0.0;1.1.2@5 3.1.2/"; strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestBaseKeepsItsPosition cuts the power just after a rewrite, which has removed all earlier notes.
func TestBaseKeepsItsPosition(t *testing.T) {
	at := aof.Position{ID: fmt.Sprintf("%040d", 1), Offset: 7, Set: "1;member"}
	for _, policy := range []aof.Policy{aof.Always, aof.Everysec, aof.Never} {
		for _, state := range []string{"on", "quiet", "off"} {
			disk := vfs.NewMem()
			r := newRig(t, disk, policy)
			err := r.start()
			r.log.SetQuiet(state == "quiet")
			if state == "off" {
				err = errors.Join(err, r.log.Stop())
			}
			w, beginErr := r.log.Begin(aof.FormatCommands, true)
			if err = errors.Join(err, beginErr); err != nil {
				t.Fatal(err)
			}
			w.Switch(at)
			err = errors.Join(baseOf(r, []int64{1})(folder, w.BaseName()), w.Finish(false))
			left := disk.CrashClone(0)
			next := newRig(t, left, policy)
			if err = errors.Join(err, r.log.Close(), next.log.Open()); err != nil {
				t.Fatal(err)
			}
			if f := readLog(t, left, next.log); f.Position != at || len(f.noted) != 1 {
				t.Errorf("policy %d, log %s: the start finds %+v", policy, state, f)
			}
			_ = next.log.Close()
		}
	}
}
