package snapshot_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/kinds"
)

// container is a snapshot.Memory that lets a store use up to limit bytes.
type container struct {
	s     *store.Store
	limit int
}

func (c container) Heap(n int) bool     { return n <= c.limit }
func (c container) CanStore(n int) bool { return c.s.Used()+n <= c.limit }

// templated returns a small Redis RDB file whose hashes share one long field name. Loading it takes far more memory,
// since each hash stores the name.
func templated(hashes int) []byte {
	file := []byte("REDIS0017\xf2\x07\x01\x60\x00" + strings.Repeat("n", 8<<10))
	for i := range hashes {
		file = fmt.Appendf(file, "\x20\x06%06d\x07\x01v", i)
	}
	return append(file, 0xff, 0, 0, 0, 0, 0, 0, 0, 0)
}

func loadWithin(t *testing.T, limit int, file []byte) snapshot.LoadOptions {
	t.Helper()
	s, err := store.New(store.Options{Databases: 1, Kinds: kinds.All(), ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return snapshot.LoadOptions{
		R: bytes.NewReader(file), Store: s, Into: s, Memory: container{s, limit}, Locked: func(f func()) { f() },
	}
}

func TestLoadStaysWithinItsMemory(t *testing.T) {
	const limit = 8 << 20
	o := loadWithin(t, limit, templated(3000))
	_, err := snapshot.Load(o)
	if used := o.Store.Used(); !errors.Is(err, store.ErrNoMemory) || used < limit/2 || used > limit+limit/16 {
		t.Errorf("%d bytes are stored: %v", used, err)
	}
}

func TestVetForeseesTheMemoryOfALoad(t *testing.T) {
	file := templated(3000)
	o := loadWithin(t, 1<<30, file)
	found, err := snapshot.Vet(o)
	if err != nil || o.Store.Used() != 0 {
		t.Fatalf("%d bytes are left behind: %v", o.Store.Used(), err)
	}
	o.R = bytes.NewReader(file)
	_, err = snapshot.Load(o)
	if ratio := float64(found.PeakBytes) / float64(o.Store.Used()); err != nil || ratio < 0.97 || ratio > 1.03 {
		t.Errorf("the estimate is %.2f times the need: %v", ratio, err)
	}
}
