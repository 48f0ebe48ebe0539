package main

import (
	"bufio"
	"slices"
	"strings"
	"testing"

	spec "valkey/frontend/command"
	"valkey/server/commands/families"
)

// unswept lists the data commands that the sweep leaves out, each with the reason.
var unswept = map[string]string{
	"delex": "Valkey lacks it", "digest": "Valkey lacks it", "xackdel": "Valkey lacks it", "xcfgset": "Valkey lacks it",
	"xdelex": "Valkey lacks it", "xidmprecord": "Valkey lacks it",
	"increx": "Valkey lacks it",
	"lmovem": "Valkey lacks it", "xnack": "Valkey lacks it", "zmove": "Valkey lacks it", "zmovemember": "Valkey lacks it",
	"object help": "reads no data", "xgroup help": "reads no data", "xinfo help": "reads no data",
	"pfdebug": "for tests", "pfselftest": "for tests",
	"wait": "waits for replicas", "waitaof": "waits for the disk",
	"migrate":     "needs a second server, and works as DUMP and RESTORE do",
	"object freq": "needs another eviction policy, and works as OBJECT IDLETIME does",
}

func TestSweepHasEveryDataCommand(t *testing.T) {
	var rows []string
	for _, f := range sweepFamilies {
		for _, cycle := range f.cycles {
			rows = append(rows, steps(strings.ToLower(cycle))...)
		}
	}
	groups := []spec.Group{
		spec.GroupGeneric, spec.GroupString, spec.GroupList, spec.GroupSet, spec.GroupSortedSet, spec.GroupHash,
		spec.GroupHyperloglog, spec.GroupGeo, spec.GroupStream, spec.GroupBitmap,
	}
	var names []string
	for _, c := range slices.Concat(families.All()...) {
		if !slices.Contains(groups, c.Group) {
			continue
		}
		if c.Sub == nil {
			names = append(names, c.Name)
		}
		for _, sub := range c.Sub {
			names = append(names, c.Name+" "+sub.Name)
		}
	}
	for _, name := range names {
		swept := slices.ContainsFunc(rows, func(row string) bool { return strings.HasPrefix(row+" ", name+" ") })
		if reason, excused := unswept[name]; swept == excused {
			t.Errorf("%s: has a row: %v; reason to have none: %q", name, swept, reason)
		}
	}
	for name := range unswept {
		if !slices.Contains(names, name) {
			t.Errorf("%s is not a data command", name)
		}
	}
}

func TestSweepWords(t *testing.T) {
	d := newData(family{}, 2, forms[2])
	got := strings.Join(d.words(nil, "-ZADD $key [$elem ... $score $elem", bindings{key: 3, element: 1}), " ")
	if want := "ZADD key:3 [element:1007 1000.101 element:1000 1007.103 element:1007"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSkipReplies(t *testing.T) {
	r := bufio.NewReader(strings.NewReader("*2\r\n$3\r\n-\r\n\r\n*1\r\n:7\r\n$-1\r\n*-1\r\n$0\r\n\r\n-ERR no\r\n"))
	if err := skipReplies(r, 4); err != nil {
		t.Fatal(err)
	}
	if err := skipReplies(r, 1); err == nil || !strings.HasSuffix(err.Error(), "ERR no") {
		t.Errorf("got %v, want the server's error", err)
	}
}

func TestSweepReport(t *testing.T) {
	rows := slices.Repeat([]sweepRow{{"fast", 1, 2}}, 2*sweepWorst)
	got := sweepReport(append(rows, sweepRow{"slower", 1.1, 1}, sweepRow{"cliff", 3, 1}), false)
	lines := strings.Split(got, "\n")
	if !strings.HasPrefix(lines[2], "| cliff ") || strings.Count(got, "| fast ") != sweepWorst-2 ||
		!strings.HasSuffix(got, "22 rows: median 0.50, 2 above 1, 1 above 1.2\n") {
		t.Errorf("got\n%s", got)
	}
}
