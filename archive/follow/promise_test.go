package follow

import (
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"valkey/archive/object"
	"valkey/archive/replay"
	"valkey/frontend/resp"
	"valkey/protocol/archival"
	"valkey/store"
	"valkey/store/rdb"
)

func newMemory() *memory { return &memory{objects: map[string][]byte{}} }

// moduleNumber is the id of a C module's type, and a value that consists of one number.
const moduleNumber = "\x81\xb5\xeb\x2d\xff\xfa\xdd\x6c\x01\x02\x05\x00"

// moduleRestore replaces the key "m" by such a value.
var moduleRestore = wire("SET m v") + restoreOf("\x07"+moduleNumber)

func restoreOf(value string) string {
	payload := binary.LittleEndian.AppendUint16([]byte(value), 11)
	payload = binary.LittleEndian.AppendUint64(payload, rdb.Checksum(0, payload))
	return string(resp.AppendCommand(nil, "RESTORE", "m", "0", string(payload), "REPLACE"))
}

// newSite returns a sound archive in one of the forms that it can have, perhaps beside another fleet's.
func newSite(t *testing.T, seed uint64, last int, extra map[int]string) *world {
	t.Helper()
	w := newWorld(t, seed, newMemory(), fleetName).run(0, last, extra)
	if w.random.IntN(2) == 0 {
		w.place.keepsForever = w.random.IntN(4) == 0
		if err := w.merge(); (err != nil) != w.place.keepsForever {
			t.Fatalf("the merge gives %v", err)
		}
		w.place.keepsForever = false
	}
	if w.random.IntN(4) == 0 {
		newWorld(t, seed+1000, w.place, "other").run(0, 1, nil)
		for _, name := range w.place.names("other-") {
			w.place.objects[name] = nil
		}
	}
	return w
}

// harms are what can happen to an object.
var harms = []func(w *world, name string){
	func(w *world, name string) { delete(w.place.objects, name) },
	func(w *world, name string) { w.place.objects[name] = nil },
	func(w *world, name string) { w.place.objects[name] = []byte{} },
	func(w *world, name string) {
		w.place.objects[name] = w.place.objects[name][:w.random.IntN(len(w.place.objects[name]))]
	},
	func(w *world, name string) {
		w.place.objects[name][w.random.IntN(len(w.place.objects[name]))] ^= 1 << w.random.IntN(8)
	},
	func(w *world, name string) { w.place.objects[name] = append(w.place.objects[name], "appended"...) },
	func(w *world, name string) { // A copy has gone wrong.
		others := slices.DeleteFunc(w.place.names(w.chain.name+"/log/"), func(n string) bool { return n == name })
		w.place.objects[name] = w.place.objects[others[w.random.IntN(len(others))]]
	},
	func(w *world, name string) { // Its folder is gone.
		for _, other := range w.place.names(name[:strings.LastIndex(name, "/")]) {
			delete(w.place.objects, other)
		}
	},
}

// brokenSite returns an archive that is broken in a way which depends on the seed, with its last step and the harm.
func brokenSite(t *testing.T, seed uint64) (w *world, last int, harm string) {
	t.Helper()
	switch kind := int(seed % 40); kind {
	case 0:
		return newSite(t, seed, 2*lastStep, nil), 2 * lastStep, "overdue bases"
	case 1:
		extra := map[int]string{lastStep - int(seed/40%4): []string{wire("TS.ADD series 1"), moduleRestore}[seed/40%2]}
		return newSite(t, seed, lastStep, extra), lastStep, "an unknown command"
	default:
		w = newSite(t, seed, lastStep, nil)
		part := []string{".rdb", ".json", ".acl", "/log/", "/log/"}[kind%5]
		names := slices.DeleteFunc(w.place.names(part), func(n string) bool { return strings.HasPrefix(n, "other-") })
		name := names[w.random.IntN(len(names))]
		harms[kind/5](w, name)
		return w, lastStep, fmt.Sprintf("harm %d to %s", kind/5, name)
	}
}

