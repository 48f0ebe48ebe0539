package discovery

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/checkin"
)

// world plays sentinels to a Tracker. A digit stands for the address 10.0.0.<digit>:1, and a letter for a name.
type world struct {
	Tracker
	t       *testing.T
	now     time.Duration
	seeds   []Address
	running map[Address]Answer
	// denials are the errors of the addresses that are not just silent.
	denials map[Address]string
	learned checkin.Fleet
	// names has the digit that each name leads to, and lookups what was kept of that.
	names   map[Address]rune
	lookups Lookups
}

func place(digit rune) Address {
	if digit > '9' {
		return Address{string(digit), 1}
	}
	return Address{"10.0.0." + string(digit), 1}
}

func newWorld(t *testing.T, seeds string) *world {
	t.Helper()
	w := &world{t: t, now: 1, running: map[Address]Answer{}}
	for _, digit := range seeds {
		w.seeds = append(w.seeds, place(digit))
	}
	w.restart()
	return w
}

func (w *world) restart() {
	if fleet, isKnown := w.Memory(); fleet != nil {
		w.learned, w.lookups = *fleet, w.Lookups()
	} else if isKnown {
		w.learned = checkin.Fleet{}
	}
	w.Tracker = Tracker{}
	w.Start(w.seeds, w.learned, w.now)
	w.Recall(w.lookups)
}

func (w *world) reload() {
	w.restart()
	w.Continue(w.seeds, w.learned, w.now)
}

