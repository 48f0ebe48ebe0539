package aof_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/server/aof"
)

const firstIncrement = folder + "/" + stem + ".1.incr.aof"

func fileBytes(t *testing.T, fsys vfs.FS, name string) []byte {
	t.Helper()
	data, err := vfs.ReadFile(fsys, name, 8<<20)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func putFile(t *testing.T, fsys vfs.FS, name string, data []byte) {
	t.Helper()
	f, err := fsys.Create(name, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(data); errors.Join(err, f.Close()) != nil {
		t.Fatal(err)
	}
}

// intact reports whether a part reads to its end, and matches its checksums.
func intact(part []byte) bool {
	r := aof.NewReader(bytes.NewReader(part), 0)
	for b := new(aof.Batch); ; {
		if err := r.Next(b); err != nil {
			return errors.Is(err, io.EOF) && r.Mismatch() == nil
		}
	}
}

func TestEveryFlippedBitIsNoticed(t *testing.T) {
	mem := vfs.NewMem()
	r := newRig(t, mem, aof.Always)
	r.mustStart()
	r.add()
	r.add()
	part := fileBytes(t, mem, firstIncrement)
	if !intact(part) {
		t.Fatalf("%q fails as it was written", part)
	}
	// Stop at the line feed before the last checksum. Damage there makes that checksum and the position before it
	// unreadable, which looks like a torn write.
	for at := range bytes.LastIndex(part, []byte("\n#CK:")) {
		flipped := slices.Clone(part)
		flipped[at] ^= 1 << (at % 8)
		if intact(flipped) {
			t.Errorf("%q passes", flipped)
		}
	}
}

// TestStoredChecksums pins the first stored form of checksums, which later releases must still read.
func TestStoredChecksums(t *testing.T) {
	const stored = "*1\r\n$4\r\nPING\r\n#CK:\r\n#TS:1\r\n#CK:5ac698b9\r\n*1\r\n$8\r\nFLUSHALL\r\n#CK:994a3c37\r\n"
	if !intact([]byte(stored)) {
		t.Error("the stored form fails")
	}
	if intact([]byte(strings.Replace(stored, "#TS:1\r\n#CK:5ac698b9\r\n", "", 1))) {
		t.Error("a stretch is missing with its checksum, and the rest passes")
	}
}

// TestFirstSizeOfTheBaseCounts checks that the first "#BASE:" line wins. A restart records the base's size as it finds
// it, which must not hide that it has changed.
func TestFirstSizeOfTheBaseCounts(t *testing.T) {
	r := aof.NewReader(strings.NewReader("#BASE:88\r\n*1\r\n$4\r\nPING\r\n#CK:\r\n#BASE:40\r\n"), 0)
	for b := new(aof.Batch); r.Next(b) == nil; {
		continue
	}
	if got := r.BaseBytes(); got != 88 {
		t.Errorf("got %d", got)
	}
}

func TestChecksumsContinueAfterAnotherProgram(t *testing.T) {
	mem := vfs.NewMem()
	for range 3 {
		r := newRig(t, mem, aof.Always)
		r.mustStart()
		r.add()
		if err := r.log.Stop(); err != nil {
			t.Fatal(err)
		}
		putFile(t, mem, firstIncrement, append(fileBytes(t, mem, firstIncrement), number(r.appended+1)...))
	}
	if part := fileBytes(t, mem, firstIncrement); !intact(part) {
		t.Errorf("%q fails", part)
	}
}

func TestCheckVerifiesALogWithoutPositions(t *testing.T) {
	mem := vfs.NewMem()
	r := newRig(t, mem, aof.Never)
	r.mustStart()
	for _, value := range []string{"first", strings.Repeat("v", 1<<20), "last"} {
		r.log.Append(0, resp.AppendCommand(nil, "SET", "k", value))
		r.log.Mark(aof.Position{})
		r.log.Commit()
	}
	crashed := fileBytes(t, mem, firstIncrement)
	if err := r.log.Stop(); err != nil {
		t.Fatal(err)
	}
	for word, part := range map[string][]byte{"first": crashed, "last": fileBytes(t, mem, firstIncrement)} {
		check := func(content []byte, fix bool) error {
			putFile(t, mem, "part", content)
			return aof.Check(mem, "part", aof.CheckOptions{Fix: fix, Confirm: func() bool { return true }}, io.Discard)
		}
		edited := bytes.Replace(part, []byte(word), []byte(strings.ToUpper(word)), 1)
		if good, bad := check(part, false), check(edited, false); good != nil || !errors.Is(bad, aof.ErrUnsound) {
			t.Errorf("before an edit of %q: %v; after it: %v", word, good, bad)
		}
		if err := check(edited, true); err != nil || !bytes.Equal(fileBytes(t, mem, "part"), edited) {
			t.Errorf("--fix does not leave an edited file alone: %v", err)
		}
	}
}
