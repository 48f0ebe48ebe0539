package envelope_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/iotest"

	"valkey/store/envelope"
)

var codecs = []envelope.Codec{envelope.LZ4, envelope.Zstd}

func text(n int) (b []byte) {
	for i := 0; len(b) < n; i++ {
		b = fmt.Appendf(b, "line %d of %d\n", i*i%977, n)
	}
	return b[:n]
}

func packed(t testing.TB, c envelope.Codec, plain []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w := envelope.NewWriter(&b, c, envelope.Snapshot)
	if _, err := w.Write(plain); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func unpacked(b []byte) ([]byte, error) { return io.ReadAll(envelope.NewReader(bytes.NewReader(b))) }

func TestASnapshotComesBack(t *testing.T) {
	for _, c := range codecs {
		for _, n := range []int{1, 100, 64 << 10, 1<<20 + 1} {
			file := packed(t, c, text(n))
			if want := []byte{'V', 'C', 'S', 1, byte(c), 0, 1}; !bytes.HasPrefix(file, want) {
				t.Fatalf("%s begins with % x", c, file[:7])
			}
			r := envelope.NewReader(iotest.HalfReader(bytes.NewReader(file)))
			got, err := io.ReadAll(r)
			if err != nil || !bytes.Equal(got, text(n)) || r.Codec() != c || r.Consumed() != int64(len(file)) {
				t.Errorf("%s, %d bytes: %d come back from %d of %d: %v", c, n, len(got), r.Consumed(), len(file), err)
			}
			if n > 100 && len(file) > n/2 {
				t.Errorf("%s makes %d bytes of %d", c, len(file), n)
			}
		}
	}
}

func TestWhatIsNotCompressedPasses(t *testing.T) {
	for _, plain := range []string{"", "V", "VC", "VALKEY080"} {
		if got, err := unpacked([]byte(plain)); err != nil || string(got) != plain {
			t.Errorf("%q becomes %q: %v", plain, got, err)
		}
	}
}

func TestDamageIsFound(t *testing.T) {
	plain := text(600)
	for _, c := range codecs {
		file := packed(t, c, plain)
		for n := len(envelope.Magic); n < len(file); n++ {
			if _, err := unpacked(file[:n]); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%s, %d of %d bytes: %v", c, n, len(file), err)
			}
		}
		for i := 8 * len(envelope.Magic); i < 8*len(file); i++ {
			bad := bytes.Clone(file)
			bad[i/8] ^= 1 << (i % 8)
			got, err := unpacked(bad)
			if err == nil && !bytes.Equal(got, plain) || i < 8*7 && err == nil || !known(err) {
				t.Errorf("%s, bit %d: %v", c, i, err)
			}
		}
		if _, err := unpacked(append(file, "*1\r\n$4\r\nPING\r\n"...)); !errors.Is(err, envelope.ErrDamaged) {
			t.Errorf("%s, with a tail: %v", c, err)
		}
	}
}

func known(err error) bool {
	return err == nil || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, envelope.ErrDamaged) ||
		errors.Is(err, envelope.ErrUnknown) || errors.Is(err, envelope.ErrExpansion)
}

func TestTheErrorOfTheSourceIsKept(t *testing.T) {
	broken := errors.New("broken")
	for _, c := range codecs {
		for _, n := range []int{0, 2, 5, 9, 40} {
			from := io.MultiReader(bytes.NewReader(packed(t, c, text(600))[:n]), iotest.ErrReader(broken))
			if _, err := io.ReadAll(envelope.NewReader(from)); !errors.Is(err, broken) {
				t.Errorf("%s, after %d bytes: %v", c, n, err)
			}
		}
	}
}

// runs returns an envelope with a Zstandard frame that has a window of 2^log bytes, and blocks that each expand to 128
// KiB of zeros.
func runs(log byte, blocks int) []byte {
	frame := append([]byte("VCS\x01\x02\x00\x01\x28\xb5\x2f\xfd\x00"), (log-10)<<3)
	return append(append(frame, bytes.Repeat([]byte{0x02, 0x00, 0x10, 0}, blocks)...), 1, 0, 0)
}

func TestTheWindowIsLimited(t *testing.T) {
	if got, err := unpacked(runs(23, 1)); err != nil || len(got) != 128<<10 {
		t.Errorf("at the limit: %d bytes, %v", len(got), err)
	}
	if _, err := unpacked(runs(24, 1)); !errors.Is(err, envelope.ErrDamaged) {
		t.Errorf("above it: %v", err)
	}
}