// run starts sentinels at the places. Without an id they are stock. Their own ids derive from the id's first letter.
func (w *world) run(id, places, primary string, epoch uint64) {
	fleet := checkin.Fleet{Group: id, Servers: []string{primary}}
	for _, digit := range places {
		self := id[:min(len(id), 1)] + string(digit)
		fleet.Members = append(fleet.Members, checkin.Member{ID: self, Address: place(digit).String()})
	}
	for i, digit := range places {
		s := Answer{Primary: primary, Epoch: epoch}
		if id != "" {
			s.Roster = checkin.Roster{Fleet: fleet, Self: fleet.Members[i].ID, IsCurrent: true}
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
	before := w.Primary()
	for range 60 {
		w.Tick(w.now)
		for i := 0; i < len(w.Addresses()); i++ {
			w.ask(w.Addresses()[i])
			if got := w.Primary(); got != before && got != want {
				w.t.Fatalf("the front port goes from %q to %q, want %q", before, got, want)
			}
		}
		w.now += time.Second
	}
	if w.Primary() != want {
		w.t.Fatalf("the front port stays with %q, want %q", w.Primary(), want)
	}
}

func (w *world) ask(at Address) {
	if digit, ok := w.names[at]; ok {
		w.Resolve(at, []string{place(digit).String()})
	}
	if answer, runs := w.running[at]; runs {
		w.Hear(at, answer, w.now)
	} else {
		w.Lose(at, cmp.Or(w.denials[at], "silent"), w.now)
	}
}

func (w *world) dials(want string) {
	w.t.Helper()
	var places []string
	for _, at := range w.Addresses() {
		places = append(places, strings.TrimPrefix(at.Host, "10.0.0."))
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
		w.run("g", places, "a", 1)
		w.follows("a")
		w.dials(places)
	}
	return w
}

func TestStrangersAtFormerAddressesAreNotFollowed(t *testing.T) {
	for _, stranger := range []string{"other", ""} {
		w := replaced(t)
		w.run(stranger, "123", "x", 99)
		w.stop("567")
		w.follows("a")
		w.run("g", "567", "b", 2)
		w.follows("b")
	}
}

func TestOldSentinelsCountForNothingAfterTheCutOver(t *testing.T) {
	w := newWorld(t, "1234")
	w.run("g", "123", "old", 1)
	w.run("", "4", "old", 99)
	w.follows("old")
	w.run("g", "123", "a", 2)
	for _, digit := range "123" {
		answer := w.running[place(digit)]
		answer.Roster.Servers, answer.Roster.WayBack = []string{"a", "old"}, "old"
		w.running[place(digit)] = answer
	}
	w.follows("a")
}

func TestStrangerAtAMembersAddressIsNotFollowed(t *testing.T) {
	for _, stranger := range []string{"other", ""} {
		w := newWorld(t, "123")
		w.run("g", "123", "a", 1)
		w.run(stranger, "1", "x", 99) // It answers first.
		w.follows("a")
		w.stop("23")
		w.follows("a")
	}
}

func TestStartServesTheFleetThatTheSeedsLeadTo(t *testing.T) {
	// A copy of the fleet has the same ids, and Valkey's sentinels have none.
	for _, id := range []string{"other", "g", ""} {
		for _, places := range []string{"123", "12"} {
			w := replaced(t)
			w.run(id, places, "x", 0)
			w.restart()
			w.dials("123")
			w.follows("x")
			givenUp, again := w.GivenUp(), w.GivenUp()
			if givenUp == nil || givenUp.Group != "g" || again != nil {
				t.Errorf("%q at %s: the fleet that is given up is %v, or is named twice", id, places, givenUp)
			}
		}
	}
}

func TestMinorityOfTheSeedsDoesNotReplaceTheLearnedFleet(t *testing.T) {
	for id, want := range map[string]string{"g": "a", "other": "x"} {
		w := newWorld(t, "123")
		w.run("g", "234", "a", 1)
		w.follows("a")
		w.stop("234")
		w.run("other", "1", "x", 0)
		w.restart()
		w.follows("")
		w.run(id, "23", want, 1)
		w.follows(want)
	}
}

func TestStraySeedLeavesTheLearnedFleetInService(t *testing.T) {
	for _, seeds := range []string{"123", "pqr"} {
		w := newWorld(t, seeds)
		w.learned = replaced(t).Fleet()
		w.run("g", "567", "a", 1)
		w.run("other", seeds[:1], "x", 99)
		w.restart()
		w.follows("a")
	}
}

func TestStartServesASurvivor(t *testing.T) {
	for _, seeds := range []string{"p", "pq", "pqr", "123"} {
		// The learned servers lack those that were down. FORCE keeps a sentinel's id, and a rebuild only the addresses.
		for id, primary := range map[string]string{"g": "b", "g2": "b", "h": "a"} {
			w := newWorld(t, seeds)
			w.run("g", seeds+"45", "a", 1)
			w.follows("a")
			w.stop(seeds + "45")
			w.run(id, seeds[:1], primary, 2)
			w.restart()
			w.follows(primary)
		}
	}
}

func TestSilentSeedsLeaveTheFirstClientTimeToBeServed(t *testing.T) {
	for seeds, wait := range map[string]time.Duration{"123": 2 * time.Second, "pqr": 4 * time.Second} {
		w := newWorld(t, seeds)
		w.learned = replaced(t).Fleet()
		w.restart()
		w.Tick(w.now + wait - 1)
		w.dials(seeds)
		w.Tick(w.now + wait)
		if !slices.Contains(w.Addresses(), place('5')) {
			t.Errorf("after %v, the front port dials only %v", wait, w.Addresses())
		}
	}
}

func TestReloadStaysWithTheFleet(t *testing.T) {
	w := replaced(t)
	w.run("other", "123", "x", 0)
	w.reload()
	w.follows("a")
}

func TestSlowSeedStillDecides(t *testing.T) {
	w := replaced(t)
	w.restart()
	w.ask(place('1'))
	w.now += addressWait - 1
	w.Tick(w.now)
	w.dials("123")
	w.run("other", "23", "x", 0)
	w.ask(place('3'))
	w.follows("x")
}

func TestLearnedSentinelsHelpIfTheSeedsLeadNowhere(t *testing.T) {
	w := replaced(t)
	w.run("g", "567", "b", 2)
	w.restart()
	w.follows("b")
	w.run("other", "123", "x", 99)
	w.follows("b")
	if w.GivenUp() != nil {
		t.Error("the learned fleet counts as given up")
	}
}

func TestSeedThatIsCutOffWithAFormerPrimaryKeepsTheLearnedSentinels(t *testing.T) {
	w := newWorld(t, "1")
	w.run("g", "123", "a", 1)
	cutOff := w.running[place('1')]
	cutOff.Roster.IsCurrent = false
	w.run("g", "123", "b", 2)
	w.follows("b")
	w.running[place('1')] = cutOff
	for _, begin := range []func(){w.restart, w.reload} {
		begin()
		w.follows("b")
	}
	w.stop("23")
	w.restart()
	w.ask(place('1'))
	w.Tick(w.now + startMax)
	if w.Primary() != "a" {
		t.Errorf("while the others are silent, the front port goes to %q", w.Primary())
	}
}

func TestSeedsDecideUntilThereIsAPrimary(t *testing.T) {
	w := replaced(t)
	w.stop("567")
	w.restart()
	w.follows("")
	w.run("other", "123", "x", 0)
	w.follows("x")
}

func TestNameThatDeniesTheLoginLeadsSomewhere(t *testing.T) {
	for _, why := range []string{"WRONGPASS invalid", "NOAUTH needed", "remote error: tls: bad certificate"} {
		for seed, want := range map[rune]string{'p': "", '1': "a"} {
			w := newWorld(t, string(seed))
			w.learned = replaced(t).Fleet()
			w.run("g", "567", "a", 1)
			w.denials = map[Address]string{place(seed): why}
			w.restart()
			w.follows(want)
		}
	}
}

func TestNameWithANewAddressLeadsSomewhere(t *testing.T) {
	for name, c := range map[string]struct {
		to   rune
		want string
	}{
		"its former address": {'1', "a"},
		"a member":           {'5', "a"},
		"a member's name":    {'8', "a"},
		"no address":         {0, "a"},
		"a new address":      {'9', ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "p")
			w.names = map[Address]rune{place('p'): '1', place('q'): '8'}
			w.run("g", "p5", "a", 1)
			w.follows("a")
			w.stop("p")
			w.run("g", "56q", "a", 1)
			w.follows("a")
			clear(w.names)
			if c.to != 0 {
				w.names[place('p')] = c.to
			}
			for range 2 { // The first start must not make the new address the known one.
				w.restart()
				w.follows(c.want)
			}
			w.run("other", "p", "x", 0)
			w.follows(cmp.Or(c.want, "x"))
		})
	}
}

