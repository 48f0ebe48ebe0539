package ha

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"valkey/testenv/shipped"
)

// Options says what a fleet is made of.
type Options struct {
	// Servers and Sentinels are the folders that hold valkey-server and valkey-sentinel.
	Servers, Sentinels string
	// DownAfter is the sentinels' down-after-milliseconds.
	DownAfter time.Duration
	// Port is the first server's port; the other servers get the following ports, and the sentinels ports 20000 higher.
	// Zero means any free ports.
	Port int
	// Size is the number of servers, and of sentinels. Zero means three. Any other size needs Port 0.
	Size int `json:",omitempty"`
	// User and Password are the only login that servers and sentinels accept. If User is empty, they need no login.
	User, Password string
	// Lines are extra lines for the servers' configurations.
	Lines string
	// SentinelLines are extra lines for the sentinels' configurations.
	SentinelLines string
	// Strict gives the servers min-sync-replicas 1.
	Strict bool
	// Pair leaves out the third server, and gives the others sync-serve-alone and an AOF. It needs Strict.
	Pair bool `json:",omitempty"`
	// HTTP gives every node an http-port, which only our programs support.
	HTTP bool
	// Sharded makes the servers nodes of a strict cluster, which have no slot map yet. It needs Strict.
	Sharded bool `json:",omitempty"`
	// Shipped adds the directives that our packages switch on, and a front port that keeps sessions. It cannot be combined
	// with User.
	Shipped bool
	// NoFront omits the front port that Shipped adds.
	NoFront bool `json:",omitempty"`
	// FrontShards gives the front port --cluster, and room for the ports of so many shards.
	FrontShards int `json:",omitempty"`
	// FrontArguments are extra command-line options for the front port.
	FrontArguments []string `json:",omitempty"`
	// CrashAfter is the sentinels' crash-after-milliseconds. Zero leaves that directive out.
	CrashAfter time.Duration `json:",omitempty"`
	// Place moves a new node to another network, by setting its Addr, Dialer and Enter. Nil leaves it on loopback.
	Place func(*Node) `json:"-"`

	// base has the files to which all other lines are added. It is empty outside tests, and for other programs than ours.
	base shipped.Files
}

// access returns the directives that make a node accept only o.User, and log in to other nodes as that user. The
// parameters user and password are the names of the directives for that login.
func (o Options) access(user, password string) string {
	if o.User == "" {
		return ""
	}
	return fmt.Sprintf("user default off\nuser %s on >%s ~* &* +@all\n%s %s\n%s %s\n", o.User, o.Password,
		user, o.User, password, o.Password)
}

func (o Options) size() int { return cmp.Or(o.Size, servers) }

func (o Options) serverCount() int {
	if o.Pair {
		return 2
	}
	return o.size()
}

// pairConfig holds the extra directives that let a strict server run alone.
const pairConfig = "appendonly yes\nsync-serve-alone yes\n"

// ServerConfig returns the directives that make a server part of a fleet, wherever that runs.
func (o Options) ServerConfig(server, primary *Node) string {
	text := o.base.Server
	if o.Strict {
		text += o.base.ExactlyOnce
	}
	text += "repl-diskless-sync-delay 0\n" + o.access("masteruser", "masterauth") // No fleet waits for more replicas.
	if o.Shipped {
		text += "shutdown-on-sigterm failover\n"
	}
	if o.Sharded {
		text += shardConfig
	}
	if o.Pair {
		text += pairConfig
	}
	text += o.Lines
	if o.Strict {
		text += "min-sync-replicas 1\n"
	}
	if server != primary {
		text += "replicaof " + primary.HostAndPort() + "\n"
	}
	return text
}

// SentinelConfig returns the directives that make a sentinel part of a fleet.
func (o Options) SentinelConfig(primary *Node) string {
	text := o.base.Sentinel + o.Watch(Name, primary) + o.access("sentinel sentinel-user", "sentinel sentinel-pass")
	if o.Shipped {
		text += "sentinel close-when-isolated yes\n"
	}
	return text + o.SentinelLines
}

// Watch returns all of a sentinel's directives that concern one primary.
func (o Options) Watch(name string, primary *Node) string {
	text := o.Monitor(name, primary) + "sentinel failover-timeout " + name + " 10000\n"
	if o.CrashAfter != 0 {
		text += fmt.Sprintf("sentinel crash-after-milliseconds %s %d\n", name, o.CrashAfter.Milliseconds())
	}
	if o.User != "" {
		text += fmt.Sprintf("sentinel auth-user %[1]s %[2]s\nsentinel auth-pass %[1]s %[3]s\n", name, o.User, o.Password)
	}
	return text
}

// watchShard is Watch for an additional shard. As with the task shard add, it gets the first shard's own settings too.
func (o Options) watchShard(name string, primary *Node) string {
	var text strings.Builder
	text.WriteString(o.Watch(name, primary))
	for line := range strings.Lines(o.SentinelLines) {
		if before, after, found := strings.Cut(line, " "+Name+" "); found {
			text.WriteString(before + " " + name + " " + after)
		}
	}
	return text.String()
}

// shardConfig holds the extra directives that make a strict server a node of a strict cluster.
const shardConfig = "cluster-enabled yes\nappendonly yes\n"

// NodeConfig holds the directives that make a server a node of an ordinary cluster.
const NodeConfig = "cluster-enabled yes\nrepl-diskless-sync-delay 0\n"

// Monitor returns the directives that make a sentinel watch a primary, with a majority of the sentinels as the quorum.
func (o Options) Monitor(name string, primary *Node) string {
	return fmt.Sprintf("sentinel monitor %[1]s %[2]s %[3]d\nsentinel down-after-milliseconds %[1]s %[4]d\n",
		name, primary.HostAndPort(), o.size()/2+1, o.DownAfter.Milliseconds())
}

// Port is the port of the node's address.
func (n *Node) Port() int { return int(netip.MustParseAddrPort(n.Addr).Port()) }

// HostAndPort is the node's address as directives and commands take it.
func (n *Node) HostAndPort() string { return strings.Replace(n.Addr, ":", " ", 1) }
