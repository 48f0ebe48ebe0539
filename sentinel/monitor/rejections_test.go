package monitor

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOnlyRecentRejectionsCount(t *testing.T) {
	for counter, kind := range map[string]Rejection{
		"rejected_connections:":       RejectsConnections,
		"errorstat_OOM:count=":        RejectsForMemory,
		"errorstat_NOREPLICAS:count=": RejectsForReplicas,
	} {
		e, _ := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
		e.advance(time.Minute)
		expect := func(when, lines string, after time.Duration, want ...Rejection) {
			t.Helper()
			e.infos[serverA] += "\r\n" + lines
			e.advance(after)
			if infos, _ := e.mon.InfoCache("m"); !slices.Equal(infos[0].Rejections, want) {
				t.Errorf("%s %s: %v", counter, when, infos[0].Rejections)
			}
		}
		expect("has grown", counter+"5", 10*time.Second, kind)
		expect("stands still", counter+"5", 20*time.Second)
		expect("was reset", counter+"0", 10*time.Second)
		expect("of another process", counter+"9\r\nrun_id:"+strings.Repeat("2", 40), 10*time.Second)
	}
}
