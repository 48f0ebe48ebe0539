package monitor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/archival"
	"valkey/protocol/shardlist"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

func TestArchiveIsRecordedFromItsArchiverUntilItIsForgotten(t *testing.T) {
	const place = "00000000000000a1"
	e, _ := staged(t, "m", nil, nothingMore)
	plain := e.infos[serverA]
	for _, step := range []struct{ what, line, want string }{
		{"a primary of 0.8.0", "archive0:place=a1,archiver=7,age=1", ""},
		{"no archiver", "archive0:place=a1,archiver=0,age=1,fault=unchecked,proven=-1", ""},
		{"an archiver", "archive0:place=a1,archiver=7,age=1,fault=none,proven=1", place},
		{"a restart", "", place},
		{"forget", archival.ForgottenField + ":a1,", ""},
	} {
		e.infos[serverA] = plain + "\r\n" + step.line
		e.advance(30 * time.Second)
		if got, warnings := e.field("archives"), e.field("archive-warnings"); got != step.want || warnings != "" {
			t.Errorf("after %s the record is %q, with the warnings %q", step.what, got, warnings)
		}
	}
}

func TestShardExpectsTheArchivesOfItsCluster(t *testing.T) {
	_, w := recorded(t, stagedShard, "")
	fleet := func(shard string, place uint64) *watch {
		agreed := &ledger.Primary{Archives: archival.Places{place}}
		agreed.Shard.Identity = shardlist.Identity{ID: shard}
		return &watch{fleet: &observe.Fleet{Agreed: agreed, Primary: &observe.Server{}}}
	}
	w.archivist.watches = map[string]*watch{
		"a shard": fleet(stagedShard.ID[:39]+"6", 1), "another cluster": fleet("s"+strings.Repeat("7", 39), 2),
		"no shard": fleet("", 3),
	}
	if got := w.archivist.expected(); !slices.Equal(got, archival.Places{1}) {
		t.Errorf("it expects %v", got)
	}
}
