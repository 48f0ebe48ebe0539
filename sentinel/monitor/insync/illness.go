package insync

import (
	"slices"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// IllPrimary is a process that steps aside, and the reason.
type IllPrimary struct {
	Run     string
	Illness outlook.Illness
}

func (s *Server) takeHealth(from *observe.Server) {
	now, _ := from.Illness()
	s.Illness, s.IgnoresDisk = from.RecentIllness(), from.Profile.IgnoresDisk
	s.LacksDisk = now == outlook.AOFFails && !s.IgnoresDisk
}

// BetterOff returns the in-sync replicas that would take writes in place of a primary with the given illness. There are
// none unless enough other servers could store those writes.
func (v *Situation) BetterOff(illness outlook.Illness) []*Server {
	able := slices.DeleteFunc(v.spares(), func(s *Server) bool { return s.Copying || s.Gone || !s.stores(s.Illness) })
	followers := len(able) - 1
	if v.Primary.stores(illness) && illness.StopsWrites() {
		followers++
	}
	return slices.DeleteFunc(able, func(s *Server) bool {
		needed := v.Primary.Report.Min
		// With one replica, a lost stream alone does not show which of the two is at fault.
		if illness != outlook.StreamLost || v.IsPrimaryLate {
			needed = v.replicasNeeded(s, needed)
		}
		return followers < needed || !v.Electable(s) || !s.isBetterOffThan(illness)
	})
}

// stores reports whether s could be an in-sync replica with the given illness.
func (s *Server) stores(illness outlook.Illness) bool {
	return !illness.StopsWrites() || illness == outlook.SaveFails || illness == outlook.AOFFails && s.IgnoresDisk
}

func (s *Server) isBetterOffThan(illness outlook.Illness) bool {
	return s.Illness == outlook.Well || s.Illness == outlook.LowMemory && !illness.IsOfMemory()
}

// lacksDisk reports whether the replica with the given run id has the primary's writes only in memory.
func (v *Situation) lacksDisk(run string) bool {
	s := v.process(run)
	return s != nil && s.LacksDisk
}

// Diskless returns the in-sync replicas with a failed disk, if too few others are left. They stay in the set, so that
// the primary keeps its lease and serves reads.
func (v *Situation) Diskless() (addresses []string) {
	sound := v.sound()
	for _, run := range sound {
		if v.lacksDisk(run) {
			addresses = append(addresses, v.process(run).Addr.String())
		}
	}
	if len(addresses) == 0 || len(sound)-len(addresses) >= v.needed() {
		return nil
	}
	return addresses
}

// Unwritable warns if an illness keeps the fleet from taking writes, and no failover is about to change that.
func (o *Owner) Unwritable() (none warning.Warning) {
	if !o.Active || o.Situation.Leaving.Run != "" {
		return none
	}
	f := o.fleet
	// A lost stream has no better explanation than the warnings about missing replicas.
	illness, lasts := f.Current().Illness()
	if illness.StopsWrites() && illness != outlook.StreamLost && lasts >= f.Config.Timers().Silence() {
		return warning.PrimaryIll.With(f.Shown(f.Current().Addr).String(), illness.Reason())
	}
	if replicas := o.Situation.Diskless(); len(replicas) > 0 {
		return warning.SyncDiskless.With(listed(replicas))
	}
	return none
}
