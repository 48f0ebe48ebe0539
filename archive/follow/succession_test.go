package follow

import (
	"errors"
	"testing"
	"time"

	"filippo.io/age"

	"valkey/archive/object"
	"valkey/archive/replay"
)

func TestSuccessorWeakensNothingByAccident(t *testing.T) {
	t.Parallel()
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	keys, week := object.Recipients{key.Recipient()}, 7*24*time.Hour
	for name, c := range map[string]struct {
		options  Options
		standsBy bool
		// want is 0 for a refusal.
		want time.Duration
	}{
		"no recipient":         {Options{Keep: week}, false, 0},
		"--no-encryption":      {Options{Keep: week, AllowsPlain: true}, true, week},
		"no --keep":            {Options{Keep: time.Hour, Recipients: keys}, false, week},
		"--keep, alone":        {Options{Keep: time.Hour, Recipients: keys, Shortening: ShortensAlone}, false, time.Hour},
		"--keep, as a standby": {Options{Keep: time.Hour, Recipients: keys, Shortening: ShortensAlone}, true, week},
		"--shorten":            {Options{Keep: time.Hour, Recipients: keys, Shortening: AlwaysShortens}, true, time.Hour},
		"a longer --keep":      {Options{Keep: 2 * week, Recipients: keys}, true, 2 * week},
	} {
		first := newWorld(t, 1, newMemory(), fleetName)
		first.Recipients = keys
		first.run(0, 1, nil)
		// Another fleet of that name, which is in the clear, has a later base.
		other := newWorld(t, 2, first.place, fleetName)
		other.Recipients = nil
		other.run(0, baseSteps, nil)

		c.options.Group, c.options.Place = first.Group, first.place
		if c.standsBy { // It is then restarted.
			standby := &archiver{Options: c.options}
			standby.noteStandingBy(t.Context())
			standby.beside.Wait()
		}
		next := newFollower(&archiver{Options: c.options}, fleetName)
		last := first.chain.last
		err := next.takeOver(t.Context(), nil, map[string]int64{last.History: last.End})
		if errors.Is(err, errWouldBePlain) != (c.want == 0) || next.keepSeconds != seconds(c.want) ||
			err == nil && next.chain.name != first.chain.name {
			t.Errorf("%s: it keeps %d s: %v", name, next.keepSeconds, err)
		}
	}
}

func TestSuccessorInheritsFromItsOwnChainWhateverTheClock(t *testing.T) {
	t.Parallel()
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	w := newWorld(t, 1, newMemory(), fleetName)
	w.Recipients = nil
	w.run(0, baseSteps, nil)
	w.beginAnew(w.chain.last.End, w.chain.last.History)
	w.Recipients = object.Recipients{key.Recipient()}
	last := w.run(0, 1, nil).chain.last
	w.Recipients = nil
	err = newFollower(w.archiver, fleetName).takeOver(t.Context(), nil, map[string]int64{last.History: last.End})
	if !errors.Is(err, errWouldBePlain) {
		t.Errorf("without a recipient it gives %v", err)
	}
}

func TestSuccessorsUsersAreTheNewestWhateverTheClock(t *testing.T) {
	t.Parallel()
	const present = "user present on\n"
	w := newWorld(t, 1, newMemory(), fleetName).run(0, 1, nil)
	last := w.chain.last
	w.chain.releaseFile()
	w.follower = newFollower(w.archiver, fleetName)
	must(t, w.takeOver(t.Context(), nil, map[string]int64{last.History: last.End}))
	must(t, w.chain.storeUsers(w.chain.users.nextMicros((firstSecond-120)*1e6), []byte(present)))
	w.upload()
	if got, err := w.restore(replay.Request{}); err != nil || got.users != present {
		t.Errorf("it gives %+v: %v", got, err)
	}
}

func TestSuccessorWaitsForSettingsThatItCannotRead(t *testing.T) {
	t.Parallel()
	first := newWorld(t, 1, newMemory(), fleetName).run(0, 1, nil)
	first.place.objects[first.place.names(".json")[0]] = nil
	next, last := newFollower(&archiver{Options: first.Options}, fleetName), first.chain.last
	if err := next.takeOver(t.Context(), nil, map[string]int64{last.History: last.End}); err == nil {
		t.Error("it takes over")
	}
}