func TestSeedsDecideWhenTheNetworkComesLate(t *testing.T) {
	for _, learnedFails := range []bool{true, false} {
		for seeds, want := range map[string]string{"p": "x", "q": "a"} {
			w := newWorld(t, seeds)
			w.learned = replaced(t).Fleet()
			w.restart()
			w.ask(w.seeds[0])
			if learnedFails {
				w.ask(place('5'))
			} else {
				w.now += lateAnswerMin
			}
			w.run("g", "567", "a", 1)
			w.run("other", "p", "x", 0)
			w.ask(place('5'))
			if w.Primary() != "" {
				t.Fatal("the learned fleet is served before the seed has been asked again")
			}
			w.follows(want)
		}
	}
}

func TestOnlyAnotherFleetsSentinelIsAStranger(t *testing.T) {
	w := newWorld(t, "123")
	w.run("g", "123", "a", 1)
	w.follows("a")
	w.run("other", "1", "x", 0)
	w.ask(place('1'))
	if !w.IsStranger(place('1')) || w.IsStranger(place('2')) {
		t.Errorf("strangers: the first %v, the second %v", w.IsStranger(place('1')), w.IsStranger(place('2')))
	}
}

func TestRetiredSeedDoesNotHideTheFleetThatItWatches(t *testing.T) {
	w := replaced(t)
	w.running[place('1')] = Answer{Primary: "a", Epoch: 1, Roster: checkin.Roster{Self: "g1"}}
	w.run("g", "567", "b", 2)
	w.restart()
	w.follows("b")
}

func TestFleetThatIsRebuiltInPlaceIsFollowed(t *testing.T) {
	for _, seeds := range []string{"1", "123"} {
		w := newWorld(t, seeds)
		for i, id := range []string{"g", "h", "", "i"} {
			w.run(id, "123", "of "+id, uint64(9-i))
			w.follows("of " + id)
			w.stop("123")
			w.follows("of " + id)
		}
	}
}

