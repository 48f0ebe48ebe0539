package absence

import (
	"slices"
	"testing"
	"time"
)

func ids(sessions []Session) (all []uint64) {
	for _, s := range sessions {
		all = append(all, s.ID)
	}
	return all
}

func TestAbsentSessionsAtMostDoubleTheClients(t *testing.T) {
	const limit = 10
	clients := 0
	for Counted(clients, clients, limit) < limit {
		clients++
	}
	if clients != 2*limit {
		t.Fatalf("%d clients are admitted", clients)
	}
}

func TestSeats(t *testing.T) {
	absent := []Session{
		{ID: 1, IdleFor: time.Second}, {ID: 2, IdleFor: time.Hour},
		{ID: 3, IsIdle: true, IdleFor: time.Second}, {ID: 4, IsIdle: true, IdleFor: time.Minute},
		{ID: 5, IdleFor: time.Hour, AbsentFor: time.Minute},
	}
	for name, c := range map[string]struct {
		seats Seats
		want  []uint64
	}{
		"all fit":            {Seats{Max: 10, Taken: 10, Arrivals: 5}, nil},
		"one too many":       {Seats{Max: 10, Taken: 11, Arrivals: 5}, []uint64{4}},
		"more than are away": {Seats{Max: 10, Taken: 15, Arrivals: 5}, []uint64{4, 3}},
		"a lowered limit":    {Seats{Max: 5, Taken: 10}, nil},
		"and then a client":  {Seats{Max: 5, Taken: 11, Arrivals: 1}, []uint64{4}},
		"too many are away":  {Seats{Max: 3, Taken: 6, Arrivals: 1}, []uint64{5, 2}},
		"but nobody comes":   {Seats{Max: 3, Taken: 5}, nil},
	} {
		if got := ids(c.seats.Victims(slices.Clone(absent))); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v go, want %v", name, got, c.want)
		}
	}
}

func TestMemory(t *testing.T) {
	const mb = 1 << 20
	full := Memory{MaxBytes: 100 * mb, CountedBytes: 100 * mb}
	sharing := func(bytes int) Memory { return Memory{full.MaxBytes, full.CountedBytes, bytes} }
	for name, c := range map[string]struct {
		memory Memory
		piles  []Pile
		want   []uint64
	}{
		"no limit":             {Memory{}, []Pile{{1000 * mb, 0}}, nil},
		"below the limit":      {Memory{MaxBytes: 100 * mb, CountedBytes: 10 * mb}, []Pile{{90 * mb, 0}}, nil},
		"at the allowance":     {full, []Pile{{4 * mb, 0}, {6 * mb, 0}}, nil},
		"beyond the allowance": {full, []Pile{{4 * mb, 0}, {6*mb + 1, 0}, {}}, []uint64{1}},
		"the least allowance":  {Memory{MaxBytes: mb, CountedBytes: mb}, []Pile{{allowanceMin, 0}}, nil},
		"beyond the least":     {Memory{MaxBytes: mb, CountedBytes: mb}, []Pile{{allowanceMin + 1, 0}}, []uint64{0}},
		"one shared message":   {sharing(6 * mb), []Pile{{0, 6 * mb}, {0, 6 * mb}}, nil},
		"all who share it go":  {sharing(11 * mb), []Pile{{0, 11 * mb}, {1, 0}, {0, 11 * mb}}, []uint64{0, 2}},
		"values that are data": {full, []Pile{{0, 50 * mb}, {11 * mb, 0}}, []uint64{1}},
	} {
		var absent []Session
		for i, p := range c.piles {
			absent = append(absent, Session{ID: uint64(i), Holds: p})
		}
		if got := ids(c.memory.Victims(absent)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v go, want %v", name, got, c.want)
		}
	}
}
