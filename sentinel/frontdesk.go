package sentinel

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
	"valkey/quorum"
	"valkey/sentinel/frontports"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// memberSilenceMax is how long a member may be silent before front ports are no longer expected to reach it.
const memberSilenceMax = 3 * time.Second

// crowdedAbove is the number of front ports from which a sentinel is crowded, until half of them are left.
const crowdedAbove = 300

// crowdedAboveShards is the number of shards from which a cluster counts as crowded, since a single front port then
// checks in and probes for each of them.
const crowdedAboveShards = 16

// stampedFields are the fields of SENTINEL PRIMARY that a front port reads, or that change the answer to FRONT-SHARDS.
var stampedFields = []string{
	"config-epoch", "named-servers", "min-sync-replicas", "down-after-milliseconds", "recover-within-milliseconds",
	"move-from", "shard-id",
}

// frontDesk serves the front ports of one primary. All of them share one roster and are answered together, which is
// what makes them cheap.
type frontDesk struct {
	name     string
	primary  ledger.Addr
	roster   checkin.Roster
	registry frontports.Registry
	// guests has the connections that have asked. The waiter is that of the last check-in, or nil.
	guests map[*session.Client]*waiter
	// isWithdrawing is the last answer of registry.IsWithdrawing.
	isWithdrawing bool
	// unheld has those of them that have yet to check in with the roster of the present hold or pause.
	unheld map[*session.Client]*waiter
	// shardPorts is nil unless the primary is a shard of a cluster whose ports are agreed.
	shardPorts *shardlist.Ports
	// carriedAt is when the monitor was last sent monitor.Carried.
	carriedAt time.Duration
}

// frontDesks has a desk for each primary about which a connection has sent SENTINEL FRONT.
type frontDesks struct {
	s      *Sentinel
	byName map[string]*frontDesk
	// byGuest has one desk for a connection, so maxclients limits all that is kept.
	byGuest   map[*session.Client]*frontDesk
	isCrowded bool
}

func newFrontDesks(s *Sentinel) frontDesks {
	return frontDesks{s: s, byName: map[string]*frontDesk{}, byGuest: map[*session.Client]*frontDesk{}}
}

// enter returns the desk of a primary, or nil if that is not watched.
func (f *frontDesks) enter(cl *session.Client, name string) *frontDesk {
	if _, isWatched := f.s.monitor.Address(name); !isWatched {
		f.leave(cl)
		return nil
	}
	d := f.byName[name]
	if d == nil {
		d = &frontDesk{name: name, guests: map[*session.Client]*waiter{}}
		f.byName[name] = d
	}
	if len(d.guests) == 0 {
		f.refresh(d)
	}
	if f.byGuest[cl] != d {
		f.leave(cl)
		f.byGuest[cl], d.guests[cl] = d, nil
	}
	return d
}

func (f *frontDesks) leave(cl *session.Client) {
	d := f.byGuest[cl]
	if d == nil {
		return
	}
	d.registry.Forget(cl.ID)
	delete(f.byGuest, cl)
	delete(d.guests, cl)
	delete(d.unheld, cl)
	f.closeIfUnused(d)
}

func (f *frontDesks) closeIfUnused(d *frontDesk) {
	if len(d.guests) == 0 && !d.registry.HasDeparted() {
		delete(f.byName, d.name)
	}
}

// beat is called on every tick. ticked is the sum of their periods.
func (f *frontDesks) beat(ticked time.Duration) {
	f.isCrowded = len(f.byGuest) > crowdedAbove || f.isCrowded && len(f.byGuest) > crowdedAbove/2
	for _, d := range f.byName {
		primary, _ := f.s.monitor.Address(d.name)
		holds, _ := f.s.monitor.Holds(d.name)
		pauses, _ := f.s.monitor.Pauses(d.name)
		hasChanged := primary != d.primary || holds != d.roster.Holds || pauses != d.roster.Pauses ||
			f.s.shardPorts.of(d.name) != d.shardPorts
		if ticked%d.roster.Hold() < quorum.TickEvery || hasChanged || d.isWithdrawing {
			f.refresh(d)
			f.closeIfUnused(d)
		}
	}
}

// emitted tells the front ports of a new primary, or of a hold, without waiting for a tick.
func (f *frontDesks) emitted(e monitor.Emit) {
	if e.Name != switchChannel && e.Name != "+promoted-slave" && e.Name != "+selected-slave" {
		return
	}
	for word := range strings.FieldsSeq(e.Payload) {
		if d := f.byName[word]; d != nil {
			f.refresh(d)
		}
	}
}

