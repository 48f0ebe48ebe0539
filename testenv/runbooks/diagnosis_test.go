package runbooks

import (
	"encoding/json"
	"slices"
	"strings"

	"valkey/testenv/lab"
)

func checkFleet(s *site) {
	s.desk.run(s.page.block("fleet status"))
	var status struct {
		Primaries []struct{ Name, Address string }
	}
	noError(s.t, json.Unmarshal([]byte(s.desk.run(s.page.span("--json"))), &status))
	if len(status.Primaries) != len(s.shards()) {
		s.t.Errorf("the status lists %v", status.Primaries)
	}
	for _, listed := range status.Primaries {
		if want := s.primary(listed.Name).addr(); listed.Address != want {
			s.t.Errorf("the status lists %v, and the primary is %s", listed, want)
		}
	}

	check := s.page.span("fleet check")
	s.desk.run(check)
	b, c := s.at("b").Host, s.at("c").Host
	noError(s.t, lab.DropNewCalls([]*lab.Host{b}, []*lab.Host{c}, 6379))
	noError(s.t, lab.DropNewCalls([]*lab.Host{c}, []*lab.Host{b}, 6379))
	out, err := s.desk.try(check)
	if err == nil {
		s.t.Error("the check passes despite the firewall")
	}
	var printed []string
	for line := range strings.Lines(out) {
		printed = append(printed, gist(line))
	}
	for _, line := range s.page.lines("Gap:") {
		if !slices.Contains(printed, gist(line)) {
			s.t.Errorf("the check does not print %q", line)
		}
	}
	noError(s.t, s.bridge.Heal())
	s.desk.repeat("passed", check+" && echo passed")
}

// gist is a line of the check without the order of its servers, and without the network's error, which TLS changes.
func gist(line string) string {
	line, _, _ = strings.Cut(line, "dial tcp")
	return strings.Join(slices.Sorted(strings.FieldsSeq(line)), " ")
}

// troubleshoot runs every task and command that the page names for a symptom.
func troubleshoot(s *site) {
	s.desk.run(s.page.block("fleet()"))
	for _, command := range slices.Compact(slices.Sorted(slices.Values(s.page.spans()))) {
		task, isTask := strings.CutPrefix(command, "fleet ")
		if !isTask {
			continue
		}
		if plain := task != strings.ToLower(task); plain && s.sharded() {
			command = "fleet " + fill(s.page.span("--primary-name"), "NAME", secondShard) + " " + task
		}
		s.desk.run(command)
	}
	for _, primary := range s.primaries() {
		s.awaitReply(primary, "[]", "KEYS", "probe")
	}
}
