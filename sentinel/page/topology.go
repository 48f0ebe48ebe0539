package page

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/rejoin"
	"valkey/frontend/web"
	"valkey/sentinel/frontports"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// Group is the sentinels' group as one of them sees it.
type Group struct {
	// Self is this sentinel's id.
	Self string `json:"self"`
	// Address is this sentinel's address. It is empty until the sentinel has reached a server, unless announce-ip is set.
	Address string `json:"address"`
	// Role is "leader", "follower", "learner" or "none".
	Role      string   `json:"role"`
	Term      uint64   `json:"term"`
	InContact bool     `json:"in-contact"`
	Tilted    bool     `json:"tilt"`
	Text      string   `json:"text"`
	Members   []Member `json:"members"`
}

// Member is one sentinel of a Group.
type Member struct {
	ID       string `json:"id"`
	Address  string `json:"address"`
	Voter    bool   `json:"voter"`
	Leader   bool   `json:"leader"`
	SilentMs int64  `json:"silent-ms"`
}

// topology is the reply of /topology.
type topology struct {
	TimeMs    int64   `json:"time-ms"`
	Group     Group   `json:"group"`
	Primaries []fleet `json:"primaries"`

	// Clusters is omitted in a reply about a single primary.
	Clusters []cluster `json:"clusters,omitempty"`
}

// fleet is a primary with its replicas and sentinels.
type fleet struct {
	Name string `json:"name"`
	// Key is the exact name, escaped for a URL query.
	Key       string     `json:"key"`
	State     string     `json:"state"`
	Primary   server     `json:"primary"`
	Replicas  []server   `json:"replicas"`
	Sentinels []sentinel `json:"sentinels"`
	// Quorum is set if CKQUORUM passes.
	Quorum   bool      `json:"quorum-ok"`
	Possible bool      `json:"failover-possible"`
	Obstacle string    `json:"failover-obstacle,omitempty"`
	Problems []problem `json:"problems"`
	// LossRisk names a machine whose loss the fleet would not bear, although a failover is possible.
	LossRisk   string     `json:"loss-risk,omitempty"`
	FrontPorts frontPorts `json:"front-ports"`
	// Record holds the fields of SENTINEL PRIMARY.
	Record  record  `json:"record"`
	Move    *move   `json:"move,omitempty"`
	Verdict verdict `json:"verdict"`

	// name is the exact name; Name is its printable form.
	name string
	// noQuorum is the error of CKQUORUM, or "".
	noQuorum string
	// info is the primary's last INFO.
	info monitor.CachedInfo
	// backupAge is the time since the last backup, or 0 if none is known.
	backupAge time.Duration
}

type server struct {
	Address string `json:"address"`
	Health  string `json:"health"`
	Trouble string `json:"trouble,omitempty"`
	// LagBytes is the replication lag. It is nil unless the replica is up and the primary's last INFO has its offset.
	LagBytes *int64 `json:"lag-bytes,omitempty"`
	Priority *int64 `json:"priority,omitempty"`
	InSync   bool   `json:"in-sync,omitempty"`
	// Candidate marks the replica that a failover in progress is promoting.
	Candidate bool `json:"candidate,omitempty"`
	// Returning is the progress of a server on its way back.
	Returning rejoin.Progress `json:"returning,omitzero"`
}

type sentinel struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Health  string `json:"health"`
	// Role is "leader", "voter" or "learner", or "none" for a sentinel outside the group.
	Role        string `json:"role"`
	Self        bool   `json:"self,omitempty"`
	ReportsDown bool   `json:"reports-down,omitempty"`
}

// The health of an instance, in the words of `valkey-cli topology`.
const (
	up           = "up"
	down         = "down" // A quorum of sentinels agrees (odown).
	notAnswering = "not answering"
	notFollowing = "not following"
)

// record holds the fields that SENTINEL PRIMARY, REPLICAS or SENTINELS returns for one instance, with printable values.
type record map[string]string

func newRecord(fields []monitor.Field) record {
	r := make(record, len(fields))
	for _, f := range fields {
		r[f.Name] = web.Printable(f.Value)
	}
	return r
}

func (r record) address() string { return net.JoinHostPort(r["ip"], r["port"]) }

func (r record) has(flag string) bool { return slices.Contains(strings.Split(r["flags"], ","), flag) }

