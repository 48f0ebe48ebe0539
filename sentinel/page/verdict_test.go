package page

import (
	"cmp"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"valkey/sentinel/frontports"
	"valkey/sentinel/monitor"
	"valkey/sentinel/warning"
)

// change alters a sound fleet of three machines, which has no front port and no archive.
type change func(*views)

func fleetWith(changes ...change) fleet {
	v := views{
		name:      "m",
		primary:   fields("ip=a port=1 quorum=2"),
		replicas:  [][]monitor.Field{fields("ip=b port=1"), fields("ip=c port=1")},
		sentinels: [][]monitor.Field{fields("ip=b port=2"), fields("ip=c port=2")},
		infos:     []monitor.CachedInfo{{}},
	}
	for _, c := range changes {
		c(&v)
	}
	return v.fleet(&Group{Address: "a:2"})
}

func set(text string) change {
	return func(v *views) { v.primary = append(v.primary, fields(text)...) }
}

func warned(field string, kind *warning.Kind, args ...string) change {
	return func(v *views) {
		v.primary = append(v.primary, monitor.Field{Name: field, Value: kind.With(args...).String()})
	}
}

func info(line string) change { return func(v *views) { v.infos[0].Text += "\n" + line + "\r" } }

func port(trouble *warning.Kind, lost ...string) change {
	return func(v *views) {
		p := frontports.Port{Address: netip.MustParseAddrPort("10.0.0.5:6400"), Trouble: trouble}
		p.LostServers = lost
		v.frontPorts = append(v.frontPorts, p)
	}
}

func replicaLost(v *views) { v.replicas[0] = fields("ip=b port=1 flags=s_down") }

func archiveLine(rest string) change { return info("archive0:place=a1,newest=100," + rest) }

var (
	served    = port(nil)
	cutOff    = port(warning.FrontNoPrimary, "a:1", "b:1", "c:1")
	archived  = archiveLine("archiver=7,age=1,fault=none,proven=5")
	stopped   = archiveLine("archiver=0,age=9,fault=none,proven=5")
	noLeader  = warned("failover-obstacle", warning.NoLeader)
	rehearsed = warned("warnings", warning.MoveRehearsal, "the task", "a firewall", "open it")
)

func following(v *views) {
	set("move-from=a:1 move-state=following")(v)
	warned("failover-obstacle", warning.MovingIn)(v)
}

func demoted(v *views) {
	why := warning.PrimaryIsReplica.With("a:1", "x:1")
	v.noQuorum = errors.New("NOQUORUM 3 usable Sentinels. Not enough: " + why.String() + ". Warning: " +
		warning.MovingIn.With().String())
}

func moved(old string) change { return set("move-from=old:1 move-state=moved move-old-server=" + old) }

