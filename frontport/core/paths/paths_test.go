package paths

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/frontport/core"
)

var (
	shipped  = timers.Settings{DownAfter: 5 * time.Second, RecoverWithin: 1500 * time.Millisecond}
	timeouts = core.Fleet{Settings: shipped}.Timeouts(0, false)
	plain    = Scene{Primary: "a", Servers: []string{"a", "b"}, CanAsk: true}
)

const step = 100 * time.Millisecond

// world answers a table's probes at once.
type world struct {
	Table
	scene   Scene
	now     time.Duration
	results map[string]Result
	probes  map[string]int
}

func newWorld(scene Scene) *world {
	w := &world{scene: scene, now: 1, results: map[string]Result{}, probes: map[string]int{}}
	w.Random = rand.New(rand.NewPCG(1, 2))
	return w
}

// pass lets time pass, and calls each, unless nil, at every step.
func (w *world) pass(d time.Duration, each func()) {
	for end := w.now + d; w.now < end; w.now += step {
		w.Follow(w.scene, w.now)
		if each != nil {
			each()
		}
		for _, p := range w.Due(w.now) {
			w.probes[p.Address]++
			w.Record(p.Address, Outcome{Result: w.results[p.Address], Cause: errors.New("cause")}, w.now)
		}
	}
}

func (w *world) poll() { w.Refresh(w.now) }

func (w *world) obstacle(c Conditions) string {
	reason, _ := w.Obstacle(c, &timeouts, w.now)
	return reason
}

func TestNewPrimaryIsNotJudgedByItsProbeAsALoadingReplica(t *testing.T) {
	scene := plain
	scene.UsesTLS = true
	w := newWorld(scene)
	w.results["b"] = Refusing
	w.pass(2*DoubtEvery, nil)
	w.results["b"], w.scene.Primary = Serving, "b"
	w.pass(DoubtEvery, nil)
	if _, isReached := w.Reached(w.now)["b"]; !isReached {
		t.Errorf("the new primary counts as unreached after %d probes", w.probes["b"])
	}
}

func TestProbesAreRareWithoutAReason(t *testing.T) {
	for name, c := range map[string]struct {
		scene       Scene
		isPolled    bool
		least, most int
	}{
		"plain":               {scene: plain, least: 12, most: 17},
		"TLS":                 {scene: Scene{Servers: []string{"a"}, CanAsk: true, UsesTLS: true}, least: 2, most: 3},
		"crowded":             {scene: Scene{Servers: []string{"a"}, CanAsk: true, IsCrowded: true}, least: 4, most: 6},
		"polled":              {scene: plain, isPolled: true, least: 120, most: 120},
		"no certificate":      {scene: Scene{Primary: "a", Servers: []string{"a"}, UsesTLS: true}, isPolled: true},
		"Valkey's sentinels":  {scene: Scene{Primary: "a", CanAsk: true}},
		"cut off with server": {scene: Scene{Primary: "a", CanAsk: true, LacksMajority: true}, least: 1, most: 1},
	} {
		w := newWorld(c.scene)
		w.pass(2*time.Minute, func() {
			if c.isPolled {
				w.poll()
			}
		})
		if n := w.probes["a"]; n < c.least || n > c.most {
			t.Errorf("%s: %d probes in two minutes", name, n)
		}
	}
}

func TestServerIsLostAfterTwoMisses(t *testing.T) {
	for result, isLost := range map[Result]bool{Unreachable: true, Distrusted: true, Silent: false, Refusing: false} {
		w := newWorld(plain)
		w.results["b"] = result
		w.pass(step, nil)
		if lost := w.Lost(timeouts.BusyFailover, w.now); len(lost) > 0 {
			t.Errorf("result %d loses %v at once", result, lost)
		}
		w.pass(DoubtEvery, nil)
		if lost := w.Lost(timeouts.BusyFailover, w.now); slices.Equal(lost, []string{"b"}) != isLost {
			t.Errorf("result %d loses %v", result, lost)
		}
	}
}

