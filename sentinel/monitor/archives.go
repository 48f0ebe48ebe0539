package monitor

import (
	"slices"
	"strings"
	"time"

	"valkey/protocol/archival"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/verdict"
	"valkey/sentinel/warning"
)

// archivist keeps the group's record of a fleet's archives, and reminds a primary that does not know one. So an archive
// that has fallen silent is still reported after a restart of all servers, and by a shard that no archiver has reached.
type archivist struct {
	judge *verdict.Judge
	// watches are all of the monitor's, among which are the other shards.
	watches map[string]*watch

	turn verdict.Turn
	// recordedAt is when the last record was applied. Only INFO from after that counts.
	recordedAt time.Duration
	// checkedInfo is the time of the last INFO that was held against the records.
	checkedInfo time.Duration
	// refusedBy is the run id of a primary whose release takes no such order.
	refusedBy string
}

func (a *archivist) run() {
	j, f := a.judge, a.judge.Fleet
	p := f.Primary
	if f.Agreed == nil || f.Failover() != nil || !f.Standing.InContact || !present(p) || p.Role != observe.RolePrimary ||
		p.InfoAsked <= a.recordedAt {
		return
	}
	places := a.observed()
	if a.turn.Come(f, !slices.Equal(places, f.Agreed.Archives), 0) && j.Proposer.Ready() {
		j.Proposer.Offer(&ledger.Archives{Ref: f.Agreed.Ref, Places: places})
	}
	if p.InfoAt != a.checkedInfo && p.RunID != a.refusedBy && !p.Full() {
		a.checkedInfo = p.InfoAt
		a.remind(p)
	}
}

// observed returns the record that the fleet should have. A primary of release 0.8.0 adds nothing, since it could not
// report that the archive is forgotten.
func (a *archivist) observed() archival.Places {
	f := a.judge.Fleet
	places := unforgotten(f)
	for _, s := range f.Primary.Profile.Archives {
		if s.Archiver != 0 && s.Fault != "" && !slices.Contains(places, s.Place) {
			places = append(places, s.Place)
		}
	}
	return places[max(len(places)-archival.PlacesMax, 0):]
}

// unforgotten returns the archives in a fleet's record that its primary has not been told to forget.
func unforgotten(f *observe.Fleet) archival.Places {
	return slices.DeleteFunc(slices.Clone(f.Agreed.Archives), func(place uint64) bool {
		return slices.Contains(f.Primary.Profile.Forgotten, place)
	})
}

// remind corrects what the primary expects. Only the leader takes an archive away, as another sentinel may lag.
func (a *archivist) remind(p *observe.Server) {
	var told archival.Places
	wanted := a.expected()
	for _, s := range p.Profile.Archives {
		if s.IsUnheard {
			told = append(told, s.Place)
		} else {
			wanted = slices.DeleteFunc(wanted, func(place uint64) bool { return place == s.Place })
		}
	}
	if !a.judge.Fleet.Leads() {
		wanted = append(wanted, told...)
	}
	slices.Sort(told)
	slices.Sort(wanted)
	wanted = slices.Compact(wanted)
	if wanted = wanted[:min(len(wanted), archival.PlacesMax)]; slices.Equal(wanted, told) {
		return
	}
	run := p.RunID
	p.Inquire(archival.Order(wanted), func(r observe.Reply) {
		if strings.HasPrefix(r.Text, "-ERR") {
			a.refusedBy = run
		}
	})
}

// expected returns the archives of the fleet, or of any shard of its cluster. So a shard can forget an archive only
// together with all others.
func (a *archivist) expected() archival.Places {
	own := a.judge.Fleet.Agreed
	places := unforgotten(a.judge.Fleet)
	if own.Shard.ID != "" {
		for _, w := range a.watches {
			if other := w.fleet.Agreed; other != nil && other.Shard.ID != "" && other.Shard.Cluster() == own.Shard.Cluster() {
				places = append(places, unforgotten(w.fleet)...)
			}
		}
	}
	slices.Sort(places)
	return slices.Compact(places)
}

// archiveWarnings returns the trouble that the primary reports of its archives. An archiver may be away for a minute,
// as in a failover.
func archiveWarnings(f *observe.Fleet) (list []warning.Warning) {
	for _, s := range f.Primary.Profile.Archives {
		isBrieflyAway := s.Archiver == 0 && !s.IsUnheard && s.Age <= archival.AgeMax
		if problem, remedy := s.Trouble(); problem != "" && !isBrieflyAway {
			list = append(list, warning.ArchiveTrouble.With(archival.Places{s.Place}.String(), problem, remedy))
		}
	}
	return list
}