func TestVerdict(t *testing.T) {
	const survives = "Applications are served, and the fleet would survive the loss of a machine"
	const allWell = "Applications are served, the fleet would survive the loss of a machine, " +
		"and the data could be restored"
	const notServed = "The applications at 10.0.0.5:6400 are not served."
	const refuses = "Applications are not served: the primary answers, but takes no writes."
	with := func(changes ...change) []change { return changes }
	for name, c := range map[string]struct {
		changes              []change
		tone, word, sentence string
	}{
		"all is well": {with(served, archived), "good", "healthy", allWell + "."},
		"neither front ports nor an archive": {
			nil, "good", "healthy",
			"The primary is up, and the fleet would survive the loss of a machine. No archive is known.",
		},
		"cut off":                    {with(served, cutOff, archived), "bad", "application cut off", notServed},
		"cut off, among other ills":  {with(cutOff, noLeader, stopped), "bad", "application cut off", notServed},
		"cut off from an old server": {with(following, cutOff), "bad", "application cut off", notServed},
		"a stranded front port": {
			with(port(warning.FrontStranded), archived), "warn", "at risk",
			"The primary is up, but some applications may not survive the loss of a machine.",
		},
		"no lease":         {with(served, set("min-sync-replicas=1 sync-lease=none")), "bad", "not serving", refuses},
		"a full disk":      {with(served, info("aof_last_write_status:err")), "bad", "not serving", refuses},
		"too few replicas": {with(served, info("min_slaves_good_slaves:0")), "bad", "not serving", refuses},
		"enough replicas":  {with(served, archived, info("min_slaves_good_slaves:1")), "good", "healthy", allWell + "."},
		"only strict replicas": {
			with(served, archived, set("min-sync-replicas=0 sync-lease=none")), "good", "healthy", allWell + ".",
		},
		"down for good": {
			with(served, set("flags=s_down"), noLeader), "bad", "not answering",
			"Applications may not be served: the primary does not answer this sentinel, and no failover is possible.",
		},
		"a planned failover": {
			with(served, stopped, set("flags=failover_in_progress")), "busy", "failing over", "A failover is under way.",
		},
		"no quorum and no archiver": {
			with(served, noLeader, stopped), "warn", "unprotected",
			"Applications are served, but the fleet would not survive the loss of a machine, and new writes are not archived.",
		},
		"no sentinel to spare": {
			with(served, archived, set("quorum=3")), "warn", "at risk",
			"Applications are served, but the fleet would not survive the loss of a machine.",
		},
		"an early warning": {
			with(served, archived, warned("warnings", warning.StaleLogin, "x")), "warn", "at risk",
			"Applications are served, but a failover is at risk.",
		},
		"archivers stopped": {
			with(served, stopped), "warn", "archive at risk", survives + ", but new writes are not archived.",
		},
		"a broken archive": {
			with(served, archiveLine("archiver=7,age=1,fault=broken,proven=5")), "warn", "archive at risk",
			survives + ", but the archive cannot be relied on.",
		},
		"an archive that the primary lacks": {
			with(served, set("archives=a1")), "warn", "archive at risk", survives + ", but the archive cannot be relied on.",
		},
		"an unproven archive": {
			with(served, archiveLine("archiver=7,age=1")), "good", "healthy",
			survives + ". The archive has not been read back yet.",
		},
		"any other warning": {
			with(served, archived, set("warnings=of-tomorrow")), "warn", "warning", allWell + ", but 1 warning needs attention.",
		},
		"following": {
			with(served, following), "busy", "moving in",
			"Applications are served, but the fleet gives no protection until the cut-over.",
		},
		"following in part": {
			with(served, following, replicaLost), "warn", "degraded",
			"Applications are served, but the fleet neither protects the old server nor follows it in full.",
		},
		"the old server is dead": {
			with(served, following, set("flags=s_down,o_down")), "bad", "down",
			"Applications are not served: the old server is down, and the fleet does not take over by itself.",
		},
		"no way in": {
			with(served, following, rehearsed), "warn", "warning", "Applications are served, but the fleet gives no " +
				"protection until the cut-over, and the way in is not open.",
		},
		"an old server that was demoted": {with(served, following, demoted), "bad", "not serving", refuses},
		"two primaries": {
			with(served, archived, moved("writable")), "warn", "warning", allWell + ", but the old server is a second primary.",
		},
		"moved":       {with(served, archived, moved("linked")), "good", "healthy", allWell + "."},
		"no way back": {with(served, archived, moved("unlinked")), "good", "healthy", allWell + ". The way back is closed."},
	} {
		if v := fleetWith(c.changes...).Verdict; v.Tone != c.tone || v.Word != c.word || v.Sentence != c.sentence {
			t.Errorf("%s:\n got %s, %s: %s\nwant %s, %s: %s", name, v.Tone, v.Word, v.Sentence, c.tone, c.word, c.sentence)
		}
	}
}

func TestAPrimaryAtALimit(t *testing.T) {
	const (
		memory      = "the primary refuses writes at maxmemory"
		connections = "the primary refuses new connections at maxclients"
		ours        = "failover_outlook:databases=16"
		above       = "maxmemory:100 used_memory:101 "
	)
	refusedOne := []monitor.Rejection{monitor.RejectsConnections}
	for name, c := range map[string]struct {
		info     string
		rejected []monitor.Rejection
		isOld    bool
		want     string
	}{
		"ours is full":        {info: ours + ",refusal=OOM", want: memory},
		"ours frees garbage":  {info: above + "maxmemory_policy:noeviction " + ours},
		"stock is full":       {info: above + "maxmemory_policy:noeviction", want: memory},
		"a cache evicts":      {info: above + "maxmemory_policy:allkeys-lru errorstat_OOM:count=7"},
		"replicas' buffers":   {info: above + "maxmemory_policy:noeviction mem_not_counted_for_evict:1"},
		"no maxmemory":        {info: "maxmemory:0 used_memory:101 maxmemory_policy:noeviction"},
		"writes have got OOM": {rejected: []monitor.Rejection{monitor.RejectsForMemory}, want: memory},

		"maxclients":      {info: "maxclients:10 connected_clients:8 connected_slaves:2", want: connections},
		"room for one":    {info: "maxclients:10 connected_clients:7 connected_slaves:2 rejected_connections:7"},
		"absent sessions": {info: "maxclients:10 connected_clients:12 absent_clients:3"},
		"protected mode":  {info: "maxclients:10 connected_clients:4", rejected: refusedOne},
		"only a reserve":  {info: "maxclients:10 connected_clients:7", rejected: refusedOne, want: connections},

		"stock needs two replicas": {
			info: "min_slaves_good_slaves:1", rejected: []monitor.Rejection{monitor.RejectsForReplicas}, isOld: true,
			want: "the old server refuses writes for min-replicas-to-write",
		},
		"our replicas are back": {
			info: "min_slaves_good_slaves:2 " + ours, rejected: []monitor.Rejection{monitor.RejectsForReplicas},
		},
	} {
		changes := []change{served, func(v *views) { v.infos[0].Rejections = c.rejected }}
		for line := range strings.FieldsSeq(c.info) {
			changes = append(changes, info(line))
		}
		if c.isOld {
			changes = append(changes, following)
		}
		f := fleetWith(changes...)
		switch v := f.Verdict; {
		case c.want == "" && v.Tone != toneGood,
			c.want != "" && (v.Tone != toneBad || v.Sentence != "Applications are turned away: "+c.want+"."):
			t.Errorf("%s: %s: %s", name, v.Tone, v.Sentence)
		case !c.isOld && (f.State != "healthy" || len(f.Problems) > 0):
			t.Errorf("%s: programs see %q and %v", name, f.State, f.Problems)
		}
	}
}

