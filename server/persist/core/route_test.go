package core

import (
	"testing"

	"valkey/configs"
)

func TestRoute(t *testing.T) {
	for _, c := range []struct {
		facts   SyncFacts
		mayFail bool
		want    Route
	}{
		{SyncFacts{Setting: configs.DisklessLoadDisabled, CanSwap: true}, false, ByFile},
		{SyncFacts{Setting: configs.DisklessLoadOnEmptyDB}, true, InPlace},
		{SyncFacts{Setting: configs.DisklessLoadOnEmptyDB, HasData: true, CanSwap: true}, false, ByFile},
		{SyncFacts{Setting: configs.DisklessLoadFlush}, true, InPlace},
		{SyncFacts{Setting: configs.DisklessLoadFlush, HasData: true}, false, InPlace},
		{SyncFacts{Setting: configs.DisklessLoadFlush, HasData: true, CanSwap: true}, true, Beside},
		{SyncFacts{Setting: configs.DisklessLoadFlush, HasData: true}, true, ByFile},
		{SyncFacts{Setting: configs.DisklessLoadSwapDB, CanSwap: true}, false, Beside},
		{SyncFacts{Setting: configs.DisklessLoadSwapDB}, false, ByFile},
	} {
		if got := c.facts.Route(func() bool { return c.mayFail }); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