func TestForcedGroupIsFollowedAndTheFormerMayPrevail(t *testing.T) {
	w := newWorld(t, "123")
	w.run("g", "123", "a", 1)
	w.follows("a")
	w.stop("12")
	w.run("g2", "3", "b", 2)
	w.follows("b")
	w.run("g", "123", "c", 3)
	w.stop("3")
	w.follows("c")
}

func TestStartStaysWithAForcedGroupThatTheSeedsStillList(t *testing.T) {
	for _, seeds := range []string{"1", "12", "123"} {
		w := newWorld(t, seeds)
		w.run("g", "123", "a", 1)
		w.follows("a")
		w.stop("12")
		w.run("g2", "3", "b", 2)
		w.follows("b")
		w.run("g", "123", "a", 1)
		w.run("g2", "3", "b", 2)
		w.follows("b")
		w.restart()
		w.follows("b")
		if w.GivenUp() != nil {
			t.Errorf("with the seeds %s, the forced group counts as given up", seeds)
		}
		w.stop("3")
		w.run("other", "12", "x", 0)
		w.restart()
		w.follows("x")
	}
}

func TestSeedsServeWhereAnnouncedAddressesDoNot(t *testing.T) {
	w := newWorld(t, "123")
	for _, id := range []string{"g", "h"} {
		w.run(id, "567", id, 0)
		for _, digit := range "123" {
			w.running[place(digit)] = w.running[place(digit+4)]
		}
		w.stop("567")
		w.follows(id)
		w.dials("123")
		if fleet, _ := w.Memory(); fleet != nil {
			t.Error("a file would outlast a change of where the seeds lead")
		}
	}
}

func TestLearnedSentinelsOutlastADowngrade(t *testing.T) {
	w := replaced(t)
	w.run("", "567", "a", 1)
	w.follows("a")
	w.restart()
	w.run("", "567", "b", 2)
	w.follows("b")
}

func TestMachineThatBootsAfterItsReplacementCapturesNoStart(t *testing.T) {
	w := replaced(t)
	w.run("g", "123", "long gone", 0)
	w.stop("23")
	stale := w.running[place('1')]
	stale.Roster.IsCurrent = false
	w.running[place('1')] = stale
	for range 2 {
		w.restart()
		w.follows("a")
	}
}

func TestOnlyTheWantedShardCounts(t *testing.T) {
	w := newWorld(t, "123")
	w.run("g", "123", "old", 9)
	watch := func(places, shard, primary string, epoch uint64) {
		for _, digit := range places {
			a := w.running[place(digit)]
			w.running[place(digit)] = Answer{Primary: primary, Epoch: epoch, Shard: shard, Roster: a.Roster}
		}
	}
	watch("123", "removed", "old", 9)
	w.Want("removed", w.now)
	w.follows("old")

	w.Want("added", w.now)
	w.follows("old")
	if w.HasWanted() {
		t.Error("the primary counts as the new shard's before any sentinel has named that")
	}

	watch("1", "added", "new", 1)
	w.follows("new")
	if !w.HasWanted() {
		t.Error("the new shard's primary does not count as that")
	}

	watch("2", "added", "newer", 2)
	w.follows("newer")

	w.Want("removed", w.now)
	if w.Primary() != "old" {
		t.Errorf("the primary is %q, although an answer about the wanted shard is at hand", w.Primary())
	}
}

func TestPrimaryWasDownUntilARosterHasItAgain(t *testing.T) {
	w := newWorld(t, "123")
	tell := func(primary string, epoch uint64, answering ...string) {
		w.run("g", "123", primary, epoch)
		for at, a := range w.running {
			a.Roster.Servers = answering
			w.running[at] = a
		}
		w.follows(primary)
	}
	tell("a", 1, "a", "b")
	if w.WasDown("a") {
		t.Error("a primary that answers counts as down")
	}
	tell("a", 1)
	tell("other", 2, "other")
	if !w.WasDown("a") || w.WasDown("other") {
		t.Error("the loss of all servers is forgotten at the next answer about another primary")
	}
	tell("a", 3, "a")
	if w.WasDown("a") {
		t.Error("a primary that is back counts as down")
	}
}
