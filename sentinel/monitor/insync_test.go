package monitor

import (
	"strings"
	"testing"
	"time"
)

// INFO lines for a replica of the fleet that [replicating] stages.
const (
	unlinked      = "\r\nmaster_link_status:down\r\nmaster_link_down_since_seconds:20"
	reconnecting  = "\r\nmaster_link_status:down\r\nmaster_link_down_since_seconds:0"
	withinBacklog = "\r\nslave_repl_offset:499"
	beforeBacklog = "\r\nslave_repl_offset:498"
)

// acknowledged is the primary's INFO line about C.
func acknowledged(attributes string) string {
	return "\r\nslave1:ip=10.0.0.3,port=6379,state=online," + attributes
}

// replicating stages three servers at offset 900 with backlogs from 500 on, and then adds changes to their answers.
func replicating(t *testing.T, minReplicas int, changes script) *stage {
	t.Helper()
	const offsets = "\r\nmaster_repl_offset:900\r\nslave_repl_offset:900\r\nrepl_backlog_first_byte_offset:500"
	e := rehearsing(t, minReplicas, script{serverA: offsets, serverB: offsets, serverC: offsets})
	for key, text := range changes {
		e.infos[key] += text
	}
	e.step(RehearseNow{Name: "m"})
	e.advance(15 * time.Second)
	return e
}

func TestOnlyAReplicaThatIsInSyncOrCouldResumeCounts(t *testing.T) {
	const needsCopy, tells = "has not completed the full sync", "\r\nfailover_outlook:min_replicas=1,"
	const noPosition, wholeBacklog = "\r\nslave_repl_offset:1", "\r\nrepl_backlog_first_byte_offset:1"
	silent := acknowledged("offset=498,lag=9")
	for name, c := range map[string]struct {
		changes script
		counts  bool
		// cause is what the warnings say of C.
		cause string
	}{
		"in sync":              {nil, true, ""},
		"reconnecting":         {script{serverC: reconnecting}, true, ""},
		"slow":                 {script{serverA: acknowledged("offset=400,lag=1"), serverC: beforeBacklog}, true, ""},
		"cut off":              {script{serverC: unlinked + withinBacklog}, true, "is not linked"},
		"cut off for long":     {script{serverC: unlinked + beforeBacklog}, false, needsCopy},
		"silent":               {script{serverA: silent, serverC: withinBacklog}, true, "has a silent link"},
		"silent for long":      {script{serverA: silent, serverC: beforeBacklog}, false, "has a silent link"},
		"another history":      {script{serverC: unlinked + "\r\nmaster_replid:h9"}, false, needsCopy},
		"no position":          {script{serverB: wholeBacklog, serverC: unlinked + noPosition}, false, needsCopy},
		"loading":              {script{serverC: unlinked + "\r\nloading:1"}, false, needsCopy},
		"a missing module":     {script{serverC: unlinked + noPosition + "\r\nreplica_copy_needs:x"}, false, "has refused"},
		"an idle, full disk":   {script{serverC: tells + "refusal=MISCONF"}, false, "cannot write to its disk"},
		"linked between syncs": {script{serverC: tells + "relapses=true"}, false, "needs one full sync after another"},
		"no AOF":               {script{serverC: tells + "unlogged=true"}, false, "acknowledges nothing"},
		"in a catch-up": {
			script{serverC: unlinked + withinBacklog + "\r\nreplica_catching_up:1"}, false, "is still catching up",
		},
		"stuck": {
			script{serverA: acknowledged("offset=499,lag=0"), serverC: withinBacklog}, false, "does not execute",
		},
	} {
		e := replicating(t, 1, c.changes)
		u, _ := e.mon.Usable("m")
		obstacle, early := e.field("failover-obstacle"), e.mon.watches["m"].rehearsal.OutOfSync().String()
		if all := e.field("warnings"); !strings.Contains(all, early) {
			t.Errorf("%s: the warnings lack %q: %s", name, early, all)
		}
		named := strings.Contains(obstacle, serverC+" "+c.cause) && strings.HasSuffix(obstacle, "[few-replicas]")
		if !u.Group || c.counts && obstacle != "" || !c.counts && !named {
			t.Errorf("%s: the obstacle is %q, and CKQUORUM has %+v", name, obstacle, u)
		}
		if strings.Contains(early, serverC+" "+c.cause) != (c.cause != "") {
			t.Errorf("%s: the early warning is %q", name, early)
		}
	}
}

func TestAReplicaThatFailsItsPingsIsNamed(t *testing.T) {
	e := replicating(t, 1, nil)
	e.live[serverC] = "-MISCONF Errors writing to the AOF file"
	e.advance(8 * time.Second)
	if why := e.field("failover-obstacle"); !strings.Contains(why, serverC+" gives no valid reply") {
		t.Errorf("the obstacle is %q", why)
	}
}

func TestAReplicaWithAFailedDiskCountsOnlyIfItKeepsRunning(t *testing.T) {
	for told, counts := range map[string]bool{"refusal=MISCONF": false, "refusal=MISCONF,ignores_disk=true": true} {
		const tells = "\r\nfailover_outlook:"
		e := replicating(t, 0, script{serverA: tells + "min_replicas=1", serverC: tells + told})
		e.live[serverC] = "-MISCONF Errors writing to the AOF file"
		e.advance(8 * time.Second)
		if why := e.field("loss-obstacle"); (why == "") != counts {
			t.Errorf("with %s: %q", told, why)
		}
	}
}

func TestThePrimaryCountsAReplicaOnlyWhileItReconnects(t *testing.T) {
	for state, counts := range map[string]bool{reconnecting: true, unlinked: false} {
		if why := replicating(t, 1, script{serverC: state}).field("loss-obstacle"); (why == "") != counts {
			t.Errorf("with %q: %q", state, why)
		}
	}
}

func TestAReplicaInAFullSyncPreventsNoSwitchover(t *testing.T) {
	e := replicating(t, 1, script{serverC: unlinked + beforeBacklog})
	e.quiet = nil
	e.step(StartFailover{Name: "m", Coordinated: true})
	e.advance(time.Second)
	if out := strings.Join(e.out, "\n"); !strings.Contains(out, "[FAILOVER TO 10.0.0.2") {
		t.Errorf("the primary does not hand over:\n%s", out)
	}
}

func TestTheForecastAllowsForDownAfter(t *testing.T) {
	for seconds, isCandidate := range map[string]bool{"270": true, "271": false} {
		_, w := staged(t, "m", []string{"10.0.0.2"}, func(int) string {
			return "master_link_status:down\r\nmaster_link_down_since_seconds:" + seconds
		})
		if why := w.chooser.Obstacle(); why.Found() == isCandidate || w.chooser.Choose(0, false).Best == nil {
			t.Errorf("after %s s: %q", seconds, why)
		}
	}
}
