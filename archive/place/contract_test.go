package place_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"valkey/archive/place"
	"valkey/testenv/fakes3"
)

// largeBytes is the smallest size that is sent in parts.
const largeBytes = 32<<20 + 1

const inBucket = "s3://" + fakes3.Bucket + "/"

// setEnv replaces all that the developer's environment says about S3.
func setEnv(t *testing.T, variables ...string) {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("HOME", t.TempDir())
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want %q", err, text)
	}
}

func open(t *testing.T, address string) place.Place {
	t.Helper()
	p, err := place.Open(address, place.S3Options{})
	must(t, err)
	return p
}

func prepare(t *testing.T, p place.Place) string {
	t.Helper()
	id, err := p.Prepare(t.Context())
	must(t, err)
	return id
}

func noise(size int) []byte {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(content)
	return content
}

func section(content []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
}

func read(ctx context.Context, p place.Place, name string) ([]byte, error) {
	object, err := p.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer object.Close()
	return io.ReadAll(object)
}

func wantObject(t *testing.T, p place.Place, name string, want []byte) {
	t.Helper()
	if got, err := read(t.Context(), p, name); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s has %d bytes that differ from the %d stored: %v", name, len(got), len(want), err)
	}
}

func wantList(t *testing.T, p place.Place, folder string, want ...place.Entry) {
	t.Helper()
	if got, err := p.List(t.Context(), folder); err != nil || !slices.Equal(got, want) {
		t.Errorf("%q has %v, want %v: %v", folder, got, want, err)
	}
}

func TestContractOfFolder(t *testing.T) {
	checkContract(t, filepath.Join(t.TempDir(), "new")+"/")
}

func TestContractOfFakeS3(t *testing.T) {
	for name, folder := range map[string]string{"memory": "", "disk": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			setEnv(t, fakes3.Start(t, fakes3.Options{Folder: folder}).Env()...)
			checkContract(t, inBucket)
			checkManyObjects(t, open(t, inBucket+"many"))
		})
	}
}

// checkContract tries what every place promises, in new places whose addresses begin with parent.
func checkContract(t *testing.T, parent string) {
	for name, check := range map[string]func(*testing.T, place.Place){
		"id": checkID, "sizes": checkSizes, "folders": checkFolders, "failures": checkFailures,
	} {
		t.Run(name, func(t *testing.T) {
			p := open(t, parent+name)
			prepare(t, p)
			check(t, p)
		})
	}
}

func checkID(t *testing.T, p place.Place) {
	id := prepare(t, p)
	neighbour := open(t, p.String()+"2")
	same, other := prepare(t, open(t, p.String()+"/")), prepare(t, neighbour)
	if !regexp.MustCompile(`^[0-9a-f]{16}$`).MatchString(id) || same != id || other == id {
		t.Errorf("the id is %q, then %q, and another place's is %q", id, same, other)
	}
	must(t, neighbour.Put(t.Context(), "a", section(nil)))
	wantList(t, p, "")
}

func checkSizes(t *testing.T, p place.Place) {
	for _, size := range []int{0, 1, 100_000, largeBytes} {
		folder, content := fmt.Sprint(size), noise(size)
		reader := section(content)
		// The reader's position must not matter.
		_, _ = reader.Seek(1, io.SeekStart)
		must(t, p.Put(t.Context(), folder+"/object", reader))
		wantObject(t, p, folder+"/object", content)
		wantList(t, p, folder, place.Entry{Name: "object", Bytes: int64(size)})
	}
}

func checkFolders(t *testing.T, p place.Place) {
	for _, name := range []string{"b", "a/x/1", "a/x/2", "a-1"} {
		must(t, p.Put(t.Context(), name, section(noise(3))))
	}
	objects := []place.Entry{{Name: "a-1", Bytes: 3}, {Name: "b", Bytes: 3}}
	wantList(t, p, "", place.Entry{Name: "a", IsFolder: true}, objects[0], objects[1])
	wantList(t, p, "a", place.Entry{Name: "x", IsFolder: true})
	wantList(t, p, "missing")
	must(t, p.Delete(t.Context(), []string{"missing/1", "a/x/1"}))
	wantList(t, p, "a/x", place.Entry{Name: "2", Bytes: 3})
	must(t, p.Delete(t.Context(), []string{"a/x/2"}))
	wantList(t, p, "", objects...)
	if _, err := p.Get(t.Context(), "a/x/2"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a deleted object gives %v", err)
	}
}

func checkFailures(t *testing.T, p place.Place) {
	for _, name := range []string{"../a", "/a", "a//b", ".id"} {
		wantError(t, p.Put(t.Context(), name, section(nil)), "not a valid name")
		wantError(t, p.Delete(t.Context(), []string{name}), "not a valid name")
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	wantError(t, p.Put(ended, "a", section(nil)), "canceled")
	_, err := p.List(ended, "")
	wantError(t, err, "canceled")
	wantError(t, p.Put(t.Context(), "a/b", io.NewSectionReader(strings.NewReader("short"), 0, 9)), "EOF")
	wantList(t, p, "")
	must(t, p.Put(t.Context(), "a/b", section(noise(9))))
	wantObject(t, p, "a/b", noise(9))
}

// checkManyObjects lists and deletes more than S3 does in one request.
func checkManyObjects(t *testing.T, p place.Place) {
	var names []string
	var entries []place.Entry
	for i := range 1001 {
		name := fmt.Sprintf("%04d", i)
		must(t, p.Put(t.Context(), name, section(nil)))
		names = append(names, name)
		entries = append(entries, place.Entry{Name: name})
	}
	wantList(t, p, "", entries...)
	must(t, p.Delete(t.Context(), names))
	wantList(t, p, "")
}
