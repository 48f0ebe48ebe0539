package sets_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"valkey/store"
	"valkey/store/sets"
)

// BenchmarkAlgebra combines two sets that share half of their members. cpu-ns/member is the thread's CPU time, the
// metric least affected by a busy machine.
func BenchmarkAlgebra(b *testing.B) {
	const members = 1_000_000
	st, err := store.New(store.Options{Databases: 1, Kinds: []store.Kind{sets.Kind{}}})
	if err != nil {
		b.Fatal(err)
	}
	defer st.Close()
	db := st.DB(0)
	create := func(name string, fill func(*store.Edit)) store.Entry {
		ed := db.Make([]byte(name), st.Hash([]byte(name)), sets.Kind{}, store.NoExpire)
		fill(&ed)
		return ed.End()
	}
	numbered := func(from int) func(*store.Edit) {
		return func(ed *store.Edit) {
			for i := from; i < from+members; i++ {
				sets.Add(ed, fmt.Appendf(nil, "element:%012d", i))
			}
		}
	}
	one, other := create("one", numbered(0)), create("other", numbered(members/2))
	all := func() []sets.Set { return []sets.Set{sets.Of(one), sets.Of(other)} }
	stored := func(fill func(*store.Edit)) func() {
		return func() {
			create("result", fill)
			db.Delete([]byte("result"), st.Hash([]byte("result")))
			for st.Reclaim(1 << 20) {
				continue
			}
		}
	}
	for _, c := range []struct {
		name string
		run  func()
	}{
		{"count common", func() {
			for range all()[0].Sift(all()[1:], true) {
				continue
			}
		}},
		{"store common", stored(func(ed *store.Edit) { sets.AddSifted(ed, all()[0], all()[1:], true) })},
		{"store union", stored(func(ed *store.Edit) { sets.AddAll(ed, all()) })},
	} {
		b.Run(c.name, func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			from := threadTime(b)
			for b.Loop() {
				c.run()
			}
			b.ReportMetric(float64(threadTime(b)-from)/float64(b.N)/members, "cpu-ns/member")
		})
	}
}

func threadTime(b *testing.B) time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &ts); err != nil {
		b.Fatal(err)
	}
	return time.Duration(ts.Nano())
}
