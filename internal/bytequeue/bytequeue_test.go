package bytequeue_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"valkey/internal/bytequeue"
)

// The model is a slice, whose first `read` bytes are the retained ones.
func TestQueueAgreesWithASlice(t *testing.T) {
	var seed [32]byte
	source := rand.NewChaCha8(seed)
	r := rand.New(source)
	var pool bytequeue.Pool
	var q bytequeue.Queue
	var model []byte
	read := 0
	for step := range 20_000 {
		n := r.IntN(1 << r.IntN(17))
		switch r.IntN(10) {
		case 0, 1:
			b := make([]byte, n)
			_, _ = source.Read(b)
			q.Push(&pool, b)
			model = append(model, b...)
		case 2, 3, 4, 5:
			want := model[read:min(len(model), read+n)]
			if got := q.AppendNext(nil, n); !bytes.Equal(got, want) {
				t.Fatalf("step %d: read %d bytes, which are not the next %d", step, len(got), len(want))
			}
			read += len(want)
		case 6, 7, 8:
			n *= r.IntN(2)
			q.Retain(&pool, n)
			model, read = model[max(read-n, 0):], min(read, n)
		default:
			q.Rewind()
			read = 0
		}
		if q.Retained() != read || q.Unread() != len(model)-read {
			t.Fatalf("step %d: %d and %d bytes, want %d and %d", step, q.Retained(), q.Unread(), read, len(model)-read)
		}
		if len(model) == 0 && q != (bytequeue.Queue{}) {
			t.Fatalf("step %d: the empty queue holds memory", step)
		}
	}
}
