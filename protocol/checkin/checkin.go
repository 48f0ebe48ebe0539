// Package checkin has what a front port and a sentinel tell each other, as JSON:
//
//	SENTINEL FRONT name                 returns the Roster
//	SENTINEL FRONT name stamp report    delivers a Report, and returns the Roster's stamp
//
// The second form waits until the stamp differs from the given one, or for Roster.Hold. So a front port sees a
// failover at once, and costs one cheap request a second while nothing happens. Both sides ignore unknown fields. The
// package is pure.
package checkin

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/hosts"
)

// The limits of the exchange.
const (
	// HoldMin is the usual wait for another stamp.
	HoldMin = time.Second
	// CrowdFactor is how much rarer check-ins and visits to the servers are at a crowded sentinel.
	CrowdFactor = 3
	// ListedMax limits each list of sentinels or servers.
	ListedMax = 32
	// BytesMax limits a message. It has room for full lists of the longest host names.
	BytesMax = 24 << 10
)

// Member is a sentinel of the group that watches the primary.
type Member struct {
	ID string `json:"id"`
	// Address is the host:port that it announces.
	Address string `json:"address"`
}

// Fleet is what a front port learns and keeps.
type Fleet struct {
	// Group is the id of the sentinels' group, or "" if there is none.
	Group   string   `json:"group"`
	Members []Member `json:"members"`
	// Servers has the host:port of each server that answers the sentinel.
	Servers []string `json:"servers"`
	UsesTLS bool     `json:"tls"`
	// WayBack is the one of them that is the old server of a move, after the cut-over. It is listed only to be probed.
	WayBack string `json:"way-back,omitempty"`
}

// Has reports whether the sentinel with that id is a member.
func (f *Fleet) Has(id string) bool {
	return slices.ContainsFunc(f.Members, func(m Member) bool { return m.ID == id })
}

// Lists reports whether a member announces that address.
func (f *Fleet) Lists(address string) bool {
	return slices.ContainsFunc(f.Members, func(m Member) bool { return m.Address == address })
}

// Roster is a fleet as one sentinel sees it.
type Roster struct {
	Fleet
	// Self is that sentinel's id.
	Self string `json:"self,omitempty"`
	// IsCurrent is set if it is a member, and in contact with a majority.
	IsCurrent bool `json:"current,omitempty"`
	// IsCrowded is set if it has so many front ports that their cost matters.
	IsCrowded bool `json:"crowded,omitempty"`
	// Pauses is set while it hands over to the old server of a move, and has that keep keep.OldPause.
	Pauses bool `json:"pauses,omitempty"`
	// Holds is set while the old server of a move is about to hand over, so that its sessions must send nothing more.
	Holds bool `json:"holds,omitempty"`
	// Stamp changes with the rest, and with the primary's address, epoch and settings.
	Stamp string `json:"stamp,omitempty"`
}

// HasNotice reports whether the sentinel waits for the front ports to check in with this roster.
func (r *Roster) HasNotice() bool { return r.Holds || r.Pauses }

// Hold returns how long the sentinel may hold a check-in.
func (r *Roster) Hold() time.Duration {
	if r.IsCrowded {
		return CrowdFactor * HoldMin
	}
	return HoldMin
}

func (r *Roster) String() string {
	text, _ := json.Marshal(r) // Strings and booleans always encode.
	return string(text)
}

// ParseRoster reverses [Roster.String]. It returns the zero Roster and false for anything malformed.
func ParseRoster(text string) (r Roster, ok bool) {
	isBad := func(m Member) bool { return m.ID == "" || !IsAddress(m.Address) }
	if len(text) > BytesMax || json.Unmarshal([]byte(text), &r) != nil || !areAddresses(r.Servers) ||
		len(r.Members) > ListedMax || slices.ContainsFunc(r.Members, isBad) {
		return Roster{}, false
	}
	return r, true
}

// Report is what one process of a front port says of itself. It has no free text, so that it cannot put words into a
// sentinel's replies.
type Report struct {
	// ID is random. It tells the same process at different sentinels.
	ID uint64 `json:"id"`
	// Port is the one for clients, or 0 if there is only a Unix socket.
	Port          uint16 `json:"port"`
	Clients       uint32 `json:"clients"`
	KeepsSessions bool   `json:"keeps,omitempty"`
	// CarriesMove is set if it keeps them through cut-over and go-back too, as releases up to 0.8.0 do not.
	CarriesMove bool `json:"carries,omitempty"`
	// IsFormer is set once a reload has replaced the process.
	IsFormer bool `json:"former,omitempty"`
	// LostSentinels and LostServers are the addresses in the Roster that it does not reach.
	LostSentinels []string `json:"lost-sentinels,omitempty"`
	LostServers   []string `json:"lost-servers,omitempty"`

	// Reached says, during a move, how many milliseconds ago it began its last probe of each server that answered that.
	Reached map[string]uint32 `json:"reached,omitempty"`
	// HasServed is set once it has had a client.
	HasServed bool `json:"served,omitempty"`
	// HasAnonymous is set, during a move, if a client uses the old server without a login, or has just done so.
	HasAnonymous bool `json:"anonymous,omitempty"`

	// Cluster is set if it has a port for each shard. It then reports to each shard, and Port is that shard's.
	Cluster *Cluster `json:"cluster,omitempty"`
}

// Cluster says how far a front port has come with the ports of a cluster's shards.
type Cluster struct {
	// Version is that of the shardlist.Ports which it follows.
	Version uint64 `json:"version"`
	// Unserved has the places in that list whose shard would not serve a new client, or has yet to be tried.
	Unserved []uint16 `json:"unserved,omitempty"`
	// IsClosed is set if it cannot listen on Report.Port.
	IsClosed bool `json:"closed,omitempty"`
}

func (r *Report) String() string {
	text, _ := json.Marshal(r) // Strings, integers and booleans always encode.
	return string(text)
}

// ParseReport reverses [Report.String].
func ParseReport(text []byte) (r Report, ok bool) {
	if len(text) > BytesMax || json.Unmarshal(text, &r) != nil {
		return Report{}, false
	}
	return r, areAddresses(r.LostSentinels) && areAddresses(r.LostServers) && len(r.Reached) <= ListedMax
}

func areAddresses(list []string) bool {
	return len(list) <= ListedMax && !slices.ContainsFunc(list, func(a string) bool { return !IsAddress(a) })
}

// IsAddress reports whether text is a host:port.
func IsAddress(text string) bool {
	if a, err := netip.ParseAddrPort(text); err == nil {
		return a.Port() != 0 && hosts.IsAddress(a.Addr().String())
	}
	host, port, _ := strings.Cut(text, ":")
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n != 0 && hosts.IsName(host)
}