func TestStateKeepsItsMeaning(t *testing.T) {
	if f := fleetWith(cutOff, stopped); f.State != "healthy" || !f.Possible {
		t.Errorf("the state is %q", f.State)
	}
}

func TestAnswersSayOnlyWhatIsKnown(t *testing.T) {
	silent := func(v *views) { v.infos[0].AgeMs = 600_000 }
	if a := fleetWith(archived, silent, set("flags=s_down")).Verdict.Restore; a.Tone != toneNone ||
		!strings.Contains(a.Text, "10 min ago") {
		t.Errorf("by an old INFO: %+v", a)
	}
	if a := fleetWith(served, port(nil, "a:1")).Verdict.Service; a.Tone != toneNone {
		t.Errorf("before a front port's trouble has lasted: %+v", a)
	}
	backedUp := func(v *views) { v.backupAge = 3 * time.Hour }
	if a := fleetWith(backedUp).Verdict.Restore; a.Tone != toneNone || !strings.Contains(a.Text, "3 h ago") {
		t.Errorf("with only a backup: %+v", a)
	}
	if a := fleetWith(following, demoted).Verdict.Service; a.Remedy != warning.PrimaryIsReplica.Remedy ||
		a.Text != "Clients are sent to a:1, which is a replica of x:1." {
		t.Errorf("by CKQUORUM: %+v", a)
	}
	if a := fleetWith(stopped).Verdict.Restore; a.Remedy == "" {
		t.Errorf("before the warning is due, nothing gives a remedy: %+v", a)
	}
}

func TestMove(t *testing.T) {
	for _, c := range []struct {
		changes    []change
		tone, says string
	}{
		{[]change{following}, "busy", "follow: 2 of 2"},
		{[]change{following, replicaLost}, "warn", "follow: 1 of 2"},
		{[]change{following, rehearsed}, "warn", "The way in is not open"},
		{[]change{following, rehearsed, set("flags=s_down")}, "bad", "cut-over --dead"},
		{[]change{moved("linked")}, "good", "go-back --dry-run"},
		{[]change{moved("linked"), rehearsed}, "warn", "The way back is not open"},
		{[]change{moved("unlinked")}, "warn", "is closed"},
		{[]change{moved("writable")}, "warn", "second primary"},
		{[]change{moved("unknown")}, "warn", "may be closed"},
		{[]change{moved("unknown"), rehearsed}, "warn", "The way back is not open. The old server does not answer"},
	} {
		if m := fleetWith(c.changes...).Move; m.Tone != c.tone || !strings.Contains(m.Text+m.Next, c.says) {
			t.Errorf("want %s, %q: %+v", c.tone, c.says, m)
		}
	}
	if m := fleetWith().Move; m != nil {
		t.Errorf("without an old server: %+v", m)
	}
}

func TestClusterIsAsWellAsItsWorstShard(t *testing.T) {
	shardOf := func(name, ranges string, changes ...change) fleet {
		f := fleetWith(append([]change{
			set("shard-cluster=s min-sync-replicas=1 sync-lease=held shard-slot-ranges=" + ranges),
		}, changes...)...)
		f.Name = name
		return f
	}
	for _, c := range []struct {
		second                []change
		ranges                string
		tone, sentence, cause string
	}{
		{[]change{archived}, "", "good", "the cluster would survive the loss of a machine, and the data could be", ""},
		{nil, "", "good", "No archive is known", ""},
		{[]change{stopped}, "", "warn", "but new writes are not archived", "Shard two: No archiver"},
		{[]change{archived, noLeader}, "", "warn", "but the cluster would not survive", "Shard two: No failover"},
		{[]change{archived, cutOff}, "", "bad", "The applications at", "Shard two: 1 of 1"},
		{[]change{archived, set("sync-lease=none")}, "", "bad", "16,284 of 16,384 slots", "Shard two: The primary holds no"},
		{[]change{archived}, "101-16383", "busy", "slots are moving", "The shards"},
	} {
		second := shardOf("two", cmp.Or(c.ranges, "100-16383"), c.second...)
		v := clustersOf([]fleet{shardOf("one", "0-99", archived), second})[0].Verdict
		if v.Tone != c.tone || !strings.Contains(v.Sentence, c.sentence) || !strings.HasPrefix(v.Cause, c.cause) {
			t.Errorf("want %s, %q, %q: %+v", c.tone, c.sentence, c.cause, v)
		}
	}
}
