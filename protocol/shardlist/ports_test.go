package shardlist

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// named returns a shard whose ID ends in the number.
func named(number int, name string) Named {
	digits := strconv.Itoa(number)
	return Named{ID: "s" + strings.Repeat("0", idBytes-1-len(digits)) + digits, Name: name}
}

func whole() bool   { return true }
func partial() bool { return false }

func TestPortsFollowTheShards(t *testing.T) {
	a, b, c, d := named(1, "a"), named(2, "b"), named(3, "c"), named(4, "d")
	before := new(Ports).Updated([]Named{a, b, c}, whole)
	for name, step := range map[string]struct {
		watched []Named
		isWhole func() bool
		want    []Named
		former  []string
	}{
		"one is added":                 {[]Named{d, c, b, a}, whole, []Named{a, b, c, d}, nil},
		"one is removed":               {[]Named{b, c}, whole, []Named{{}, b, c}, []string{"a"}},
		"a vacant port is not reused":  {[]Named{a, c, d}, whole, []Named{a, {}, c, d}, []string{"b"}},
		"the first port is reused":     {[]Named{b, c, d}, whole, []Named{d, b, c}, []string{"a"}},
		"one is forgotten":             {[]Named{a, c, d}, partial, []Named{a, b, c, d}, nil},
		"one is watched by a new name": {[]Named{a, named(2, "x"), c}, partial, []Named{a, named(2, "x"), c}, []string{"b"}},
		"one is made anew":             {[]Named{a, c, named(9, "b")}, partial, []Named{a, named(9, "b"), c}, nil},
		"one has two names":            {[]Named{named(2, "x"), a, b, c, d}, whole, []Named{a, b, c, d}, nil},
	} {
		got := before.Updated(step.watched, step.isWhole)
		if !slices.Equal(got.Shards, step.want) || !slices.Equal(got.Former, step.former) || got.Version != 2 {
			t.Errorf("%s: %s", name, got)
		}
		if again := got.Updated(step.watched, step.isWhole); again != got {
			t.Errorf("%s: %s becomes %s", name, got, again)
		}
	}
}

func TestVacantPortAsksAboutTheFirstShard(t *testing.T) {
	b, c := named(2, "b"), named(3, "c")
	p := &Ports{Version: 1, Shards: []Named{{}, b, c}}
	if got := []Named{p.AskedAt(0), p.AskedAt(1), p.AskedAt(2), p.AskedAt(3)}; !slices.Equal(got, []Named{b, b, c, b}) {
		t.Error(got)
	}
}

func TestShardKeepsItsPortWhateverTheOthersDo(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	watched := []Named{named(0, "first")}
	p := new(Ports).Updated(watched, whole)
	for i := 1; i < PortsMax; i++ {
		if len(watched) > 1 && random.IntN(2) == 0 {
			gone := random.IntN(len(watched))
			watched = slices.Delete(watched, gone, gone+1)
		} else {
			watched = append(watched, named(i, "shard "+strconv.Itoa(i)+"=+\xff"))
		}
		next := p.Updated(watched, whole)
		for _, s := range watched {
			if was, is := slices.Index(p.Shards, s), slices.Index(next.Shards, s); is < 0 || was >= 0 && was != is {
				t.Fatalf("%s goes from port %d to %d", s.Name, was, is)
			}
		}
		if read, err := ParsePorts(next.String()); err != nil || !reflect.DeepEqual(read, next) || !next.Knows("first") {
			t.Fatalf("%s is read as %s: %v", next, read, err)
		}
		p = next
	}
}

func TestMalformedPortsAreRefused(t *testing.T) {
	a := named(1, "a").ID + "=a"
	other := "s1" + strings.Repeat("0", idBytes-2) + "=b"
	for _, text := range []string{
		"", "ports 1", "ports 1 -", "ports x " + a, "ports 1 =a", "ports 1 " + a + " " + a, "ports 1 " + a + " " + other,
		"ports 0 " + a + " -", "ports 1 " + a + "%", "ports 1 " + a + strings.Repeat(" -", PortsMax),
	} {
		if p, err := ParsePorts(text); err == nil {
			t.Errorf("%.100q is read as %.100s", text, p)
		}
	}
}

func FuzzPorts(f *testing.F) {
	f.Add("ports 3 - " + named(1, "").ID + "=a%20b +c")
	f.Add("ports 0 =plain")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := ParsePorts(text)
		if err != nil || len(p.String()) > PortsBytesMax {
			return
		}
		if again, err := ParsePorts(p.String()); err != nil || !reflect.DeepEqual(again, p) {
			t.Errorf("%q is read as %s, and that as %s: %v", text, p, again, err)
		}
	})
}