func TestAcceptingFailsOnceNoFailoverCanExplainIt(t *testing.T) {
	for result, c := range map[Result]struct {
		after       time.Duration
		word        string
		isLinkOfUse bool
	}{
		Refusing:    {word: "refuses"},
		Distrusted:  {word: "certificate", isLinkOfUse: true},
		Unreachable: {after: timeouts.Failover, word: "reached", isLinkOfUse: true},
		Silent:      {after: timeouts.BusyFailover, word: "silent", isLinkOfUse: true},
		Unavailable: {after: timeouts.BusyFailover, word: "does not serve"},
	} {
		w := newWorld(plain)
		w.results["a"] = result
		w.pass(c.after, func() {
			if reason := w.obstacle(Conditions{IsForAccepting: true}); reason != "" {
				t.Fatalf("result %d: after %v, %s", result, w.now, reason)
			}
		})
		w.pass(step, nil)
		if reason := w.obstacle(Conditions{IsForAccepting: true}); !strings.Contains(reason, c.word) {
			t.Errorf("result %d: the obstacle is %q", result, reason)
		}
		if reason := w.obstacle(Conditions{IsForAccepting: true, HasLink: true}); (reason == "") != c.isLinkOfUse {
			t.Errorf("result %d: with a link, the obstacle is %q", result, reason)
		}
		w.DialFailed()
		if w.obstacle(Conditions{IsForAccepting: true, HasLink: true}) == "" {
			t.Errorf("result %d: a link hides that a client needs another", result)
		}
		w.results["a"] = Serving
		w.pass(DoubtEvery+step, w.poll)
		if reason := w.obstacle(Conditions{IsForAccepting: true}); reason != "" {
			t.Errorf("result %d: afterwards, %s", result, reason)
		}
	}
}

func TestReadyLastsWhileClientsCanWait(t *testing.T) {
	kept, cutOff := Conditions{KeepsSessions: true}, Conditions{KeepsSessions: true, HasSilentLink: true}
	for _, c := range []struct {
		result     Result
		conditions Conditions
		lasts      time.Duration
	}{
		{Unreachable, Conditions{}, timeouts.Wait},
		{Unreachable, kept, timeouts.Wait},
		{Unreachable, cutOff, timeouts.Failover},
		{Silent, Conditions{}, timeouts.Wait},
		{Silent, cutOff, timeouts.BusyFailover},
		{Unavailable, kept, timeouts.Wait},
		{Unavailable, Conditions{}, timeouts.BusyFailover},
	} {
		w := newWorld(plain)
		w.pass(time.Minute, w.poll)
		w.results["a"] = c.result
		w.pass(c.lasts-DoubtEvery-step, w.poll)
		before := w.obstacle(c.conditions)
		w.pass(DoubtEvery+2*step, w.poll)
		if after := w.obstacle(c.conditions); before != "" || after == "" {
			t.Errorf("%+v: the obstacle is %q before that time, and %q after it", c, before, after)
		}
	}
}

func TestPrimaryOfAnIsolatedFrontPortIsUnavailableFromTheCutOn(t *testing.T) {
	w := newWorld(plain)
	w.pass(time.Second, nil)
	cutAt := w.now
	w.results["a"] = Unavailable
	w.pass(isolationNotice, nil)
	w.scene.LacksMajority = true
	w.pass(step, nil)
	if since := w.UnavailableSince(); since != cutAt {
		t.Errorf("it is unavailable since %v, want %v", since, cutAt)
	}
}

func TestTimeAtMaxclientsDoesNotCountAsUnavailable(t *testing.T) {
	w := newWorld(plain)
	w.results["a"] = Refusing
	w.pass(time.Minute, nil)
	w.results["a"] = Unavailable
	w.pass(2*DoubtEvery, nil)
	if lasted := w.now - w.UnavailableSince(); lasted > 2*DoubtEvery {
		t.Errorf("it has been unavailable for %v", lasted)
	}
}

func TestLinkIsOfNoUseOnceItsCertificateIsRejected(t *testing.T) {
	w := newWorld(plain)
	w.Follow(plain, w.now)
	w.Due(w.now)
	w.Record("a", Outcome{Result: Distrusted, Cause: errors.New("bad certificate"), IsRejected: true}, w.now)
	if reason := w.obstacle(Conditions{KeepsSessions: true, HasLink: true}); !strings.Contains(reason, "certificate") {
		t.Errorf("the obstacle is %q", reason)
	}
}

