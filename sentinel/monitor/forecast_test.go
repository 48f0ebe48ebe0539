package monitor

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestForecast(t *testing.T) {
	const (
		tells   = "failover_outlook:"
		expired = tells + "cert_ends=60,cert_expired=true"
		missed  = tells + "missed=true slave_priority:0 replica_first_failed_command:del"
		json    = "module:name=json"
		kept    = "10.0.0.2:6379 has set-aside/T-forced (Why) and 2 earlier;"
		noRoom  = "aside: 10.0.0.2:6379 (disk-space); on that server, free"
		east    = "availability_zone:east "
		west    = "availability_zone:west "
	)
	fsyncs := func(lowerMs, upperMs int) string {
		return fmt.Sprintf("%sfsync_lower_ms=%d,fsync_upper_ms=%d", tells, lowerMs, upperMs)
	}
	for name, c := range map[string]struct {
		// primary, first and second are each server's INFO lines, separated by spaces.
		primary, first, second string
		warning                string
		fails                  bool
	}{
		"all is well":     {primary: "module:name=lua module:name=ReJSON", first: json, second: json},
		"a renewal":       {primary: tells + "cert_ends=60", warning: "soon: 10.0.0.1:6379 at 1970-01-01T00:01:00Z"},
		"one has expired": {first: expired, warning: "[certificate-expired]"},
		"a module":        {primary: "module:name=bf", first: "module:name=bf", warning: "3:6379 lacks the module bf"},
		"databases":       {primary: "db20:keys=1", first: tells + "databases=16", warning: "has 16 of 21 databases"},
		"memory":          {primary: "used_memory_dataset:2000000", first: tells + "memory=1048576", warning: "1 MiB"},
		"maxmemory":       {primary: "used_memory_dataset:9", first: "maxmemory:8", warning: "[cannot-load]"},
		"a full cache":    {primary: "used_memory_dataset:9 maxmemory:8", first: "maxmemory:8"},
		"a small cache":   {primary: "maxmemory:100 mem_unevictable:91", warning: "[little-to-evict]"},
		"a larger cache":  {primary: "maxmemory:100 mem_unevictable:90"},
		"no limit":        {primary: "maxmemory:0 mem_unevictable:91"},
		"a refused copy":  {first: "replica_copy_needs:version", warning: "because of its version"},
		"set aside":       {first: "set_aside_items:3 set_aside_latest:T-forced set_aside_latest_why:Why.", warning: kept},
		"no room":         {first: "replica_copy_needs:set-aside-room set_aside_obstacle:disk-space", warning: noRoom},
		"one has missed":  {first: missed, warning: "could not run the command del"},
		"all have missed": {first: missed, second: missed, warning: "[cannot-load]", fails: true},
		"other settings":  {primary: tells + "settings=1/2", first: tells + "settings=1/3", warning: "in maxmemory-policy"},
		"fewer settings":  {primary: tells + "settings=1/2", first: tells + "settings=1"},
		"never promoted":  {primary: tells + "settings=1", first: tells + "settings=2 slave_priority:0"},
		"one to write":    {first: tells + "min_replicas=1", second: "slave_priority:0"},
		"two to write":    {first: tells + "min_replicas=2", warning: "10.0.0.2:6379 needs 2 and would have 1"},
		"stock's minimum": {first: "min_slaves_good_slaves:0", second: "role:master master_replid:x", warning: "needs 1"},
		"a failing disk":  {first: tells + "refusal=MISCONF", warning: "[would-refuse-writes]"},
		"failing disks":   {first: tells + "refusal=MISCONF", second: tells + "refusal=MISCONF", fails: true},
		"a hanging disk":  {first: tells + "disk_hangs=true", warning: "with its disk hanging"},
		"hanging disks":   {first: tells + "disk_hangs=true", second: tells + "disk_hangs=true", fails: true},
		"all are full":    {primary: tells + "refusal=OOM", first: tells + "refusal=OOM", second: tells + "refusal=OOM"},
		"a slow disk":     {primary: fsyncs(200, 210), first: fsyncs(1, 2), warning: "of 10.0.0.2:6379; check its disk"},
		"slow disks":      {primary: fsyncs(200, 210), first: fsyncs(1, 60), second: fsyncs(190, 200)},
		"a few stalls":    {primary: fsyncs(1, 900), first: fsyncs(1, 2)},
		"two zones":       {primary: east, first: east, second: west},
		"one that leads":  {primary: east, first: east, second: west + "slave_priority:0", warning: `"east" has every`},
	} {
		lines := strings.NewReplacer(" ", "\r\n").Replace
		e, _ := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, func(n int) string {
			return lines([]string{c.first, c.second}[n])
		})
		e.infos["10.0.0.1:6379"] += lines(" " + c.primary)
		e.advance(13 * time.Second)
		u, _ := e.mon.Usable("m")
		if u.Group == c.fails || !strings.Contains(u.Warnings, c.warning) || c.warning == "" && u.Warnings != "" {
			t.Errorf("%s: %+v", name, u)
		}
	}
}