// pastSteps returns steps that between them need every object, from the first base that still has a description on.
func (w *world) pastSteps() (steps []int) {
	for step := 0; step < lastStep; step += baseSteps {
		if len(steps) > 0 || len(w.place.names(fmt.Sprintf("-%d-%016x.json", secondOf(step), 0))) > w.others(step) {
			steps = append(steps, min(step+baseSteps-1, lastStep-1))
		}
	}
	return steps
}

// others counts the other fleet's descriptions of a step.
func (w *world) others(step int) int {
	if step == 0 && len(w.place.names("other-")) > 0 {
		return 1
	}
	return 0
}

func TestGreenIsNeverFollowedByAFailure(t *testing.T) {
	t.Parallel()
	const ways = 200
	alarms := 0
	for seed := range uint64(ways) {
		w, last, harm := brokenSite(t, seed)
		verdict, unsound := w.verdict(), w.verify()
		if verdict.IsFound() {
			alarms++
		}
		complain := func(what string, got restored, err error) {
			t.Errorf("seed %d, %s: the archiver says %s, and verify %v, but %s gives %+v: %v", seed, harm, verdict, unsound,
				what, got, err)
		}
		got, err := w.restore(replay.Request{Fleet: fleetName})
		isPresent := err == nil && got.step == last && got.users == usersOf(min(last, lastStep))
		// Only the archiver knows of objects that are gone without a trace, so verify promises the second that it names.
		if !isPresent && (verdict == archival.None || verdict == archival.PastDamaged) || err != nil && unsound == nil {
			complain("the newest second", got, err)
		}
		if last != lastStep && (verdict != archival.OldBase || unsound == nil) {
			complain("an overdue base", got, err)
		}
		for _, step := range w.pastSteps() {
			if unsound == nil && secondOf(step) > got.second {
				break
			}
			past, err := w.restore(replay.Request{Fleet: fleetName, At: secondOf(step)})
			if err != nil && (verdict == archival.None || unsound == nil) || err == nil && past.step != step {
				complain(fmt.Sprint("step ", step), past, err)
			}
		}
	}
	if alarms < ways*2/3 {
		t.Errorf("only %d of the ways have raised an alarm, so most harm nothing", alarms)
	}
}

func TestSoundArchiveRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	for seed := range uint64(24) {
		w := newSite(t, seed, lastStep, nil)
		if seed%3 == 0 {
			w.keeper.keepSeconds = baseSteps * stepSeconds
			w.verdict() // The first base expires.
		}
		if verdict, err := w.verdict(), w.verify(); verdict != archival.None || err != nil {
			t.Fatalf("seed %d: the archiver says %s, and verify %v", seed, verdict, err)
		}
		if w.chain.progress.needsRepair.Load() || w.chain.health.verdict().ProvenAge == archival.NeverProven {
			t.Errorf("seed %d: the archive is not proven, or gets a needless base", seed)
		}
		step := baseSteps + w.random.IntN(lastStep-baseSteps)
		got, err := w.restore(replay.Request{Fleet: fleetName, At: secondOf(step) + w.random.Int64N(stepSeconds)})
		if err != nil || got.step != step || got.users != usersOf(step) {
			t.Errorf("seed %d: step %d gives %+v: %v", seed, step, got, err)
		}
	}
}

func TestDamageOnTheWayToThePresentAsksForABase(t *testing.T) {
	t.Parallel()
	for _, part := range []string{".rdb", ".json", "/log/"} {
		w := newWorld(t, 1, newMemory(), fleetName).run(0, lastStep, nil)
		harms[3](w, slices.Max(w.place.names(part)))
		w.verdict()
		if !w.chain.progress.needsRepair.Load() {
			t.Errorf("damage to the last %s asks for no base", part)
		}
	}
}

func TestLostBeginningIsNoticed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, newMemory(), fleetName).run(0, lastStep, nil)
	a := &auditor{keeper: w.keeper}
	must(t, a.audit(t.Context()))
	must(t, w.place.Delete(t.Context(), w.place.names("/bases/")[:2]))
	must(t, a.audit(t.Context()))
	if got := w.chain.health.verdict().Fault; got != archival.PastDamaged {
		t.Errorf("the archiver says %s", got)
	}
}

func TestFaultOfAMomentIsSoonReadAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, newMemory(), fleetName).run(0, lastStep, nil)
	harms[1](w, w.place.names(".rdb")[0])
	w.verdict()
	p := newProver(w.keeper)
	kept, _, err := p.window(t.Context())
	must(t, err)
	if faulty, sound := p.dueAt(kept[2], false), p.dueAt(kept[1], false); sound.Sub(faulty) < w.CheckEvery/2 {
		t.Errorf("the faulty stretch is due at %v, and a sound one at %v", faulty, sound)
	}
}

func TestLostEndIsNoticed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, newMemory(), fleetName).run(0, 3, nil)
	delete(w.place.objects, slices.Max(w.place.names("/log/")))
	if got := w.verdict(); got != archival.Broken {
		t.Errorf("the archiver says %s", got)
	}
}

func TestMergedHoursKeepEachSecondAndFlush(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2, newMemory(), fleetName)
	w.Commands.Flushes = []string{"FLUSHDB"}
	w.run(0, 4, nil).follow(wire("SELECT 1", "FLUSHDB", "SELECT 0"))
	w.run(5, lastStep, nil)
	list := func() string {
		r, out := w.reader(replay.Request{})
		must(t, r.List(t.Context(), replay.Request{}))
		return out.String()
	}
	lastHour := "/log/" + object.Hour(secondOf(2*baseSteps))
	before, loose, newest := list(), len(w.place.names("/log/")), w.place.names(lastHour)
	must(t, w.merge())
	if after, left := list(), w.place.names("/log/"); after != before || !strings.Contains(after, "flush") ||
		len(left) > loose/2 || !slices.Equal(newest, w.place.names(lastHour)) {
		t.Errorf("%d objects have become %q, and\n%s has become\n%s", loose, left, before, after)
	}
	for step := range lastStep {
		if got, err := w.restore(replay.Request{At: secondOf(step)}); err != nil || got.step != step {
			t.Errorf("step %d gives %+v: %v", step, got, err)
		}
	}
	if got, err := w.restore(replay.Request{Flush: "last"}); err != nil || got.step != 4 {
		t.Errorf("before the flush is %+v: %v", got, err)
	}
}

func TestRestoreOutlastsAMerge(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3, newMemory(), fleetName).run(0, lastStep, nil)
	w.place.beforeGet = func(name string) {
		if strings.HasSuffix(name, ".rdb.zst") { // The plan is made by now.
			w.place.beforeGet = nil
			must(t, w.merge())
		}
	}
	if got, err := w.restore(replay.Request{At: secondOf(baseSteps - 1)}); err != nil || got.step != baseSteps-1 {
		t.Errorf("it gives %+v: %v", got, err)
	}
}

func TestSegmentsStayIfTheirBundleIsDamaged(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4, newMemory(), fleetName).run(0, lastStep, nil)
	before := w.place.names("/log/")
	w.settle = func() {
		for _, name := range w.place.names(".bundle") {
			if !slices.Contains(before, name) {
				harms[4](w, name)
			}
		}
	}
	if err := w.merge(); err == nil {
		t.Error("the merge has not noticed")
	}
	if got, err := w.restore(replay.Request{At: secondOf(baseSteps - 1)}); err != nil || got.step != baseSteps-1 {
		t.Errorf("it gives %+v: %v", got, err)
	}
}

