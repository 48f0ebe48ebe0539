package sentinels

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/frontend/resp"
)

const (
	// frontPortsShown is how many front ports topology lists.
	frontPortsShown = 20
	// otherFrontPortsMax is how long topology waits for the other sentinels' front ports.
	otherFrontPortsMax = 300 * time.Millisecond
)

// FrontPort is one process of a front port, as SENTINEL FRONT-PORTS describes it.
type FrontPort struct {
	// ID is "" for one that reaches no sentinel.
	ID, IP, Port            string
	Clients                 int64
	KeepsSessions, IsFormer bool
	// CarriesMove is set if its clients keep their connections through cut-over and go-back.
	CarriesMove bool
	// HasServed is set if it is known to have had a client, and HasAnonymous if one uses an old server without a login.
	HasServed, HasAnonymous bool
	// ReachedAt is the time since which it has reached all destinations of a move. It is zero if that is unknown.
	ReachedAt time.Time
	// Unreached has the addresses of the servers that it does not reach.
	Unreached []string
	// ServesCluster is set if it has a port for each shard. UnservedShards names those that it would not serve now.
	ServesCluster  bool
	UnservedShards []string
	// Text says whom it reaches. Warning is "" if all is well.
	Text, Warning string
}

// Address is the IP from which the front port connects, with its port for clients.
func (p FrontPort) Address() string { return net.JoinHostPort(p.IP, p.Port) }

// FrontPorts merges the replies of several sentinels to FRONT-PORTS, since each knows only the front ports that reach
// it. Those with a warning come first. The error of a stock or older sentinel counts as an empty list.
func FrontPorts(replies ...resp.Value) (all []FrontPort) {
	for _, reply := range replies {
		for _, r := range Rows(reply) {
			all = append(all, FrontPort{
				ID: r["id"], IP: r["ip"], Port: r["port"], Clients: r.Int("clients"), Text: r["text"], Warning: r["warning"],
				KeepsSessions: r["keeps-sessions"] == "yes", IsFormer: r["former"] == "yes",
				Unreached: strings.Fields(r["unreached-servers"]), CarriesMove: r["carries-move"] == "yes",
				HasServed: r["has-served"] == "yes" || r.Int("clients") > 0, HasAnonymous: r["has-anonymous"] == "yes",
				ReachedAt: timeAgo(r, "move-reached-ms-ago"), ServesCluster: r["cluster"] == "yes",
				UnservedShards: strings.Fields(r["unserved-shards"]),
			})
		}
	}
	slices.SortStableFunc(all, func(a, b FrontPort) int { return min(len(b.Warning), 1) - min(len(a.Warning), 1) })
	seen := map[string]bool{}
	return slices.DeleteFunc(all, func(p FrontPort) bool {
		key := cmp.Or(p.ID, p.Address())
		isRepeat := seen[key]
		seen[key] = true
		return isRepeat
	})
}

// timeAgo returns the time that a field in milliseconds stands for, or the zero time if it is empty.
func timeAgo(r Row, field string) time.Time {
	if r[field] == "" {
		return time.Time{}
	}
	return time.Now().Add(-time.Duration(r.Int(field)) * time.Millisecond)
}

// askForFrontPorts returns the replies to FRONT-PORTS by the name of the primary, from the listed sentinels that answer
// in time.
func (k *knowledge) askForFrontPorts(primaries []Row) map[string][]resp.Value {
	all := map[string][]resp.Value{}
	if len(k.members) == 0 {
		return all
	}
	others := make(chan []resp.Value, len(k.group.addrs))
	for i, t := range k.group.addrs {
		if &k.group.addrs[i] != k.asked {
			go func() { others <- frontPortsAt(&t, primaries) }() // The goroutine ends within askMax of its dial.
		}
	}
	add := func(replies []resp.Value) {
		for i, reply := range replies {
			all[primaries[i]["name"]] = append(all[primaries[i]["name"]], reply)
		}
	}
	add(frontPortsOn(k.conn, primaries))
	late := time.After(otherFrontPortsMax)
	for range len(k.group.addrs) - 1 {
		select {
		case replies := <-others:
			add(replies)
		case <-late:
			return all
		}
	}
	return all
}

func frontPortsAt(t *client.Target, primaries []Row) []resp.Value {
	conn, err := dial(t)
	if err != nil {
		return nil
	}
	defer conn.Close()
	return frontPortsOn(conn, primaries)
}

func frontPortsOn(conn *client.Conn, primaries []Row) (replies []resp.Value) {
	for _, p := range primaries {
		reply, err := conn.Do("SENTINEL", "FRONT-PORTS", p["name"])
		if err != nil {
			break
		}
		replies = append(replies, reply)
	}
	return replies
}

// listFrontPorts writes the lines of topology.
func listFrontPorts(w io.Writer, all []FrontPort) {
	for _, p := range all[:min(len(all), frontPortsShown)] {
		state, text := "up", p.Text
		if p.Warning != "" {
			state = "in trouble"
		}
		if p.ID != "" {
			text += fmt.Sprintf("; clients: %d", p.Clients)
		}
		if p.ServesCluster {
			text += ", with a port for each shard"
		}
		if p.IsFormer {
			text += ", from before a reload"
		}
		fmt.Fprintf(w, "  front port\t%s\t%s\t%s\n", p.Address(), state, text)
	}
	if more := len(all) - frontPortsShown; more > 0 {
		fmt.Fprintf(w, "  front port\tand %d more\t\tsee SENTINEL FRONT-PORTS\n", more)
	}
}
