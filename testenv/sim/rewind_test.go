package sim

import (
	"strings"
	"testing"
	"time"
)

func TestIdleFormerPrimaryRewinds(t *testing.T) {
	f := begin(t, Shape{
		Seed: 1, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second, Timeout: 10 * time.Second,
		MinSync: 1,
	})
	f.Run(12 * time.Second)
	f.mustSettle(t)
	old := f.primary()
	old.unused = true
	f.Run(time.Second)
	f.isolate(old.addr(), 4*time.Second)
	f.Run(10 * time.Second)
	f.mustSettle(t)
	if !strings.Contains(f.Story(), old.addr()+" rewinds by") {
		t.Fatalf("%s\n%s has not rewound", f.Story(), old.addr())
	}
}