// refresh brings a desk up to date, and answers its pending check-ins.
func (f *frontDesks) refresh(d *frontDesk) {
	s := f.s
	d.primary, _ = s.monitor.Address(d.name)
	hadNotice := d.roster.HasNotice()
	d.roster = s.roster(d.name)
	if d.roster.HasNotice() && !hadNotice {
		d.unheld = maps.Clone(d.guests)
	}
	d.shardPorts = s.shardPorts.of(d.name)
	d.roster.IsCrowded = f.isCrowded || d.shardPorts != nil && len(d.shardPorts.Shards) > crowdedAboveShards
	scene := frontports.Scene{Primary: dialable(d.primary), Servers: d.roster.Servers, Bypassing: f.bypassing(d.name)}
	if list := d.shardPorts; list != nil {
		scene.NeedsCluster, scene.IsFirstPortVacant = list.HasSeveralShards(), list.IsVacant(0)
		scene.Bypassing = append(scene.Bypassing, f.otherBypassingPrimaries(d.name, list)...)
	}
	f.addMove(d, &scene)
	d.roster.Stamp = f.stamp(d)
	for _, m := range s.members {
		if d.roster.Has(m.ID) && m.Silent <= memberSilenceMax {
			scene.Sentinels = append(scene.Sentinels, m.Addr)
		}
	}
	slices.Sort(scene.Sentinels)
	d.registry.Review(scene, s.now())
	for _, w := range d.guests {
		if w != nil {
			s.resume(w, d.writeStamp)
		}
	}
}

// noteStamp tells the monitor once all guests have checked in with the stamp of a hold or a pause.
func (f *frontDesks) noteStamp(d *frontDesk, cl *session.Client, stamp string) {
	if !d.roster.HasNotice() || stamp != d.roster.Stamp {
		return
	}
	delete(d.unheld, cl)
	if len(d.unheld) == 0 {
		f.s.step(monitor.Held{Name: d.name})
	}
}

func (f *frontDesks) stamp(d *frontDesk) string {
	text := fmt.Appendln(nil, d.roster.String(), d.primary)
	if d.shardPorts != nil {
		text = fmt.Appendln(text, d.shardPorts.Version)
	}
	record, _ := f.s.monitor.Record(d.name)
	for _, field := range record {
		if slices.Contains(stampedFields, field.Name) {
			text = fmt.Appendln(text, field)
		}
	}
	sum := fnv.New64a()
	sum.Write(text)
	return strconv.FormatUint(sum.Sum64(), 16)
}

func (d *frontDesk) writeStamp(w *resp.Writer) error {
	w.BulkString(d.roster.Stamp)
	return nil
}

// roster describes the fleet of a primary. Sentinels outside the group are left out: any client can forge a hello.
func (s *Sentinel) roster(name string) (r checkin.Roster) {
	r.Self = s.config.Sentinel.MyID
	r.Group = s.standing.Group
	r.UsesTLS = s.config.TlsReplication
	agreed := s.ledger.Primary(name)
	for _, m := range s.members {
		if agreed != nil && agreed.Watches(m.ID) && checkin.IsAddress(m.Addr) {
			r.Members = append(r.Members, checkin.Member{ID: m.ID, Address: m.Addr})
		}
	}
	r.IsCurrent = s.standing.InContact && r.Has(r.Self)
	r.Holds, _ = s.monitor.Holds(name)
	r.Pauses, _ = s.monitor.Pauses(name)
	servers, _ := s.monitor.Answering(name)
	for _, a := range servers[:min(len(servers), checkin.ListedMax)] {
		r.Servers = append(r.Servers, dialable(a))
	}
	slices.Sort(r.Servers)
	slices.SortFunc(r.Members, func(a, b checkin.Member) int { return cmp.Compare(a.ID, b.ID) })
	r.Members = r.Members[:min(len(r.Members), checkin.ListedMax)]
	return r
}

func dialable(a ledger.Addr) string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// bypassing returns the Scene.Bypassing of a primary.
func (f *frontDesks) bypassing(name string) (all []string) {
	servers, _ := f.s.monitor.Bypassing(name)
	for _, a := range servers {
		all = append(all, dialable(a))
	}
	slices.Sort(all)
	return all
}

// otherBypassingPrimaries returns those of the cluster's other shards. A client that asks one of them for the slots
// then connects directly to every shard.
func (f *frontDesks) otherBypassingPrimaries(name string, list *shardlist.Ports) (all []string) {
	for distance, shard := range list.Shards {
		if list.IsVacant(distance) || shard.Name == name {
			continue
		}
		servers, _ := f.s.monitor.Bypassing(shard.Name)
		if primary, _ := f.s.monitor.Address(shard.Name); slices.Contains(servers, primary) {
			all = append(all, dialable(primary))
		}
	}
	return all
}

func (f *frontDesks) registry(name string) *frontports.Registry {
	if d := f.byName[name]; d != nil {
		return &d.registry
	}
	return new(frontports.Registry)
}

func (f *frontDesks) ports(name string) (all []frontports.Port, isWatched bool) {
	stranded, isWatched := f.s.monitor.Stranded(name)
	return f.registry(name).All(stranded), isWatched
}

func (f *frontDesks) departed(name string) []frontports.Port {
	stranded, _ := f.s.monitor.Stranded(name)
	return f.registry(name).Departed(stranded)
}

func (f *frontDesks) warnings(name string) string {
	stranded, _ := f.s.monitor.Stranded(name)
	return frontports.Warnings(f.registry(name).Troubled(stranded)...)
}
