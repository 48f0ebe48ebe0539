package bloom_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/bloom"
	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

func newServer(t *testing.T) *enginetest.Server {
	t.Helper()
	return enginetest.NewModules(t, []*engine.Module{&bloom.Module}, families.All()...)
}

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newServer(t)
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return s.Step(d.Cmd, d.Input) })
	})
}

func TestRedisBloomClientsGetAnArray(t *testing.T) {
	s := newServer(t)
	s.Config.Loadmodule[0].Path = "/usr/lib/redis/modules/redisbloom.so"
	s.Do("BF.ADD", "k", "a")
	if got := s.Do("BF.INFO", "k", "ITEMS"); got != "[(integer) 1]" {
		t.Error(got)
	}
}

func TestInfoCountsValues(t *testing.T) {
	s := newServer(t)
	for i := range 150 {
		s.Do("BF.INSERT", "k", "ERROR", "0.000001", "ITEMS", strconv.Itoa(i))
	}
	for _, section := range []string{"bf", "modules", "everything", "bf_bloom_core_metrics"} {
		got := s.Do("INFO", section)
		for _, want := range []string{"num_objects:1", "filters_across_objects:2", "items_across_objects:150", ":300"} {
			if !strings.Contains(got, want) {
				t.Errorf("INFO %s lacks %s", section, want)
			}
		}
	}
	if got := s.Do("INFO", "all"); strings.Contains(got, "bf_bloom") {
		t.Error("INFO all has the module's sections")
	}
}
