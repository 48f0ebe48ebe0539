package aof_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/server/aof"
	"valkey/store"
	"valkey/store/kindtest"
	"valkey/store/rdb"
)

// TestAKindIsTranslated checks that a value is translated into commands of 64 elements each, followed by its expiry
// time.
func TestAKindIsTranslated(t *testing.T) {
	const elements, at = 100, 1 << 50
	toy := kindtest.Toy{}
	s, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 28, Kinds: []store.Kind{toy}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }() // The store belongs to this test, so an error does not matter.
	key := []byte("k")
	ed := s.DB(0).Make(key, s.Hash(key), toy, at)
	var want strings.Builder
	want.WriteString("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n")
	for i := range elements {
		switch i {
		case 0:
			want.WriteString("*66\r\n$5\r\nRPUSH\r\n$1\r\nk\r\n")
		case 64:
			want.WriteString("*38\r\n$5\r\nRPUSH\r\n$1\r\nk\r\n")
		}
		text := fmt.Sprintf("element %03d", i)
		if err := toy.Add(&ed, store.Element{Key: []byte(text)}); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&want, "$11\r\n%s\r\n", text)
	}
	fmt.Fprintf(&want, "*3\r\n$9\r\nPEXPIREAT\r\n$1\r\nk\r\n$16\r\n%d\r\n", at)
	fmt.Fprintf(&want, "#CK:%08x\r\n", crc32.Checksum([]byte(want.String()), crc32.MakeTable(crc32.Castagnoli)))
	var draft rdb.Draft
	draft.SelectDB(0)
	draft.Entry(ed.End(), rdb.AgingNone)
	var out bytes.Buffer
	tr := aof.NewTranslator(&out, s.Kinds(), 0, nil, "")
	sealer := rdb.NewSealer(tr, rdb.SealOptions{Version: rdb.V80, Checksum: true})
	for _, err := range []error{sealer.Begin(), sealer.Seal(&draft), sealer.End(), tr.Finish(nil)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if out.String() != want.String() {
		t.Errorf("got %q, want %q", out.String(), want.String())
	}
}

// writes is a buffer that records the length of its longest write.
type writes struct {
	bytes.Buffer
	longest int
}

func (w *writes) Write(p []byte) (int, error) {
	w.longest = max(w.longest, len(p))
	return w.Buffer.Write(p)
}

func TestALongStringIsRebuiltInPieces(t *testing.T) {
	long := strings.Repeat("0123456789", 200_000)
	file := slices.Concat([]byte("VALKEY080\xfe\x03\xfc"), binary.LittleEndian.AppendUint64(nil, 1<<50),
		[]byte("\x00\x04long\x80"), binary.BigEndian.AppendUint32(nil, uint32(len(long))), []byte(long),
		[]byte("\x00\x05short\x01v\xff"), make([]byte, 8))
	var want []byte
	for _, command := range [][]string{
		{"SELECT", "3"}, {"SET", "long", long}, {"PEXPIREAT", "long", fmt.Sprint(1 << 50)}, {"SET", "short", "v"},
	} {
		want = resp.AppendCommand(want, command...)
	}
	var out writes
	if err := aof.Rebuild(bytes.NewReader(file), &out, nil, nil, ""); err != nil || !bytes.Equal(out.Bytes(), want) {
		t.Errorf("got %.80q, %v", out.Bytes(), err)
	}
	if out.longest > len(long)/4 {
		t.Errorf("%d bytes were written at once", out.longest)
	}
	err := aof.Rebuild(bytes.NewReader(file[:len(file)/2]), io.Discard, nil, nil, "")
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("half of the snapshot: %v", err)
	}
}

// TestTranslatorHoldsOnlyPieces checks that commands for a big value are written before all of the value has been read.
func TestTranslatorHoldsOnlyPieces(t *testing.T) {
	toy := kindtest.Toy{}
	s, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 28, Kinds: []store.Kind{toy}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }() // The store belongs to this test, so an error does not matter.
	key := []byte("k")
	ed := s.DB(0).Make(key, s.Hash(key), toy, store.NoExpire)
	for i := range 20_000 {
		if err := toy.Add(&ed, store.Element{Key: fmt.Appendf(nil, "element %0100d", i)}); err != nil {
			t.Fatal(err)
		}
	}
	var draft rdb.Draft
	draft.SelectDB(0)
	draft.Entry(ed.End(), rdb.AgingNone)
	var file, out bytes.Buffer
	sealer := rdb.NewSealer(&file, rdb.SealOptions{Version: rdb.V80})
	if err := errors.Join(sealer.Begin(), sealer.Seal(&draft), sealer.End()); err != nil {
		t.Fatal(err)
	}
	tr, half := aof.NewTranslator(&out, s.Kinds(), 0, nil, ""), file.Len()/2
	_, err = tr.Write(file.Bytes()[:half])
	_ = tr.Finish(io.ErrUnexpectedEOF) // Finish only returns this same error.
	if err != nil || out.Len() < half/2 {
		t.Errorf("%d bytes of commands for %d of the snapshot: %v", out.Len(), half, err)
	}
}