func TestMergeLeavesNothingTwiceInAFullPlace(t *testing.T) {
	t.Parallel()
	for room := range 3 {
		w := newWorld(t, 2, newMemory(), fleetName)
		w.Commands.Flushes = []string{"FLUSHDB"}
		w.run(0, 4, nil).follow(wire("SELECT 1", "FLUSHDB", "SELECT 0")) // That hour needs two bundles.
		w.run(5, lastStep, nil)
		puts := 0
		w.place.isFull = func() bool {
			puts++
			return puts > room
		}
		if err := w.merge(); err == nil {
			t.Errorf("with room for %d bundles the merge has not failed", room)
		}
		var last int64
		for _, name := range w.place.names("/log/") {
			var end, start int64
			_, err := fmt.Sscanf(path.Base(name), "%d-%d", &end, &start)
			must(t, err)
			if last != 0 && start != last {
				t.Errorf("with room for %d bundles, %s follows offset %d", room, name, last)
			}
			last = end
		}
		must(t, w.verify())
	}
}

func TestCutDownloadReplacesNoSegment(t *testing.T) {
	t.Parallel()
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	w := newWorld(t, 4, newMemory(), fleetName)
	w.keys, w.Recipients = object.Identities{key}, object.Recipients{key.Recipient()}
	w.run(0, baseSteps, nil)
	w.sums.recent = nil // The archiver has restarted.
	loose := slices.DeleteFunc(w.place.names("/log/"), func(name string) bool { return !strings.HasSuffix(name, ".zst") })
	w.place.cutsOff = map[string]int{loose[2]: 5}
	must(t, w.merge())
	w.place.cutsOff = nil
	must(t, w.verify())
}

func TestOtherKeysCanBeRestoredBesideAModule(t *testing.T) {
	t.Parallel()
	const inBase = "\x07\x01m" + moduleNumber
	for command, value := range map[string]string{"": inBase, wire("TS.ADD m"): "", moduleRestore: ""} {
		w := newWorld(t, 8, newMemory(), fleetName)
		w.extraValue = value
		w.run(0, 3, map[int]string{2: command})
		if _, err := w.restore(replay.Request{}); err == nil || !strings.Contains(err.Error(), "--skip-modules") {
			t.Errorf("%q%s gives %v", value, command, err)
		}
		w.skipsUnknown = true
		if got, err := w.restore(replay.Request{}); err != nil || got.step != 3 {
			t.Errorf("without %q%s, it gives %+v: %v", value, command, got, err)
		}
	}
}

func TestRestoredDocumentRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	const document = `{"a":1}`
	id := binary.BigEndian.AppendUint64(nil, uint64(store.NewModuleID("ReJSON-RL", 3)))
	value := fmt.Sprintf("\x07\x81%s\x05%c%s\x00", id, len(document), document)
	w := newWorld(t, 8, newMemory(), fleetName).run(0, 3, map[int]string{2: restoreOf(value)})
	if verdict, err := w.verdict(), w.verify(); verdict != archival.None || err != nil {
		t.Errorf("the archiver says %s, and verify %v", verdict, err)
	}
}

func TestTimeNeverChoosesTheFleet(t *testing.T) {
	t.Parallel()
	for name, foreign := range map[string][]string{fleetName: nil, "staging": {"staging"}} {
		w := newWorld(t, 5, newMemory(), fleetName).run(0, 2, nil)
		other := newWorld(t, 6, w.place, name).run(0, 4, nil)
		w.keys = append(w.keys, other.keys...)
		if got, err := w.restore(replay.Request{At: secondOf(4)}); err == nil || strings.Count(err.Error(), "--chain") != 2 {
			t.Errorf("beside %s, it gives %+v: %v", name, got, err)
		}
		if got, err := w.restore(replay.Request{At: secondOf(4), Foreign: foreign}); err == nil {
			t.Errorf("beside the foreign %s, it gives %+v", name, got)
		}
		if got, err := w.restore(replay.Request{Foreign: foreign}); foreign != nil && (err != nil || got.step != 2) {
			t.Errorf("the fleet's own end is %+v: %v", got, err)
		}
		if got, err := w.restore(replay.Request{Chains: []string{other.chain.name}, Foreign: foreign}); got.step != 4 {
			t.Errorf("the chain of %s gives %+v: %v", name, got, err)
		}
	}
}

