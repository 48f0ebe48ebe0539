package mem

import (
	"testing"

	"golang.org/x/sys/unix"
)

func (a *Arena) committedBytes() (n int) {
	for _, r := range a.regions {
		n += r.committed
	}
	return n
}

func TestEnsureKeepsToTheAllowance(t *testing.T) {
	const limit, spare = 48 << 20, 4 << 20
	for _, n := range []int{100, 5000, 3 << 20} {
		var a *Arena
		a = newArena(t, Options{Allowance: func() int { return limit - a.committedBytes() }})
		if !a.Limited() || a.committedBytes() > 2<<20 || a.Ensure(limit, 0) {
			t.Fatalf("an empty arena has committed %d bytes; limited: %v", a.committedBytes(), a.Limited())
		}
		var refs []Ref
		for a.Ensure(n, spare) {
			refs = append(refs, a.AllocRoom(n, 0))
		}
		if a.committedBytes() > limit+stepPages*pageBytes || a.Used() < limit-2*spare {
			t.Errorf("size %d: %d bytes used, %d committed", n, a.Used(), a.committedBytes())
		}
		for i := 0; i < len(refs); i += 2 {
			a.Free(refs[i], n)
		}
		if !a.Ensure(n, spare) {
			t.Errorf("size %d: no room after half was freed", n)
		}
		check(t, a)
	}
}

func TestEnsureKnowsTheEndOfTheRange(t *testing.T) {
	a := newArena(t, Options{ReserveBytes: reserveMin})
	for a.Ensure(1<<20, 0) {
		a.AllocRoom(1<<20, 0)
	}
	if !a.Limited() || a.Used() != reserveMin-1<<20 {
		t.Errorf("%d bytes used; limited: %v", a.Used(), a.Limited())
	}
}

// TestArenaWithoutReservation opens an arena as under a limit on the address space.
func TestArenaWithoutReservation(t *testing.T) {
	for range 2 { // The second arena finds the first one's address range taken.
		a := &Arena{allowance: func() int { return Unlimited }, systemPage: unix.Getpagesize(), advise: unix.Madvise}
		if err := a.open(reserveDefault, 1<<30); err != nil {
			t.Fatal(err)
		}
		defer a.Close()
		for i := range 100 {
			b := block{n: 1 << 20, seed: byte(i)}
			b.ref = a.AllocRoom(b.n, 0)
			b.fill(a)
			if !b.intact(a) {
				t.Fatalf("block %+v has changed", b)
			}
		}
		check(t, a)
	}
}
