package dumps

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"valkey/cli/report"
)

const oneKey = "REDIS0009\xfe\x00\x00\x01k\x01v\xff\x00\x00\x00\x00\x00\x00\x00\x00"

func TestPackedInputIsReadWholeOrRefused(t *testing.T) {
	var gzipped bytes.Buffer
	w := gzip.NewWriter(&gzipped)
	_, err := io.WriteString(w, oneKey)
	must(t, errors.Join(err, w.Close()))
	encoder, err := zstd.NewWriter(nil)
	must(t, err)
	const skippableFrame = "\x50\x2a\x4d\x18\x04\x00\x00\x00size"
	scratch, file := t.TempDir(), filepath.Join(t.TempDir(), "file")
	for format, data := range map[string][]byte{
		"plain": []byte(oneKey), "gzip": gzipped.Bytes(), "zstd": encoder.EncodeAll([]byte(oneKey), nil),
		"pzstd": encoder.EncodeAll([]byte(oneKey), []byte(skippableFrame)),
	} {
		for n := range len(data) + 1 {
			must(t, os.WriteFile(file, data[:n], 0o600))
			for _, name := range []string{file, StandardStream} {
				files := quietWorkspace(t)
				files.ui.In = bytes.NewReader(data[:n])
				in, err := files.OpenInput(t.Context(), name, scratch)
				if (err == nil) != (n == len(data)) || err == nil && in.Keys() != 1 {
					t.Errorf("%d of %d bytes of %s from %s: %v", n, len(data), format, name, err)
				}
				files.Close()
			}
		}
	}
	if left, _ := os.ReadDir(scratch); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

// TestLongWindowIsRefusedWithAdvice uses frames like those that zstd --long writes for a pipe, whose length it does not
// know.
func TestLongWindowIsRefusedWithAdvice(t *testing.T) {
	const magic, windowLogMin = "\x28\xb5\x2f\xfd", 10
	lastRawBlock := string([]byte{byte(len(oneKey)<<3 | 1), 0, 0}) + oneKey
	for windowLog, accepted := range map[byte]bool{27: true, 30: false, 31: false} {
		files := quietWorkspace(t)
		files.ui.In = strings.NewReader(magic + string([]byte{0, (windowLog - windowLogMin) << 3}) + lastRawBlock)
		_, err := files.OpenInput(t.Context(), StandardStream, t.TempDir())
		if (err == nil) != accepted || err != nil && !strings.Contains(err.Error(), "zstd -dc --long=31") {
			t.Errorf("--long=%d: %v", windowLog, err)
		}
	}
}

func TestRestoreRefusesAnAppendOnlyFile(t *testing.T) {
	const dump = "REDIS0009\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	const command = "*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n"
	file := filepath.Join(t.TempDir(), "file")
	for text, refused := range map[string]bool{
		dump: false, dump + strings.Repeat("a1", 20): false,
		dump + command: true, dump + "#TS:1\r\n" + command: true, command: true,
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := quietWorkspace(t).OpenInput(t.Context(), file, t.TempDir())
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "append-only") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func quietWorkspace(t *testing.T) *Workspace {
	t.Helper()
	w := NewWorkspace(report.NewConsole(io.Discard), 0)
	t.Cleanup(w.Close)
	return w
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