// number returns the named field as an integer, or 0 if it is missing.
func (r record) number(name string) int64 {
	n, _ := strconv.ParseInt(r[name], 10, 64)
	return n
}

func (r record) health() string {
	switch {
	case r.has("o_down"):
		return down
	case r.has("s_down"), r.has("disconnected"):
		return notAnswering
	case r["master-link-status"] == "err":
		return notFollowing
	}
	return up
}

// views are what the SENTINEL commands would answer about a primary at one moment.
type views struct {
	name                string
	address             ledger.Addr
	primary             []monitor.Field
	replicas, sentinels [][]monitor.Field
	// info is the primary's last INFO reply, and infos has those of all servers.
	info       string
	infos      []monitor.CachedInfo
	noQuorum   error
	frontPorts []frontports.Port
	backupAge  time.Duration
}

// readViews copies the state of the named primary, or returns nil if it is not watched. The caller must hold the
// sentinel's lock.
func (s site) readViews(name string) *views {
	m, v := s.Monitor(), &views{name: name}
	var watched bool
	if v.address, watched = m.Address(name); !watched {
		return nil
	}
	v.primary, _ = m.Record(name)
	v.replicas, _ = m.Replicas(name)
	v.sentinels, _ = m.Sentinels(name)
	v.infos, _ = m.InfoCache(name)
	v.info = v.infos[0].Text
	v.frontPorts, _ = s.FrontPorts(name)
	_, v.noQuorum = s.Quorum(name)
	return v
}

// readViewsAndBackup also searches the primary's history, which would take too long for all primaries.
func (s site) readViewsAndBackup(name string) *views {
	v := s.readViews(name)
	all, _ := s.Decisions(name)
	if at := lastBackup(all); v != nil && !at.IsZero() {
		v.backupAge = max(time.Since(at), time.Second)
	}
	return v
}

// holdMax is the time after which a request releases the sentinel's lock, so that a failover never waits long for it.
// Locking once per primary instead would make a request queue hundreds of times when the sentinel is busiest.
const holdMax = time.Millisecond

