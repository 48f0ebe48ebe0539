package shell

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop"
)

func TestProcsStayWithinAContainersLimit(t *testing.T) {
	for _, c := range []struct{ byDefault, cpus, loops, want int }{
		{1, 1, 1, 2}, {4, 4, 4, 5}, {64, 64, 1, 64}, {2, 64, 1, 2}, {2, 64, 8, 2},
	} {
		got := c.byDefault
		if n, raise := wantedProcs(c.byDefault, c.cpus, c.loops); raise {
			got = n
		}
		if got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

func TestProcsFollowTheEnvironment(t *testing.T) {
	t.Setenv("GOMAXPROCS", "1")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	FitProcs(8, nil)
	if runtime.GOMAXPROCS(0) != 1 {
		t.Errorf("GOMAXPROCS is %d", runtime.GOMAXPROCS(0))
	}
}

func TestPinnedThreadTakesNoCoresAway(t *testing.T) {
	t.Setenv("GOMAXPROCS", "")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	FitProcs(0, nil)
	want := runtime.GOMAXPROCS(0)
	all, allowed, err := usableCPUs()
	if err != nil {
		t.Fatal(err)
	}
	var one unix.CPUSet
	for cpu := 0; one.Count() == 0; cpu++ {
		if all.IsSet(cpu) {
			one.Set(cpu)
		}
	}
	runtime.LockOSThread() // The thread ends with the test.
	if err := unix.SchedSetaffinity(0, &one); err != nil {
		t.Fatal(err)
	}
	if inherited, still, err := usableCPUs(); err != nil || inherited != one || still != allowed {
		t.Errorf("a pinned thread has %d CPUs and may ask for %d: %v", inherited.Count(), still.Count(), err)
	}
	FitProcs(0, &netloop.Affinity{Loops: all, Others: one})
	if got := runtime.GOMAXPROCS(0); got != want {
		t.Errorf("GOMAXPROCS is %d, and %d without pinning", got, want)
	}
}
