package page

import (
	"fmt"
	"net/netip"
	"slices"

	"valkey/internal/hosts"
	"valkey/sentinel/warning"
)

// lossRisk says which single loss the fleet would not bear, or "" if there is none. The monitor reports only what it
// can prove, since tasks wait for its word. The page also goes by what the addresses suggest.
func (f *fleet) lossRisk() string {
	if proven := warning.Parse(f.Record["loss-obstacle"]); len(proven) > 0 {
		return proven[0].Problem
	}
	machineOf := f.machines()
	home := machineOf(f.Primary.Address)
	_, isStrict := f.Record["sync-set"]
	couldSucceed := func(s server) bool { return s.Health == up && (s.InSync || !isStrict) }
	isElsewhere := func(s server) bool { return couldSucceed(s) && machineOf(s.Address) != home }
	if slices.ContainsFunc(f.Replicas, couldSucceed) && !slices.ContainsFunc(f.Replicas, isElsewhere) {
		return "without " + home + ", no server would be left to take over"
	}
	for _, s := range f.Sentinels {
		// The loss of a lone sentinel's own machine stops no write.
		if lost := machineOf(s.Address); len(f.Sentinels) > 1 || lost == home {
			left := count(f.Sentinels, func(o sentinel) bool { return o.Health == up && machineOf(o.Address) != lost })
			if needed := f.sentinelsNeeded(); left < needed {
				return fmt.Sprintf("without %s, %d of the %d sentinels that a failover takes would be left", lost, left, needed)
			}
		}
	}
	return ""
}

func (f *fleet) sentinelsNeeded() int {
	voters := count(f.Sentinels, func(s sentinel) bool { return s.Role != "learner" })
	return max(int(f.Record.number("quorum")), voters/2+1)
}

// isTrial reports whether all servers share one loopback address.
func (f *fleet) isTrial() bool {
	host := hosts.Of(f.Primary.Address)
	ip, _ := netip.ParseAddr(host) // The zero value, for a name, is not loopback.
	isElsewhere := func(s server) bool { return hosts.Of(s.Address) != host }
	return (ip.IsLoopback() || host == "localhost") && !slices.ContainsFunc(f.Replicas, isElsewhere)
}

// machines returns the function that names the machine of an address. In a trial, each process stands for a machine.
func (f *fleet) machines() func(address string) string {
	if f.isTrial() {
		return func(address string) string { return address }
	}
	return hosts.Of
}
