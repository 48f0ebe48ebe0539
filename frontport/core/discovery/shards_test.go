package discovery

import (
	"fmt"
	"strings"
	"testing"

	"valkey/protocol/shardlist"
)

// listOf returns a list of the cluster whose ID repeats a letter. The name "-" stands for a vacant port.
func listOf(cluster string, version uint64, names ...string) *shardlist.Ports {
	list := &shardlist.Ports{Version: version, Shards: make([]shardlist.Named, len(names))}
	for i, name := range names {
		if name != "-" {
			id := fmt.Sprintf("%s%024d", strings.Repeat(cluster, shardlist.ClusterIDBytes), i)
			list.Shards[i] = shardlist.Named{ID: id, Name: name}
		}
	}
	return list
}

func plainList(name string) *shardlist.Ports {
	return &shardlist.Ports{Shards: []shardlist.Named{{Name: name}}}
}

// offers has the list that the sentinel at each place sends.
type offers map[rune]*shardlist.Ports

// clusterWorld follows the group at 123, of which 3 lags. The seed d leads to another fleet.
type clusterWorld struct {
	*world
	shards Shards
}

func newClusterWorld(t *testing.T) *clusterWorld {
	t.Helper()
	w := &clusterWorld{world: newWorld(t, "123d")}
	w.runGroup("g")
	w.run("stranger", "d", "elsewhere", 1)
	w.follows("p")
	return w
}

func (w *clusterWorld) runGroup(id string) {
	w.run(id, "123", "p", 1)
	lagging := w.running[place('3')]
	lagging.Roster.IsCurrent = false
	w.running[place('3')] = lagging
}

// offer has all sentinels answer, and those in lists with a list.
func (w *clusterWorld) offer(lists offers) (hasChanged bool) {
	for _, digit := range "123d" {
		answer := w.running[place(digit)]
		answer.Shards = lists[digit]
		w.Hear(place(digit), answer, w.now)
	}
	return w.shards.Review(&w.Tracker)
}

func TestShardsTakeTheBestList(t *testing.T) {
	v1, v2, v3 := listOf("a", 1, "x"), listOf("a", 2, "x", "y"), listOf("a", 3, "-", "y")
	other, plain := listOf("b", 1, "x"), plainList("x")
	for name, c := range map[string]struct {
		before *shardlist.Ports
		offers offers
		want   *shardlist.Ports
	}{
		"no offer":                                {nil, offers{}, nil},
		"the first may be from one that lags":     {nil, offers{'3': v1}, v1},
		"the highest version":                     {v1, offers{'1': v3, '2': v2}, v3},
		"a current sentinel before one that lags": {nil, offers{'1': v1, '3': listOf("b", 9, "x")}, v1},
		"a later version from one that lags":      {v1, offers{'3': v2}, v2},
		"the same version again":                  {v2, offers{'1': listOf("a", 2, "x", "y")}, v2},
		"no way back with one that lags":          {v2, offers{'3': v1}, v2},
		"nor with a current one":                  {v2, offers{'1': v1}, v2},
		"a stranger gives no first list":          {nil, offers{'d': other}, nil},
		"nor a later one":                         {v1, offers{'d': v2}, v1},
		"a cluster before a plain fleet":          {nil, offers{'1': plain, '2': listOf("a", 0, "x")}, listOf("a", 0, "x")},
		"a plain fleet becomes a shard":           {plain, offers{'3': v1}, v1},
		"one that lags does not undo that":        {v1, offers{'3': plain}, v1},
		"the cluster has been replaced":           {v3, offers{'1': other}, other},
		"one that lags cannot show that":          {v3, offers{'3': other}, v3},
	} {
		w := newClusterWorld(t)
		w.offer(offers{'1': c.before})
		hasChanged := w.offer(c.offers)
		if got := w.shards.List(); fmt.Sprint(got) != fmt.Sprint(c.want) || hasChanged != (c.want != c.before) {
			t.Errorf("%s: the list is %v (changed: %t), want %v", name, got, hasChanged, c.want)
		}
	}
}

func TestShardsTakeALowerVersionFromANewGroup(t *testing.T) {
	w := newClusterWorld(t)
	old, anew := listOf("a", 5, "x", "y"), listOf("a", 1, "y", "x")
	w.offer(offers{'1': old})
	w.runGroup("g, formed anew")
	w.follows("p")
	if w.offer(offers{'3': anew}) || w.offer(offers{'1': listOf("a", 0, "x")}) {
		t.Fatalf("the list is %v, which no current sentinel has as agreed", w.shards.List())
	}
	if !w.offer(offers{'1': anew}) || w.shards.List() != anew {
		t.Fatalf("the list is %v, want %v", w.shards.List(), anew)
	}
	if w.offer(offers{'1': anew}) {
		t.Error("the new group's list is news twice")
	}
}

func TestShardsIgnoreTheListOfALostSentinel(t *testing.T) {
	w := newClusterWorld(t)
	answer := w.running[place('1')]
	answer.Shards = listOf("a", 1, "x")
	w.Hear(place('1'), answer, w.now)
	w.Lose(place('1'), "silent", w.now)
	if w.shards.Review(&w.Tracker) {
		t.Errorf("the list is %v, want none", w.shards.List())
	}
}

func TestShardsIgnoreAStrangerAtAMembersAddress(t *testing.T) {
	w := newClusterWorld(t)
	w.offer(offers{'1': listOf("a", 1, "x")})
	w.run("stranger", "1", "elsewhere", 1)
	if w.offer(offers{'1': listOf("b", 2, "x")}) {
		t.Errorf("the list is %v, which is the stranger's", w.shards.List())
	}
}

func TestFirstAt(t *testing.T) {
	inForce, older := listOf("a", 2, "-", "y"), listOf("a", 1, "x", "y")
	for name, c := range map[string]struct {
		inForce, offered *shardlist.Ports
		group, want      string
	}{
		"neither has a list":        {nil, nil, "g", ""},
		"only the sentinel has one": {nil, older, "g", "x"},
		"the sentinel has none":     {inForce, nil, "g", "y"},
		"the sentinel lags":         {inForce, older, "g", "y"},
		"it is ahead":               {inForce, listOf("a", 3, "z", "y"), "g", "z"},
		"it is of another group":    {inForce, older, "h", "x"},
		"it has another cluster":    {inForce, listOf("b", 1, "z"), "g", "z"},
	} {
		s := Shards{list: c.inForce, group: "g"}
		if got := s.FirstAt(c.offered, c.group); got.Name != c.want {
			t.Errorf("%s: %q, want %q", name, got.Name, c.want)
		}
	}
}
