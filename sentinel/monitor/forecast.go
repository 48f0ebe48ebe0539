package monitor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/frontend/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// forecast finds what does no harm until the primary dies. Its texts have no figures that drift, since the log tells
// warnings apart by their text.
type forecast struct {
	fleet *observe.Fleet
	owner *insync.Owner
}

// risks appends the warnings.
func (c forecast) risks(list []warning.Warning) []warning.Warning {
	for _, w := range [...]warning.Warning{
		ifAny(warning.CertificateExpired, c.certificates(true)), ifAny(warning.CertificateExpires, c.certificates(false)),
		ifAny(warning.StaleLogin, c.staleLogins()), ifAny(warning.CannotLoad, c.smallReplicas()),
		ifAny(warning.OtherSettings, c.otherSettings()), ifAny(warning.FewReplicas, c.fewReplicas()),
		ifAny(warning.ZoneRisk, append(c.zonesOfSentinels(), c.zoneOfCopies()...)),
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

// obstacle is why a failover would fail, although the replicas look fit.
func (c forecast) obstacle() warning.Warning { return cmp.Or(c.refusedOrders(), c.noNewLinks()) }

// refusedOrders is found if every replica would refuse its promotion, as unknown or as forbidden.
func (c forecast) refusedOrders() (none warning.Warning) {
	var renamed, denied []string
	for _, s := range c.fleet.Replicas {
		if !present(s) || s.Priority == 0 {
			continue
		}
		i := slices.IndexFunc(outlook.PromotionCommands[:], func(name string) bool {
			return strings.Contains(s.Profile.Renamed, name) && c.fleet.Config.Renamed[name] == ""
		})
		switch {
		case i >= 0:
			renamed = append(renamed, c.name(s)+" has no "+outlook.PromotionCommands[i])
		case s.Profile.Denied != "":
			denied = append(denied, c.name(s)+" denies "+s.Profile.Denied)
		default:
			return none
		}
	}
	return cmp.Or(ifAny(warning.PromotionRenamed, renamed), ifAny(warning.PromotionDenied, denied))
}

// noNewLinks is found if too few replicas could make the connections that service needs after a failover. The
// sentinels lose theirs with the promotion, and clients shun a primary that the sentinels find down.
func (c forecast) noNewLinks() (none warning.Warning) {
	var findings []string
	able, onlyFollow := 0, 0 // The first could lead or follow.
	needed := 1 + c.fleet.Primary.MinSync
	for _, s := range c.fleet.Replicas {
		switch {
		case !present(s) || s.Priority == 0:
		case s.Profile.NoLinks:
			findings = append(findings, c.name(s)+" has an expired certificate")
		case s.RefusesNewLogin():
			findings = append(findings, c.name(s)+" refuses this sentinel's login")
		case needed > 1 && s.CannotLogInAgain():
			findings = append(findings, c.name(s)+" has a primaryauth that is refused")
		case needed > 1 && s.Profile.NoPsync:
			findings = append(findings, c.name(s)+" has no PSYNC")
			onlyFollow++
		default:
			able++
		}
	}
	if able > 0 && able+onlyFollow >= needed {
		return none
	}
	return ifAny(warning.NoNewLinks, findings)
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

func (c forecast) staleLogins() (findings []string) {
	for s := range c.fleet.Servers {
		if present(s) && s.RefusesNewLogin() {
			findings = append(findings, "this sentinel's auth-pass at "+c.name(s))
		}
		if present(s) && s.LinkUp && s.CannotLogInAgain() {
			findings = append(findings, "the primaryauth of "+c.name(s))
		}
	}
	return findings
}

func (c forecast) smallReplicas() (findings []string) {
	for _, s := range c.fleet.Replicas {
		if why := s.Profile.Shortfall(&c.fleet.Primary.Profile); why != "" && present(s) {
			findings = append(findings, c.name(s)+" "+why)
		}
	}
	return findings
}

// otherSettings leaves out the replicas that are never promoted, which may differ on purpose.
func (c forecast) otherSettings() (findings []string) {
	for _, s := range c.fleet.Replicas {
		if names := s.OtherSettings(); len(names) > 0 && present(s) && s.Priority != 0 {
			findings = append(findings, c.name(s)+" differs in "+strings.Join(names, " and "))
		}
	}
	return findings
}

// fewReplicas names the replicas that would have too few of their own once the primary is gone.
func (c forecast) fewReplicas() (findings []string) {
	others := int64(-1)
	for _, s := range c.fleet.Replicas {
		if present(s) {
			others++
		}
	}
	for _, s := range c.fleet.Replicas {
		if needed := s.Profile.MinReplicas; present(s) && s.Priority != 0 && needed > others {
			findings = append(findings, fmt.Sprintf("%s needs %d and would have %d", c.name(s), needed, others))
		}
	}
	return findings
}

// zonesOfSentinels names the zones without which the other sentinels have no majority, or no quorum.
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

// zoneOfHost is the zone of the servers on a host, if they agree.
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

// zoneOfCopies names the primary's zone, unless a replica that could be promoted is in sync elsewhere.
func (c forecast) zoneOfCopies() []string {
	f := c.fleet
	zone := f.Primary.Profile.Zone
	if zone == "" || f.Primary.Down() || f.Failover() != nil {
		return nil
	}
	for _, s := range f.Replicas {
		inSync := s.LinkUp && (!c.owner.Promised() || c.owner.Exclusion(s) == "")
		if present(s) && inSync && s.Priority != 0 && s.Profile.Zone != zone {
			return nil
		}
	}
	return []string{fmt.Sprintf("%q has every in-sync copy that could lead", zone)}
}
