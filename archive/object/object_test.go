package object

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newKey(t *testing.T) *age.X25519Identity {
	t.Helper()
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // the kind that Debian's age-keygen makes
	must(t, err)
	return key
}

// sample returns a segment called "name" with "abcdef" at offset 100, and "ghi" at 200.
func sample(t *testing.T, to Recipients) []byte {
	t.Helper()
	var stored bytes.Buffer
	var w SegmentWriter
	must(t, w.Begin(&stored, to))
	must(t, errors.Join(w.Add(100, []byte("abc")), w.Add(103, []byte("def")), w.Add(200, []byte("ghi")), w.Finish("name")))
	return stored.Bytes()
}

func read(stored []byte, keys Identities, name string, from, to int64) (text string, err error) {
	err = Unpack(bytes.NewReader(stored), keys, func(content *bufio.Reader) error {
		var commands bytes.Buffer
		err := CopySegment(&commands, content, name, from, to)
		text = commands.String()
		return err
	})
	return text, err
}

func TestSegmentIsCutByOffsets(t *testing.T) {
	for want, span := range map[string][2]int64{"abcdefghi": {0, 999}, "cdefg": {102, 201}, "": {106, 200}} {
		if got, err := read(sample(t, nil), nil, "name", span[0], span[1]); got != want || err != nil {
			t.Errorf("%v gives %q, not %q: %v", span, got, want, err)
		}
	}
	if _, err := read(sample(t, nil), nil, "nam", 0, 999); !errors.Is(err, errMisplaced) {
		t.Errorf("under another name: %v", err)
	}
}

func TestNoDamageChangesTheContent(t *testing.T) {
	key := newKey(t)
	for _, stored := range [][]byte{sample(t, nil), sample(t, Recipients{key.Recipient()})} {
		for i := range stored {
			if _, err := read(stored[:i], Identities{key}, "name", 0, 999); err == nil {
				t.Errorf("%d of %d bytes pass", i, len(stored))
			}
			flipped := slices.Clone(stored)
			flipped[i] ^= 1 << (i % 8)
			if got, err := read(flipped, Identities{key}, "name", 0, 999); err == nil && got != "abcdefghi" {
				t.Errorf("a flip in byte %d gives %q", i, got)
			}
		}
	}
}

func TestKeys(t *testing.T) {
	key, file := newKey(t), filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(file, []byte("\uFEFF# created\r\n\r\n "+key.String()+" \r\n"), 0o600))
	var to, other Recipients
	var keys Identities
	must(t, errors.Join(to.Add(key.Recipient().String()), other.Add(newKey(t).Recipient().String()), keys.Add(file)))
	stored := sample(t, to)
	if got, err := read(stored, keys, "name", 0, 999); got != "abcdefghi" || bytes.Contains(stored, []byte("abcdef")) {
		t.Errorf("%q unpacks to %q: %v", stored, got, err)
	}
	for _, wrong := range []Identities{nil, {newKey(t)}} {
		if _, err := read(stored, wrong, "name", 0, 999); !errors.Is(err, ErrKey) {
			t.Errorf("with %d other keys: %v", len(wrong), err)
		}
	}
	same := Recipients{key.Recipient()}
	if same.Fingerprint() != to.Fingerprint() || other.Fingerprint() == to.Fingerprint() {
		t.Error("fingerprints do not follow the keys")
	}
	for _, err := range []error{to.Add(file), to.Add(key.String()), keys.Add(key.String())} {
		if err == nil || strings.Contains(err.Error(), key.String()) {
			t.Errorf("a misplaced secret gets %v", err)
		}
	}
}

func FuzzParseSegment(f *testing.F) {
	segment := Segment{1, 9, 8, 2, 1798901180, 1798901181, 0xab, strings.Repeat("c", 40), 0, 0}
	bundle := segment
	bundle.First, bundle.Checksum = 1798901100, 0xfffffff0
	for _, s := range []Segment{segment, bundle} {
		if got, ok := ParseSegment(path.Base(s.Name("chain"))); !ok || got != s {
			f.Fatalf("%+v comes back as %+v", s, got)
		}
		f.Add(s.file())
		f.Add(s.file() + ".tmp")
	}
	f.Fuzz(func(t *testing.T, file string) {
		if s, ok := ParseSegment(file); ok && (s.Start >= s.End || strings.HasSuffix(file, ".zst") == s.IsBundle()) {
			t.Errorf("%q passes", file)
		}
	})
}

func FuzzCopySegment(f *testing.F) {
	f.Add([]byte("\x06\x02abc\x00name"))
	f.Fuzz(func(t *testing.T, content []byte) {
		var got bytes.Buffer
		err := CopySegment(&got, bufio.NewReader(bytes.NewReader(content)), "name", 2, 1000)
		if err == nil && (got.Len() > len(content) || !bytes.HasSuffix(content, []byte("name"))) {
			t.Errorf("%q gives %q", content, &got)
		}
	})
}

func FuzzMembers(f *testing.F) {
	member := Segment{Start: 1, End: 9, Second: 5, Next: 6, History: strings.Repeat("c", 40)}
	var sound bytes.Buffer
	if err := AddMember(&sound, member, Section([]byte("content"))); err != nil {
		f.Fatal(err)
	}
	bundle, sum := member, NewChecksum()
	sum.Write(sound.Bytes())
	bundle.First, bundle.Checksum = 5, sum.Sum32()
	f.Add(sound.Bytes())
	f.Add(sound.Bytes()[:sound.Len()-1])
	f.Add(append(bytes.Clone(sound.Bytes()), 0))
	f.Fuzz(func(t *testing.T, stored []byte) {
		err := bundle.Members(bytes.NewReader(stored), func(Segment, io.Reader) error { return nil })
		if (err == nil) != bytes.Equal(stored, sound.Bytes()) {
			t.Errorf("%q gives %v", stored, err)
		}
	})
}
