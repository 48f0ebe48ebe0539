package clusters

import (
	"slices"
	"strings"
	"testing"
)

func TestSharesCoverAllSlots(t *testing.T) {
	for nodes, want := range map[int]string{1: "[0-16383]", 3: "[0-5461] [5462-10922] [10923-16383]"} {
		var got []string
		for _, s := range share(nodes) {
			got = append(got, s.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%d nodes: %v", nodes, got)
		}
	}
}

func TestReplicasLieOnOtherHosts(t *testing.T) {
	for _, tt := range []struct {
		hosts    string
		replicas int
		// beside is the expected number of replicas on their primary's host.
		beside int
	}{
		{"a b c", 0, 0}, {"a a b b c c", 1, 0}, {"a a a b b b", 1, 0}, {"a a a a a a", 1, 3}, {"a b c d e f g", 1, 0},
		{"a a a b b b c c c", 2, 0},
	} {
		hosts := strings.Fields(tt.hosts)
		primaryOf := spread(hosts, tt.replicas)
		primaries := 0
		beside := 0
		count := map[int]int{}
		for i, p := range primaryOf {
			if p < 0 {
				primaries++
				continue
			}
			count[p]++
			if hosts[i] == hosts[p] {
				beside++
			}
			if primaryOf[p] >= 0 {
				t.Errorf("%s: %d follows a replica", tt.hosts, i)
			}
		}
		if primaries != len(hosts)/(tt.replicas+1) || beside != tt.beside {
			t.Errorf("%s: %v, %d beside their primary", tt.hosts, primaryOf, beside)
		}
		for p, n := range count {
			if n < tt.replicas {
				t.Errorf("%s: %d has %d replicas", tt.hosts, p, n)
			}
		}
	}
}

func TestBalance(t *testing.T) {
	for _, tt := range []struct {
		slots   []int
		weights []float64
		want    []int
	}{
		{[]int{16384, 0, 0}, []float64{1, 1, 1}, []int{5461, 5462, 5461}},
		{[]int{5461, 5461, 5461, 1}, []float64{1, 1, 1, 0}, []int{5462, 5461, 5461, 0}},
		{[]int{8192, 8192}, []float64{3, 1}, []int{12288, 4096}},
		{[]int{8192, 8192}, []float64{0, 1}, []int{0, 16384}},
		{[]int{8192, 8192}, []float64{0, 0}, []int{8192, 8192}},
	} {
		got := slices.Clone(tt.slots)
		for _, m := range balance(tt.slots, tt.weights) {
			got[m.from] -= m.slots
			got[m.to] += m.slots
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%v by %v: %v", tt.slots, tt.weights, got)
		}
	}
	if got := take([]int{100, 200, 0}, 10); !slices.Equal(got, []int{3, 7, 0}) {
		t.Errorf("sources give %v", got)
	}
}

func TestNodeReadsItsView(t *testing.T) {
	var n node
	n.read("aa 10.0.0.1:7000@17000,host myself,master - 0 0 3 connected 0-5 7 [9->-bb] [11-<-cc]\n" +
		"bb 10.0.0.2:7000@17000 master - 0 0 2 connected 8-9 99999 x-y\n" +
		"cc 10.0.0.3:7000@17000 slave,fail bb 0 0 2 disconnected\nnonsense\n" +
		"dd 10.0.0.4:7000@17000 handshake - 0 0 0 connected\n")
	if n.id != "aa" || n.flags != "master" || n.bus != "17000" || n.slots.String() != "[0-5],[7]" ||
		n.migrating[9] != "bb" ||
		n.importing[11] != "cc" || n.view != "aa:[0-5],[7]|bb:[8-9]" ||
		len(n.others) != 1 || n.others[0].addr() != "10.0.0.2:7000" ||
		len(n.lost) != 2 || n.lost[0].addr() != "10.0.0.3:7000" || !n.isPrimary() {
		t.Errorf("%+v", n)
	}
}