func TestRejectedCertificateKeepsAllClientsOfAUnixSocketOut(t *testing.T) {
	for _, admitsAnonymous := range []bool{false, true} {
		w := newWorld(plain)
		w.Follow(plain, w.now)
		w.Due(w.now)
		w.Record("a", Outcome{
			Result: Distrusted, Cause: errors.New("bad certificate"), IsRejected: true, AdmitsAnonymous: admitsAnonymous,
		}, w.now)
		withPort, without := w.obstacle(Conditions{}), w.obstacle(Conditions{IsUnixOnly: true})
		if withPort != "" || !strings.Contains(without, "certificate") {
			t.Errorf("the obstacle is %q with a TCP port, and %q without", withPort, without)
		}
	}
}

func TestNewPrimaryInheritsOnlyTheFailuresOfItsPath(t *testing.T) {
	for result, want := range map[Result]bool{Distrusted: true, Unreachable: true, Unavailable: false, Refusing: false} {
		w := newWorld(plain)
		w.results["b"] = result
		w.pass(time.Minute, nil)
		w.scene.Primary = "b"
		w.Follow(w.scene, w.now)
		if _, since := w.Failure(); (since == w.now) != want {
			t.Errorf("result %d: at %v, the new primary fails since %v", result, w.now, since)
		}
	}
}

func TestBusyPrimaryIsNoObstacleBeyondAShortWait(t *testing.T) {
	patient := core.Fleet{Settings: timers.Settings{DownAfter: 30 * time.Second}}.Timeouts(5*time.Second, false)
	w := newWorld(plain)
	w.results["a"] = Silent
	w.pass(30*time.Second, w.poll)
	if reason, _ := w.Obstacle(Conditions{}, &patient, w.now); reason != "" {
		t.Errorf("the obstacle is %q", reason)
	}
}

func TestReadyOutlastsAFailoverThatIsLongerThanTheDefaultWait(t *testing.T) {
	for _, isSet := range []bool{false, true} {
		slow := core.Fleet{Settings: timers.Settings{DownAfter: 30 * time.Second}}.Timeouts(5*time.Second, isSet)
		for _, result := range []Result{Unreachable, Unavailable} {
			w := newWorld(plain)
			w.results["a"] = result
			w.pass(30*time.Second, w.poll)
			ready, _ := w.Obstacle(Conditions{KeepsSessions: true, HasSilentLink: true}, &slow, w.now)
			accepting, _ := w.Obstacle(Conditions{IsForAccepting: true}, &slow, w.now)
			if (ready != "") != isSet || accepting == "" {
				t.Errorf("result %d, the wait is set (%v): the obstacles are %q and %q", result, isSet, ready, accepting)
			}
		}
	}
}

func TestFailoverDoesNotEndAnOutage(t *testing.T) {
	w := newWorld(plain)
	w.results["a"], w.results["b"] = Unreachable, Unreachable
	w.pass(time.Minute, nil)
	w.scene.Primary = "b"
	w.pass(step, nil)
	if reason := w.obstacle(Conditions{}); !strings.Contains(reason, "reached") {
		t.Errorf("the obstacle is %q", reason)
	}
}

func TestLackOfRoomIsNoObstacleUnlessAskedFor(t *testing.T) {
	for _, isFull := range []bool{false, true} {
		w := newWorld(plain)
		w.Follow(plain, w.now)
		w.Due(w.now)
		w.Record("a", Outcome{Result: Refusing, Cause: errors.New("cause"), IsFull: isFull}, w.now)
		if reason := w.obstacle(Conditions{IsFull: true}); (reason == "") != isFull {
			t.Errorf("with a primary that is full (%v), the obstacle is %q", isFull, reason)
		}
	}
}

