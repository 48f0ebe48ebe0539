package outlook

import (
	"strconv"
	"testing"
)

func quit(port string) [][]byte { return [][]byte{[]byte("QUIT"), []byte(StrandedWord), []byte(port)} }

func TestStrandedAreLimitedAndExpire(t *testing.T) {
	var s Stranded
	for i := range 2 * (StrandedMax + 1) {
		port := i % (StrandedMax + 1)
		if s.Note(quit(strconv.Itoa(port)), "10.0.0.1:9", 0) != (port < StrandedMax) {
			t.Errorf("call %d gets the wrong answer", i)
		}
	}
	if s.List(StrandedForMs) != "" || !s.Note(quit("99"), "10.0.0.1:9", StrandedForMs) {
		t.Error("the list does not expire")
	}
}

func FuzzStranded(f *testing.F) {
	f.Add("6400", "[fe80::1%a b]:1")
	f.Add("1\r\nrole:x", "10.0.0.1:1")
	f.Fuzz(func(t *testing.T, port, remote string) {
		var s Stranded
		isNoted := s.Note(quit(port), remote, 0)
		got := StrandedIn("\r\n" + StrandedField + ":" + s.List(0) + "\r\n")
		if isNoted != (len(got) == 1) || isNoted && got[0].String() != s.List(0) {
			t.Errorf("%q reads as %v", s.List(0), got)
		}
	})
}
