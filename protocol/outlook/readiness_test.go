package outlook

import (
	"reflect"
	"strconv"
	"testing"

	"valkey/internal/golden"
)

func TestGoldenReadiness(t *testing.T) {
	want := Readiness{Condition: Condition{Disk: DiskWorks}, Faulty: map[string]Condition{
		"a": {Disk: DiskFailed, DiskError: "full"}, "b": {Disk: DiskLate, Mute: "why"},
		"c": {Disk: DiskProbing, Stalls: true},
	}}
	want.Add("m", Watch{Quorum: 2, DownAfterMs: 5000})
	want.Add("n", Watch{Quorum: 3, DownAfterMs: 1000, Blind: true})
	golden.Check(t, "readiness/full", 1, []byte(want.String()))
	if got := ParseReadiness(string(golden.Bytes(t, "readiness/full", 1))); !reflect.DeepEqual(got, want) {
		t.Errorf("it is read as %+v", got)
	}
}

func TestReadinessNeverMisstatesAPrimary(t *testing.T) {
	watch := func(n int) Watch { return Watch{Quorum: 2 + n%2, DownAfterMs: 5000, Blind: n%7 == 0} }
	for _, primaries := range []int{1, 100, 10 * othersMax} {
		var sent Readiness
		for n := range primaries {
			sent.Add(strconv.Itoa(n), watch(n))
		}
		told := ParseReadiness(sent.String())
		for n := range primaries {
			got := told.Of(strconv.Itoa(n))
			if isLeftOut := primaries > othersMax && got == (Watch{}); got != watch(n) && !isLeftOut {
				t.Fatalf("primary %d of %d: %+v, want %+v", n, primaries, got, watch(n))
			}
		}
	}
}

func FuzzReadiness(f *testing.F) {
	f.Add(`{"disk":"failed","disk_error":"x","usual":{"quorum":2},"others":{"7":{"blind":true}},"later":1}`)
	f.Add("")
	f.Fuzz(func(t *testing.T, text string) {
		first := ParseReadiness(text)
		if second := ParseReadiness(first.String()); second.String() != first.String() {
			t.Errorf("%+v becomes %+v", first, second)
		}
	})
}
