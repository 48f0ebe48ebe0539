package netloop

import (
	"slices"
	"testing"
)

func TestRecordsEndWhereTheirHeadersSay(t *testing.T) {
	var stream []byte
	var ends []int
	for _, body := range []int{1, 0, 300, 16401, 2} {
		stream = append(append(stream, 23, 3, 3, byte(body>>8), byte(body)), make([]byte, body)...)
		ends = append(ends, len(stream))
	}
	for _, most := range []int{1, 2, 5, 7, 512, len(stream)} {
		var r records
		for at := 0; at < len(stream); {
			next, _ := slices.BinarySearch(ends, at+1)
			n := r.pass(stream[at:min(at+most, len(stream))])
			if want := min(most, ends[next]-at); n != want {
				t.Fatalf("reads of %d: %d bytes pass at %d, want %d", most, n, at, want)
			}
			at += n
		}
		if r.longest != 16401 {
			t.Errorf("reads of %d: the longest record has %d bytes", most, r.longest)
		}
	}
}
