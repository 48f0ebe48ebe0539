package resp

import "testing"

func TestLongReplyIsSizedAhead(t *testing.T) {
	for _, c := range []struct{ elements, length int }{
		{20_000, 1000}, {1_000_000, 10}, {2000, 10_000},
	} {
		w := Writer{Proto: 2}
		w.Array(c.elements)
		allocated, element := 0, make([]byte, c.length)
		for range c.elements {
			before := cap(w.Buf)
			w.Bulk(element)
			if cap(w.Buf) != before {
				allocated += cap(w.Buf)
			}
		}
		if allocated > len(w.Buf)*13/10 {
			t.Errorf("%+v: %d bytes were allocated for %d", c, allocated, len(w.Buf))
		}
	}
}

func TestWrongForecastIsBounded(t *testing.T) {
	w := Writer{Proto: 2}
	w.Array(1 << 40)
	for range 1000 {
		w.Bulk(make([]byte, 1000))
	}
	if cap(w.Buf) > growthMax*len(w.Buf) {
		t.Errorf("room for %d bytes, %d used", cap(w.Buf), len(w.Buf))
	}
}