// readEach calls read for each name under the sentinel's lock, which it releases after every holdMax.
func readEach[T any](r web.Request, names []string, read func(name string) T) (all []T, err error) {
	for len(all) < len(names) {
		left := names[len(all):]
		some, err := web.Read(r, func() (some []T) {
			for began := time.Now(); len(some) == 0 || len(some) < len(left) && time.Since(began) < holdMax; {
				some = append(some, read(left[len(some)]))
			}
			return some
		})
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// readTopology reads one primary, or all for the empty name.
func (s site) readTopology(r web.Request, name string) (topology, error) {
	type head struct {
		group Group
		names []string
	}
	h, err := web.Read(r, func() head {
		if name != "" {
			return head{s.Group(), []string{name}}
		}
		return head{s.Group(), s.Monitor().Names()}
	})
	if err != nil {
		return topology{}, err
	}
	t := topology{TimeMs: time.Now().UnixMilli(), Group: h.group, Primaries: []fleet{}}
	t.Group.Text, t.Group.Members = web.Printable(t.Group.Text), append([]Member{}, t.Group.Members...)
	read := s.readViews
	if name != "" {
		read = s.readViewsAndBackup
	}
	all, err := readEach(r, h.names, read)
	for _, v := range all {
		if v != nil {
			t.Primaries = append(t.Primaries, v.fleet(&t.Group))
		}
	}
	if name == "" {
		t.Clusters = clustersOf(t.Primaries)
	}
	return t, err
}

// fleet converts the views into the JSON form of a fleet.
func (v *views) fleet(g *Group) fleet {
	r := newRecord(v.primary)
	f := fleet{
		name: v.name, Name: web.Printable(v.name), Key: url.QueryEscape(v.name), Record: r, Quorum: v.noQuorum == nil,
		backupAge: v.backupAge,
	}
	if len(v.infos) > 0 {
		f.info = v.infos[0]
	}
	f.Primary, f.Replicas = v.servers(r)
	others := make([]record, len(v.sentinels))
	for i, fields := range v.sentinels {
		others[i] = newRecord(fields)
	}
	f.Sentinels = g.watchers(r, others)
	if v.noQuorum != nil {
		f.noQuorum = web.Printable(v.noQuorum.Error())
	}
	f.Obstacle = cmp.Or(r["failover-obstacle"], f.noQuorum)
	f.Possible, f.State = f.Obstacle == "", f.state()
	if f.Possible {
		f.LossRisk = f.lossRisk()
	}
	f.FrontPorts = newFrontPorts(v.frontPorts)
	f.Problems = f.problems(others)
	f.Move = f.move()
	f.Verdict = f.judge()
	return f
}

// servers returns the primary whose address clients are given, and the other servers. The sentinel that runs a failover
// still lists the old primary in SENTINEL PRIMARY until the replicas follow the new one, so the roles may differ from
// those in its replies.
func (v *views) servers(primary record) (server, []server) {
	members, listed := strings.Split(primary["sync-members"], ","), web.Replicas(v.info)
	describe := func(r record) server {
		isMember := slices.Contains(members, r.address())
		return server{
			Address: r.address(), Health: r.health(), Trouble: r["link-trouble"], Candidate: r.has("promoted"),
			InSync: isMember, Returning: v.progress(r, listed, primary["sync-members"] != "" && !isMember),
		}
	}
	current := describe(primary)
	replicas := make([]server, len(v.replicas))
	for i, fields := range v.replicas {
		r := newRecord(fields)
		replicas[i] = describe(r)
		replicas[i].Priority = new(r.number("slave-priority"))
		at := slices.IndexFunc(listed, func(l web.Replica) bool { return l.Host == r["ip"] && l.Port == r["port"] })
		// A replica's offset is 0 until its first acknowledgement.
		if at >= 0 && listed[at].Offset > 0 && replicas[i].Health == up {
			replicas[i].LagBytes = &listed[at].LagBytes
		}
	}
	told := net.JoinHostPort(v.address.Host, strconv.Itoa(v.address.Port))
	if i := slices.IndexFunc(replicas, func(s server) bool { return s.Address == told }); i >= 0 {
		promoted := replicas[i]
		if promoted.Health == notFollowing {
			promoted.Health = up
		}
		replicas[i], current = current, server{Address: told, Health: promoted.Health, InSync: promoted.InSync}
	}
	slices.SortFunc(replicas, func(a, b server) int { return cmp.Compare(a.Address, b.Address) })
	return current, replicas
}

// watchers returns the sentinels that watch the primary, including this one, sorted by address.
func (g *Group) watchers(primary record, others []record) []sentinel {
	list := []sentinel{{ID: g.Self, Address: g.Address, Health: up, Self: true, ReportsDown: primary.has("s_down")}}
	for _, r := range others {
		list = append(list, sentinel{
			ID: r["runid"], Address: r.address(), Health: r.health(), ReportsDown: r.has("master_down"),
		})
	}
	for i := range list {
		list[i].Role = g.roleOf(list[i].ID)
	}
	slices.SortFunc(list, func(a, b sentinel) int { return cmp.Compare(a.Address, b.Address) })
	return list
}

func (g *Group) roleOf(id string) string {
	switch i := slices.IndexFunc(g.Members, func(m Member) bool { return m.ID == id }); {
	case i < 0:
		return "none"
	case g.Members[i].Leader:
		return "leader"
	case g.Members[i].Voter:
		return "voter"
	}
	return "learner"
}

// state returns a one-phrase summary of the fleet: the worst condition that applies.
func (f *fleet) state() string {
	switch {
	case f.isFailingOver():
		return "failing over"
	case f.Primary.Health != up:
		return f.Primary.Health
	case f.Record["paused-by"] != "":
		return "paused"
	case f.Obstacle != "":
		return "unprotected"
	case f.replicasUp() < len(f.Replicas), f.sentinelsUp() < len(f.Sentinels):
		return "degraded"
	}
	return "healthy"
}

// infoField returns a field of the primary's last INFO, or "". A search is cheaper than parsing all of it.
func (f *fleet) infoField(name string) string {
	_, rest, _ := strings.Cut(f.info.Text, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func (f *fleet) replicasUp() int {
	return count(f.Replicas, func(s server) bool { return s.Health == up })
}

func (f *fleet) sentinelsUp() int {
	return count(f.Sentinels, func(s sentinel) bool { return s.Health == up })
}

func count[T any](list []T, match func(T) bool) (n int) {
	for _, item := range list {
		if match(item) {
			n++
		}
	}
	return n
}
