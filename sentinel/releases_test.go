package sentinel_test

import (
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"valkey/quorum"
	"valkey/sentinel/ledger"
)

// Each folder in testdata/releases holds the compressed quorum files of a released sentinel after some failovers. Its
// file "shown" has what that sentinel replied about its group and its history. `make release` adds two folders.
func TestFoldersOfReleasesOpenWhole(t *testing.T) {
	folders, err := filepath.Glob("testdata/releases/*")
	if err != nil || len(folders) == 0 {
		t.Fatalf("%d folders, %v", len(folders), err)
	}
	for _, folder := range folders {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			want, err := os.ReadFile(filepath.Join(folder, "shown"))
			if err != nil {
				t.Fatal(err)
			}
			dir, myid := unpack(t, folder), strings.Fields(string(want))[1]
			// The first start rewrites the log, and the second reads the result.
			for _, start := range []string{"first", "second"} {
				synctest.Test(t, func(t *testing.T) {
					if got := replay(t, dir, myid); got != string(want) {
						t.Errorf("%s start:\n%s\nwant:\n%s", start, got, want)
					}
				})
			}
		})
	}
}

// unpack decompresses a folder's files into a new folder.
func unpack(t *testing.T, folder string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	packed, err := filepath.Glob(filepath.Join(folder, "*.gz"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range packed {
		f, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		r, err := gzip.NewReader(f)
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, strings.TrimSuffix(filepath.Base(name), ".gz")), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// replay runs a lone member on the log in dir, and describes its state in the format of the file "shown".
func replay(t *testing.T, dir, myid string) string {
	t.Helper()
	m := bareLedger{ledger.New()}
	g, err := quorum.Open(quorum.Options{
		Dir: dir, ID: myid, Machine: m,
		Dial: func(context.Context, quorum.Peer) (net.Conn, error) { return nil, net.ErrClosed },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- g.Run(ctx) }() // The goroutine ends with ctx.
	synctest.Wait()
	var members []string
	for _, member := range g.Members() {
		members = append(members, "member "+member.ID+"\n")
	}
	slices.Sort(members)
	text := fmt.Sprintf("myid %s\ngroup %s\n%s", myid, g.Status().Group, strings.Join(members, ""))
	cancel()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	for _, d := range m.History("mymaster") {
		text += fmt.Sprintln(d.Index, d.At.UnixMilli(), d.By, d.Epoch, d.What, d.Detail)
	}
	return text + "hash " + m.Hash() + "\n"
}

// bareLedger is a ledger as a quorum.Machine, without a sentinel.
type bareLedger struct{ *ledger.Ledger }

func (m bareLedger) Apply(e quorum.Entry) any { return m.Ledger.Apply(e.Index, e.At, e.By, e.Data) }

func (m bareLedger) Restore(data []byte) error {
	if data == nil {
		*m.Ledger = *ledger.New()
		return nil
	}
	return m.Ledger.Restore(data)
}
