package monitor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/warning"
)

// forecast finds the problems that do no harm until the primary dies. Its texts contain no numbers that keep changing,
// since the log tells warnings apart by their text.
type forecast struct {
	fleet     *observe.Fleet
	owner     *insync.Owner
	rehearsal *rehearsal.Rehearsal
}

// risks appends to list the warnings about problems that would do harm only if the primary failed.
func (c forecast) risks(list []warning.Warning) []warning.Warning {
	logins, links := c.gaps()
	list = append(list, c.unfitReplicas()...)
	for _, w := range [...]warning.Warning{
		ifAny(warning.CertificateExpired, c.certificates(true)), ifAny(warning.CertificateExpires, c.certificates(false)),
		ifAny(warning.StaleLogin, logins), ifAny(warning.RehearsalFailed, links),
		ifAny(warning.CannotLoad, c.smallReplicas()), ifAny(warning.OtherSettings, c.otherSettings()),
		ifAny(warning.ZoneRisk, append(c.zonesOfSentinels(), c.zoneOfCopies()...)), c.rehearsal.OutOfSync(),
		c.rehearsal.MoveWarning(),
	} {
		if w.Found() {
			list = append(list, w)
		}
	}
	return list
}

func ifAny(k *warning.Kind, findings []string) (none warning.Warning) {
	if len(findings) == 0 {
		return none
	}
	return k.With(warning.List(findings, ", ", strings.Clone))
}

// present reports whether a server belongs to the fleet and answers.
func present(s *observe.Server) bool { return !s.Hidden && !s.Down() && s.InfoAt != 0 }

func (c forecast) name(s *observe.Server) string { return c.fleet.Shown(s.Addr).String() }

// certificates names the processes whose certificates have expired, or those whose certificates are about to.
func (c forecast) certificates(expired bool) (findings []string) {
	f := c.fleet
	matches := func(e outlook.Expiry) bool { return e.EndsAt != 0 && e.Expired == expired }
	add := func(who string, e outlook.Expiry) {
		findings = append(findings, who+" at "+time.Unix(e.EndsAt, 0).UTC().Format(time.RFC3339))
	}
	for s := range f.Servers {
		if present(s) && matches(s.Profile.Expiry) {
			add(c.name(s), s.Profile.Expiry)
		}
	}
	if matches(f.Standing.Expiry) {
		add("this sentinel", f.Standing.Expiry)
	}
	for _, p := range f.Peers {
		if !p.Down() && matches(p.Expiry) {
			add("sentinel "+f.Shown(p.Addr).String(), p.Expiry)
		}
	}
	return findings
}

// gaps describes what failed in the last rehearsal (a test of the connections that a failover would need): the refused
// logins, and all other failures.
func (c forecast) gaps() (logins, others []string) {
	for _, g := range c.rehearsal.Gaps() {
		switch {
		case g.IsOfMove():
		case !g.IsLogin():
			others = append(others, g.String())
		case g.From == nil:
			logins = append(logins, "this sentinel's auth-pass at "+c.name(g.To))
		default:
			logins = append(logins, "the primaryauth of "+c.name(g.From))
		}
	}
	return slices.Compact(logins), others
}

func (c forecast) smallReplicas() (findings []string) {
	for _, s := range c.fleet.Replicas {
		if why := s.Profile.Shortfall(&c.fleet.Primary.Profile); why != "" && present(s) {
			findings = append(findings, c.name(s)+" "+why)
		}
	}
	return findings
}

// otherSettings names the replicas whose settings differ from the primary's. It leaves out replicas with priority 0,
// which are never promoted and may differ on purpose.
func (c forecast) otherSettings() (findings []string) {
	for _, s := range c.fleet.Replicas {
		if names := s.OtherSettings(); len(names) > 0 && present(s) && s.Priority != 0 {
			findings = append(findings, c.name(s)+" differs in "+strings.Join(names, " and "))
		}
	}
	return findings
}

// unfitReplicas warns of replicas that would refuse writes after their promotion although their connections work, once
// for each cause. Another replica may still be the one that is promoted.
func (c forecast) unfitReplicas() (list []warning.Warning) {
	for _, s := range c.fleet.Replicas {
		if !present(s) || s.Priority == 0 || c.fleet.Deferred {
			continue
		}
		w := c.rehearsal.Obstacle(s, rehearsal.PrimaryLoss)
		isNew := !slices.ContainsFunc(list, func(other warning.Warning) bool { return other.Kind == w.Kind })
		if isNew && (w.Kind == warning.FewReplicas || w.Kind == warning.WouldRefuseWrites) {
			list = append(list, w)
		}
	}
	return list
}

// zonesOfSentinels names the availability zones whose loss would leave the remaining sentinels without a majority or a
// quorum.
func (c forecast) zonesOfSentinels() (findings []string) {
	f := c.fleet
	counts := map[string]int{cmp.Or(f.Standing.Zone, c.zoneOfHost(f.Primary.OwnHost())): 1}
	for _, p := range f.Peers {
		counts[cmp.Or(p.Zone, c.zoneOfHost(p.Addr.Host))]++
	}
	delete(counts, "")
	all := len(f.Peers) + 1
	for zone, n := range counts {
		if left := all - n; 2*left <= all || left < f.Config.Quorum {
			findings = append(findings, fmt.Sprintf("%q has %d of %d sentinels", zone, n, all))
		}
	}
	slices.Sort(findings)
	return findings
}

// zoneOfHost returns the availability zone of the servers on host; "" if none has a zone, or their zones differ.
func (c forecast) zoneOfHost(host string) (zone string) {
	for s := range c.fleet.Servers {
		switch {
		case s.Profile.Zone == "" || !c.fleet.Same(s.Addr, ledger.Addr{Host: host, Port: s.Addr.Port}):
		case zone != "" && zone != s.Profile.Zone:
			return ""
		default:
			zone = s.Profile.Zone
		}
	}
	return zone
}

// zoneOfCopies returns the text of a warning that the primary's availability zone holds every up-to-date copy of the
// data. It returns nil if a replica that could be promoted is in sync in another zone.
func (c forecast) zoneOfCopies() []string {
	f := c.fleet
	zone := f.Primary.Profile.Zone
	if zone == "" || f.Primary.Down() || f.Failover() != nil {
		return nil
	}
	for _, s := range f.Replicas {
		inSync := s.LinkUp && (!c.owner.Situation.Promised() || c.owner.Exclusion(s) == "")
		if present(s) && inSync && s.Priority != 0 && s.Profile.Zone != zone {
			return nil
		}
	}
	return []string{fmt.Sprintf("%q has every in-sync copy that could lead", zone)}
}