func TestChainThatHasEndedLongAgoBlocksNoLaterTime(t *testing.T) {
	t.Parallel()
	for keepSteps, isLeftOut := range map[int64]bool{2: true, lastStep: false} {
		ended := newWorld(t, 5, newMemory(), fleetName)
		ended.Keep = time.Duration(keepSteps*stepSeconds) * time.Second
		ended.run(0, 2, nil)
		w := newWorld(t, 6, ended.place, fleetName).run(baseSteps, baseSteps+2, nil)
		if got, err := w.restore(replay.Request{At: secondOf(baseSteps + 1)}); (err == nil) != isLeftOut {
			t.Errorf("with a retention of %v, it gives %+v: %v", ended.Keep, got, err)
		}
		if got, err := w.restore(replay.Request{}); err == nil {
			t.Errorf("without a time it gives %+v", got)
		}
	}
}

func TestArchivedFleetTakesAnotherOnesDataOnlyByName(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5, newMemory(), "staging").run(0, 2, nil)
	if got, err := w.restore(replay.Request{Own: []string{"shop"}}); err == nil {
		t.Errorf("it gives %+v", got)
	}
	_, err := w.restore(replay.Request{Own: []string{"shop"}, Fleet: "staging"})
	must(t, err)
}

func TestHistoryThatForceHasEndedIsReadBackAndHasTheLaterUsers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 7, newMemory(), fleetName).run(0, 2, nil)
	former, fork := w.chain.name, w.chain.last.End
	w.run(3, 4, nil)
	w.beginAnew(fork, strings.Repeat("e", 40))
	fork = w.run(baseSteps, baseSteps+1, nil).chain.last.End
	w.run(baseSteps+2, baseSteps+3, nil)
	w.beginAnew(fork, strings.Repeat("f", 40)) // This one knows nothing of the first.
	w.run(2*baseSteps, 2*baseSteps+1, nil)
	want := replay.Request{At: secondOf(1)}
	r, _ := w.reader(want)
	choice, err := r.Choose(t.Context(), want)
	must(t, err)
	if users, err := r.NewestUsers(t.Context(), choice); users != usersOf(2*baseSteps) {
		t.Errorf("the newest users are %q: %v", users, err)
	}
	harms[3](w, w.place.names(former + "/bases/")[1])
	if got := w.verdict(); got != archival.PastDamaged {
		t.Errorf("the archiver says %s", got)
	}
}

func TestSecondsThatANewChainRepeatsCanBeRestored(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 7, newMemory(), fleetName).run(0, 3, nil)
	w.beginAnew(w.chain.last.End, w.chain.last.History)
	w.run(0, 1, nil).follow(wire("SET accident v", "SET further v") + stamp(secondOf(1)+2))
	w.upload()
	for _, c := range []struct {
		want replay.Request
		step int
	}{
		{replay.Request{At: secondOf(1) + 1}, 1},
		{replay.Request{At: secondOf(1) + 1, Later: true}, 3},
		{replay.Request{At: secondOf(1) + 1, Chains: []string{w.chain.name}}, 3},
	} {
		if got, err := w.restore(c.want); err != nil || got.step != c.step {
			t.Errorf("%+v gives %+v: %v", c.want, got, err)
		}
	}
}

func TestSecondsOfAClockThatSteppedBackCanBeRestored(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 7, newMemory(), fleetName).run(0, 0, nil)
	stream := stamp(firstSecond+2) + stamp(firstSecond+3)
	for second := int64(firstSecond - 2); second <= firstSecond+4; second++ {
		stream += stamp(second) + wire(fmt.Sprintf("SET late:%d v", second))
	}
	w.follow(stream)
	w.upload()
	for _, c := range []struct {
		want replay.Request
		step int
	}{
		{replay.Request{At: firstSecond - 1}, 2},
		{replay.Request{At: firstSecond + 1}, 0},
		{replay.Request{At: firstSecond + 1, Later: true}, 4},
		{replay.Request{At: firstSecond + 3}, 6},
	} {
		if got, err := w.restore(c.want); err != nil || got.step != c.step || got.second != c.want.At {
			t.Errorf("%+v gives %+v: %v", c.want, got, err)
		}
	}
}
