package checkin

import (
	"slices"
	"strings"
	"testing"
)

func TestLimits(t *testing.T) {
	longest := strings.Repeat("a", 253) + ":65535"
	for n, want := range map[int]bool{ListedMax: true, ListedMax + 1: false} {
		list := slices.Repeat([]string{longest}, n)
		members := slices.Repeat([]Member{{strings.Repeat("0", 40), longest}}, n)
		_, isRoster := ParseRoster((&Roster{Fleet: Fleet{Members: members, Servers: list}}).String())
		_, isReport := ParseReport([]byte((&Report{LostServers: list, LostSentinels: list}).String()))
		if isRoster != want || isReport != want {
			t.Errorf("lists of %d: roster %v, report %v", n, isRoster, isReport)
		}
	}
	if _, ok := ParseReport([]byte("{}" + strings.Repeat(" ", BytesMax))); ok {
		t.Error("an overlong report is taken")
	}
}

func FuzzMessages(f *testing.F) {
	f.Add(`{"members":[{"id":"a","address":"[::1]:1"}],"servers":["a:1"],"lost-servers":["b:2"]}`)
	f.Add(`{"servers":["[::1%\r\n]:1"],"lost-servers":["<b> x:2"]}`)
	f.Fuzz(func(t *testing.T, text string) {
		roster, _ := ParseRoster(text)
		addresses := roster.Servers
		if report, ok := ParseReport([]byte(text)); ok {
			addresses = slices.Concat(addresses, report.LostServers, report.LostSentinels)
		}
		if strings.ContainsAny(strings.Join(addresses, ""), " <\r\n") {
			t.Errorf("%q pass as addresses", addresses)
		}
	})
}