func TestFrontPortsOwnObstacles(t *testing.T) {
	w := newWorld(plain)
	w.pass(step, nil)
	for word, c := range map[string]Conditions{
		"shutting down": {IsStopping: true}, "maxclients": {IsFull: true, IsForAccepting: true},
		"expired": {HasExpired: true, FailsClients: true, HasLink: true},
	} {
		if reason := w.obstacle(c); !strings.Contains(reason, word) {
			t.Errorf("%+v: the obstacle is %q", c, reason)
		}
	}
}

func TestFlowIsForgottenOnlyWhileNewConnectionsSucceed(t *testing.T) {
	var f Flow
	var tally Tally
	for repetitions := 1; repetitions < 9; repetitions++ {
		tally.failed++
		if f.Judge(tally, repetitions) {
			t.Fatal("an outage counts against the connection")
		}
	}
	for repetitions, want := range []bool{false, false, true} {
		tally.connected++
		if f.Judge(tally, 9+repetitions) != want || f.IsInOutage() {
			t.Errorf("%d repetitions after the outage, it is forgotten: %v", repetitions, !want)
		}
	}
}

func TestPrimaryIsSilentOnlySinceItsLastAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		answer      func(w *world)
		isAccepting bool
	}{
		"to a probe":  {func(w *world) { w.AnsweredLate("a", w.now) }, true},
		"to a client": {func(w *world) { w.Replied(w.now) }, false},
	} {
		w := newWorld(plain)
		w.results["a"] = Silent
		for range 10 {
			w.pass(4*time.Second, w.poll)
			reason, lost := w.obstacle(Conditions{}), w.Lost(timeouts.BusyFailover, w.now)
			if unserved := w.now - w.UnservedSince(); reason != "" || len(lost) > 0 || unserved != 4*time.Second {
				t.Fatalf("%s: the obstacle is %q, %v are lost, and clients are unserved for %v", name, reason, lost, unserved)
			}
			c.answer(w)
		}
		if reason := w.obstacle(Conditions{IsForAccepting: true}); (reason == "") != c.isAccepting {
			t.Errorf("%s: the obstacle for /accepting is %q", name, reason)
		}
		w.pass(timeouts.Wait, w.poll)
		if reason := w.obstacle(Conditions{}); !strings.Contains(reason, "silent") {
			t.Errorf("%s: when the answers have ended, the obstacle is %q", name, reason)
		}
	}
}

func TestFrontPortsOwnStallIsNoSilenceOfThePrimary(t *testing.T) {
	w := newWorld(plain)
	w.Follow(plain, w.now)
	w.Due(w.now)
	w.now += time.Minute
	w.Record("a", Outcome{Result: Silent, Cause: errors.New("timeout")}, w.now)
	if unserved := w.now - w.UnservedSince(); unserved > 2*ProbeMax {
		t.Errorf("clients count as unserved for %v", unserved)
	}
}

func TestAServerThatIsListedAgainIsTriedAtOnce(t *testing.T) {
	for _, canAsk := range []bool{true, false} {
		w := newWorld(Scene{Primary: "a", Servers: []string{"a", "b"}, UsesTLS: true, CanAsk: canAsk})
		w.pass(time.Second, nil)
		w.results["b"], w.scene.Servers = Unreachable, []string{"a"}
		w.pass(step, nil)
		w.scene.Servers = []string{"a", "b"}
		w.pass(DoubtEvery+2*step, nil)
		if lost := w.Lost(time.Minute, w.now); !slices.Equal(lost, []string{"b"}) {
			t.Errorf("with CanAsk %t, it has lost %q", canAsk, lost)
		}
	}
}

func TestOnlyAnAnswerProvesThatAServerIsReached(t *testing.T) {
	for result, want := range map[Result]bool{Unavailable: true, Refusing: false, Silent: false, Unreachable: false} {
		w := newWorld(plain)
		w.pass(time.Second, nil)
		if age := w.Reached(w.now)["b"]; age != 1000 {
			t.Errorf("the first probe is %d ms old", age)
		}
		w.results["b"] = result
		w.pass(ProbeEvery, nil)
		if _, isReached := w.Reached(w.now)["b"]; isReached != want {
			t.Errorf("after result %d, it is reached: %t", result, isReached)
		}
	}
}
