package frontport

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/checkin"
	"valkey/sentinel/link"
)

// world plays sentinels to an allegiance. A digit stands for the address 10.0.0.<digit>:1.
type world struct {
	follower
	t       *testing.T
	now     time.Time
	running map[Address]source
	primary string
}

func place(digit rune) Address { return Address{"10.0.0." + string(digit), 1} }

func newWorld(t *testing.T, seeds string) *world {
	t.Helper()
	w := &world{t: t, now: time.Now(), running: map[Address]source{}}
	w.links = link.New(link.Dialer{})
	t.Cleanup(w.links.Close)
	for _, digit := range seeds {
		w.allegiance.seeds = append(w.allegiance.seeds, place(digit))
	}
	w.restart()
	return w
}

func (w *world) restart() {
	next := allegiance{seeds: w.allegiance.seeds, beganAt: w.now}
	if w.allegiance.exceedsSeeds(w.sources) {
		next.fleet = w.allegiance.fleet
	}
	w.allegiance = next
	w.sources, w.primary = nil, ""
}

// group runs sentinels at the places. Without an id they are stock. Their own ids derive from the id's first letter.
func (w *world) group(id, places, primary string, epoch uint64) {
	fleet := checkin.Fleet{Group: id, Servers: []string{primary}}
	for _, digit := range places {
		self := id[:min(len(id), 1)] + string(digit)
		fleet.Members = append(fleet.Members, checkin.Member{ID: self, Address: place(digit).String()})
	}
	for i, digit := range places {
		s := source{view: view{primary: primary, epoch: epoch}}
		if id != "" {
			s.roster = checkin.Roster{Fleet: fleet, Self: fleet.Members[i].ID, IsCurrent: true}
		}
		w.running[place(digit)] = s
	}
}

func (w *world) stop(places string) {
	for _, digit := range places {
		delete(w.running, place(digit))
	}
}

// follows lets a minute pass, in which the front port must go to want, and nowhere else on the way.
func (w *world) follows(want string) {
	w.t.Helper()
	a, before := &w.allegiance, w.primary
	for range 60 {
		w.setSources(a.addresses(w.sources))
		for _, s := range w.sources {
			w.hear(s)
			a.review(w.sources, w.now)
			w.primary = cmp.Or(choose(a.views(w.sources), w.primary, w.now), w.primary)
			if w.primary != before && w.primary != want {
				w.t.Fatalf("the front port goes from %q to %q, want %q", before, w.primary, want)
			}
		}
		w.now = w.now.Add(time.Second)
	}
	if w.primary != want {
		w.t.Fatalf("the front port stays with %q, want %q", w.primary, want)
	}
}

func (w *world) hear(s *source) {
	there, runs := w.running[s.Address]
	if !runs || w.allegiance.shuns(s, w.sources) {
		s.view.trouble = "silent"
		return
	}
	if !s.answers() {
		s.answersSince = w.now
	}
	s.view, s.roster = there.view, there.roster
	s.view.heardAt, s.toldAt = w.now, w.now
}

func (w *world) dials(want string) {
	w.t.Helper()
	var places []string
	for _, s := range w.sources {
		if !w.allegiance.shuns(s, w.sources) {
			places = append(places, strings.TrimPrefix(s.Host, "10.0.0."))
		}
	}
	slices.Sort(places)
	if strings.Join(places, "") != want {
		w.t.Fatalf("the front port dials %v, want %s", places, want)
	}
}

// replaced returns a world whose group has moved from the seeds 123 to 567.
func replaced(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, "123")
	for _, places := range []string{"123", "234", "345", "456", "567"} {
		w.stop("1234")
		w.group("g", places, "a", 1)
		w.follows("a")
		w.dials(places)
	}
	return w
}

func TestStrangersAtFormerAddressesAreNotFollowed(t *testing.T) {
	for _, stranger := range []string{"other", ""} {
		w := replaced(t)
		w.group(stranger, "123", "x", 99)
		w.stop("567")
		w.follows("a")
		w.group("g", "567", "b", 2)
		w.restart()
		w.follows("b")
	}
}

func TestStrangerAtAMembersAddressIsNotFollowed(t *testing.T) {
	for _, stranger := range []string{"other", ""} {
		w := newWorld(t, "123")
		w.group("g", "123", "a", 1)
		w.group(stranger, "1", "x", 99) // It answers first.
		w.follows("a")
		w.stop("23")
		w.follows("a")
	}
}

func TestStartGoesByTheSeedsOnlyIfTheLearnedFleetIsGone(t *testing.T) {
	w := replaced(t)
	w.stop("567")
	w.group("other", "123", "x", 0)
	w.restart()
	w.allegiance.reachesServer = true
	w.follows("")
	w.allegiance.reachesServer = false
	w.follows("x")
}

func TestFleetThatIsRebuiltInPlaceIsFollowed(t *testing.T) {
	for _, seeds := range []string{"1", "123"} {
		w := newWorld(t, seeds)
		for i, id := range []string{"g", "h", "", "i"} {
			w.group(id, "123", "of "+id, uint64(9-i))
			w.follows("of " + id)
			w.stop("123")
			w.follows("of " + id)
		}
	}
}

func TestForcedGroupIsFollowedAndTheFormerMayPrevail(t *testing.T) {
	w := newWorld(t, "123")
	w.group("g", "123", "a", 1)
	w.follows("a")
	w.stop("12")
	w.group("g2", "3", "b", 2)
	w.follows("b")
	w.group("g", "123", "c", 3)
	w.stop("3")
	w.follows("c")
}

func TestSeedsServeWhereAnnouncedAddressesDoNot(t *testing.T) {
	w := newWorld(t, "123")
	for _, id := range []string{"g", "h"} {
		w.group(id, "567", id, 0)
		for _, digit := range "123" {
			w.running[place(digit)] = w.running[place(digit+4)]
		}
		w.stop("567")
		w.follows(id)
		w.dials("123")
		if w.allegiance.exceedsSeeds(w.sources) {
			t.Error("a file would outlast a change of where the seeds lead")
		}
	}
}

func TestLearnedSentinelsOutlastADowngrade(t *testing.T) {
	w := replaced(t)
	w.group("", "567", "a", 1)
	w.follows("a")
	w.restart()
	w.group("", "567", "b", 2)
	w.follows("b")
}
