package shell

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestParseCPUs(t *testing.T) {
	var allowed unix.CPUSet
	for cpu := range 12 {
		allowed.Set(cpu)
	}
	for list, want := range map[string][]int{
		"3": {3}, "0,2-3": {0, 2, 3}, "0-7:2, 9": {0, 2, 4, 6, 9}, "10-65535": {10, 11},
		"12": nil, "3-1": nil, "0-3:0": nil, "1,": nil, "-1": nil, "1:2": nil, "all": nil,
	} {
		cpus, err := parseCPUs(list, &allowed)
		var got []int
		for cpu := range cpusMax {
			if err == nil && cpus.IsSet(cpu) {
				got = append(got, cpu)
			}
		}
		if !slices.Equal(got, want) || (err == nil) != (want != nil) {
			t.Errorf("%q: %v, %v; want %v", list, got, err, want)
		}
	}
}
