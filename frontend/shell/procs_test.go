package shell

import (
	"runtime"
	"testing"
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
	FitProcs(8)
	if runtime.GOMAXPROCS(0) != 1 {
		t.Errorf("GOMAXPROCS is %d", runtime.GOMAXPROCS(0))
	}
}