func TestExpansionIsLimited(t *testing.T) {
	const free = 1 << 20
	for blocks, want := range map[int]error{8: nil, 9: envelope.ErrExpansion} {
		r := envelope.NewReader(bytes.NewReader(runs(20, blocks)))
		r.SetFree(free)
		if _, err := io.Copy(io.Discard, r); !errors.Is(err, want) {
			t.Errorf("%d blocks: %v", blocks, err)
		}
	}

	var file bytes.Buffer
	w := envelope.NewWriter(&file, envelope.Zstd, envelope.Snapshot)
	w.SetFree(free)
	for range 64 {
		if _, err := w.Write(make([]byte, 256<<10)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r := envelope.NewReader(&file)
	r.SetFree(free)
	if n, err := io.Copy(io.Discard, r); err != nil || n != 16<<20 {
		t.Errorf("a file of our own is refused after %d bytes: %v", n, err)
	}
}

var errWouldWait = errors.New("nothing has arrived")

// arrived is a fake connection whose Read returns errWouldWait instead of blocking.
type arrived struct{ bytes.Buffer }

func (a *arrived) Read(p []byte) (int, error) {
	if a.Len() == 0 {
		return 0, errWouldWait
	}
	return a.Buffer.Read(p)
}

func TestAStreamHoldsNothingBack(t *testing.T) {
	for _, c := range codecs {
		var link arrived
		w, r := envelope.NewWriter(&link, c, envelope.Stream), envelope.NewStreamReader(nil, &link)
		for _, sizes := range [][]int{{1}, {30, 40, 50}, {300 << 10}, {1000}, {64 << 10, 1}} {
			var want, got []byte
			for _, n := range sizes {
				want = append(want, text(n)...)
				if _, err := w.Write(text(n)); err != nil {
					t.Fatal(err)
				}
			}
			sent := link.Len()
			reads := 0
			buf := make([]byte, 1000)
			for ; len(got) < len(want); reads++ {
				n, err := r.Read(buf)
				got = append(got, buf[:n]...)
				if err != nil {
					t.Fatalf("%s, after %d of %d bytes: %v", c, len(got), len(want), err)
				}
			}
			if n, err := r.Read(buf); n > 0 || !errors.Is(err, errWouldWait) {
				t.Fatalf("%s, behind the end: %d bytes, %v", c, n, err)
			}
			if !bytes.Equal(got, want) || r.Received() != sent || len(want) <= len(buf) && reads > 1 {
				t.Errorf("%s, %v: %d bytes in %d reads", c, sizes, len(got), reads)
			}
		}
		r.Close()
	}
}

func TestSingleCommandsOfAStreamShrink(t *testing.T) {
	for _, c := range codecs {
		var link arrived
		var want []byte
		w := envelope.NewWriter(&link, c, envelope.Stream)
		for i := range 2000 {
			value := fmt.Sprintf(`{"name":"n%07d","status":"signed in"}`, i*i)
			command := fmt.Appendf(nil, "*3\r\n$3\r\nSET\r\n$9\r\nuser:%04d\r\n$40\r\n%s\r\n", i, value)
			want = append(want, command...)
			if _, err := w.Write(command); err != nil {
				t.Fatal(err)
			}
		}
		sent, r := link.Len(), envelope.NewStreamReader(nil, &link)
		got, _ := io.ReadAll(r) // ReadAll always ends with errWouldWait.
		r.Close()
		if !bytes.Equal(got, want) || sent > len(want)*6/10 {
			t.Errorf("%s: %d of %d bytes come back from %d", c, len(got), len(want), sent)
		}
	}
}

func FuzzReaders(f *testing.F) {
	for _, c := range codecs {
		f.Add(packed(f, c, text(300)))
		var stream bytes.Buffer
		if _, err := envelope.NewWriter(&stream, c, envelope.Stream).Write(text(300)); err != nil {
			f.Fatal(err)
		}
		f.Add(stream.Bytes())
	}
	f.Add(runs(20, 3))
	f.Fuzz(func(t *testing.T, b []byte) {
		const enough = 4 << 20
		if _, err := io.Copy(io.Discard, io.LimitReader(envelope.NewReader(bytes.NewReader(b)), enough)); !known(err) {
			t.Errorf("as a snapshot: %v", err)
		}
		s := envelope.NewStreamReader(b, iotest.ErrReader(io.ErrUnexpectedEOF))
		defer s.Close()
		if n, err := io.Copy(io.Discard, io.LimitReader(s, enough)); !known(err) || err == nil && n < enough {
			t.Errorf("as a stream, after %d bytes: %v", n, err)
		}
	})
}
