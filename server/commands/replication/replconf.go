package replication

import (
	"bytes"
	"strings"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/internal/integer"
	"valkey/protocol/archival"
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/repl"
	"valkey/server/repl/link"
)

// ReplConf lets a replica describe itself before PSYNC, and acknowledge its offset afterwards.
var ReplConf = engine.Command{
	Spec: command.Spec{
		Name: "replconf", Group: command.GroupServer, Since: "3.0.0",
		Complexity: "O(1)",
		Summary:    "Tells a server about the replica at the other end, or asks a replica how far it is.",
		Arity:      -1,
		Flags: command.Admin | command.NoScript | command.Loading | command.Stale | command.AllowBusy |
			command.NoMandatoryReply,
		DocFlags: command.DocSyscmd,
	},
	Run: replconf,
}

// addressMax is the longest address that a replica may announce.
const addressMax = 255

// rewindRangeBytesMax is enough for any repl.RewindRange.
const rewindRangeBytesMax = 512

func replconf(c *engine.Call) error {
	if len(c.Argv)%2 == 0 {
		return engine.ErrSyntax
	}
	if len(c.Argv) == 5 && c.Is(1, "beats") && c.Is(3, "history") {
		return sendBeats(c, string(c.Argv[2]), string(c.Argv[4]))
	}
	r := c.Client.Replica
	if r == nil {
		r = &session.Replica{}
		c.Client.Replica = r
	}
	answer := "OK"
	for i := 1; i < len(c.Argv); i += 2 {
		value := c.Argv[i+1]
		var err error
		switch {
		case c.Is(i, "listening-port"):
			var port int64
			if port, err = c.Int(i + 1); err == nil && (port < 0 || port > portMax) {
				err = engine.ErrNotInteger
			}
			if err == nil {
				r.Port = int(port)
			}
		case c.Is(i, "ip-address"):
			if len(value) > addressMax {
				return errAddressLength(len(value))
			}
			// Validate the address, because INFO shows it to sentinels and other tools that act on it.
			if len(value) > 0 && !hosts.IsHost(string(value), true) {
				return errAddress
			}
			r.Address = string(value)
		case c.Is(i, "capa") && c.Is(i+1, "acl-users"):
			answer = offerUsers(c, r)
		case c.Is(i, "capa") && c.Is(i+1, outlook.Capability):
			answer, err = answerProbe(c)
		case c.Is(i, "capa") && bytes.HasPrefix(value, []byte(link.ShardCapability)):
			r.NodeID, r.Bus.IP, r.Bus.Port = link.ParseShardNode(string(value))
		case c.Is(i, "capa") && bytes.HasPrefix(value, []byte(repl.RewindCapability)) && len(value) <= rewindRangeBytesMax:
			r.RewindRange = string(value)
		case c.Is(i, "capa"):
			capability(c, r, value)
		case c.Is(i, "archiver"):
			answer, err = introduceArchiver(c, r, value)
		case c.Is(i, "archives") && c.Is(i+1, "forget"):
			return forgetArchives(c)
		case c.Is(i, "ack"):
			acknowledge(c, r, i)
			return nil
		case c.Is(i, "getack"):
			if c.Client.Replays { // Only the primary's GETACK is obeyed.
				c.Server.Topology.SendAck()
				expectSessions(c, value)
				noteStamp(c.Server.History, value)
			}
			return nil
		case c.Is(i, "rdb-only"):
			r.RDBOnly, err = flag(value)
		case c.Is(i, "rdb-channel"):
			r.RDBChannel, err = flag(value)
		case c.Is(i, "rdb-filter-only"):
			err = filter(r, value)
		case c.Is(i, "version"):
			var ok bool
			if r.Version, ok = parseVersion(value, r.Version); !ok {
				return errVersion(value)
			}
		case c.Is(i, "set-rdb-client-id"):
			err = rdbClient(c, r, i+1)
		case c.Is(i, "set-cluster-node-id"):
			err = nodeID(c, r, string(value))
		default:
			return errReplconfOption(c.Argv[i])
		}
		if err != nil {
			return err
		}
	}
	c.Reply.Simple(answer)
	return nil
}

// Beats is the part of strict mode that serves a replica's second connection, whose heartbeats renew the primary's
// lease.
type Beats interface {
	// SendBeats takes over cl's connection once its reply is sent, and sends heartbeats on it to renew the primary's lease
	// (its right to serve). run is the replica's run id. SendBeats returns false if cl has no connection.
	SendBeats(cl *session.Client, run string) bool
	// Lease returns the length of the lease that the first heartbeat will ask for.
	Lease() time.Duration
}

func sendBeats(c *engine.Call, run, history string) error {
	beats := engine.Feature[Beats](c.Server)
	valid := c.MayBlock() && !c.Client.IsReplica() && len(run) <= addressMax && history == c.Server.History.ID()
	if beats == nil || !valid || !beats.SendBeats(c.Client, run) {
		return errBeats
	}
	c.Reply.OK()
	return nil
}

// Users is the part of the replicate-acl feature that the handshake needs.
type Users interface {
	Offer() (key string, shares bool)
}

// offerUsers returns the reply to a replica that supports replicate-acl. The reply has the key used for acl_digest in
// INFO, followed by the word "users" if the ACL users will be sent at the start of the stream, and by the length
// of a short lease. Replicas ignore words that they do not know.
func offerUsers(c *engine.Call, r *session.Replica) string {
	source := engine.Feature[Users](c.Server)
	if source == nil {
		return "OK"
	}
	key, shares := source.Offer()
	r.TakesUsers, r.AwaitsUsers = true, shares
	reply := "OK " + key
	if shares {
		reply += " users"
	}
	if beats := engine.Feature[Beats](c.Server); beats != nil && beats.Lease() < syncset.Lease {
		reply += " " + link.LeasePrefix + syncset.FormatLease(beats.Lease())
	}
	return reply
}

// nodeID records the replica's cluster node id. It does so even if gossip has not introduced that node yet, because the
// replica sends its id only once.
func nodeID(c *engine.Call, r *session.Replica, id string) error {
	if !c.Server.Clustered() {
		return routing.ErrNoCluster
	}
	if len(id) == len(routing.View(c.Server).Myself.ID) {
		r.NodeID = id
	}
	if routing.View(c.Server).Node(id) == nil {
		return errUnknownNode(id)
	}
	return nil
}

// capability records a capability that the replica announces. Unknown capabilities are ignored.
func capability(c *engine.Call, r *session.Replica, word []byte) {
	switch strings.ToLower(string(word)) {
	case "eof":
		r.EOF = true
	case "psync2":
		r.PSync2 = true
	case "lz4":
		r.LZ4 = true
	case "zstd":
		r.Zstd = true
	case "stale-dump":
		r.TakesStale = true
	case "short-leases":
		r.ShortLeases = true
	case "slow-calls":
		r.TakesSlowCalls = true
	case "stream-watch":
		r.WatchesStream = true
	case "catch-up":
		r.CatchesUp = true
	case "receipts":
		r.TakesReceipts = true
	case "has-receipts":
		r.HasReceipts = true
	case "acl-roles":
		r.KnowsRoles = true
	case "skip-rdb-checksum":
		r.NoChecksum = true
	case "dual-channel":
		if !c.Config.DualChannelReplicationEnabled {
			return
		}
		if !c.Config.ReplDisklessSync {
			c.Front.Host.Log(session.LogNotice, "The replica offers a dual-channel sync, which needs repl-diskless-sync yes; "+
				"using one channel")
			return
		}
		r.DualChannel = true
	}
}

// acknowledge handles REPLCONF ACK, which reports a replica's offset. It never replies, not even to bad arguments.
func acknowledge(c *engine.Call, r *session.Replica, i int) {
	if !c.Client.IsReplica() {
		return
	}
	offset, ok := integer.Parse(c.Argv[i+1])
	if !ok {
		return
	}
	r.AckOffset = max(r.AckOffset, offset)
	if i+3 < len(c.Argv) && c.Is(i+2, "fack") {
		if offset, ok = integer.Parse(c.Argv[i+3]); !ok {
			return
		}
		r.AckFileOffset = max(r.AckFileOffset, offset)
	}
	if i+3 < len(c.Argv) && c.Is(i+2, "sync") && len(c.Argv[i+3]) <= addressMax {
		r.SyncOffset, r.SyncLease = offset, grantedLease(c, i+4)
		if r.Run != string(c.Argv[i+3]) {
			r.Run = string(c.Argv[i+3])
		}
	}
	if r.Archiver != nil && i+3 < len(c.Argv) && c.Is(i+2, "newest") {
		r.Archiver.Newest, _ = integer.Parse(c.Argv[i+3]) // An invalid time counts as none.
		if i+5 < len(c.Argv) && c.Is(i+4, "verdict") {
			r.Archiver.Verdict = archival.ParseVerdict(string(c.Argv[i+5]))
		}
	}
	r.AckMs = c.Now()
	c.Server.Replicas.Acknowledged(c.Client)
}

// grantedLease returns the lease that an acknowledgement grants the primary: the LEASE <ms> option at argument i, or
// the default without that option. An invalid value grants no lease.
func grantedLease(c *engine.Call, i int) time.Duration {
	if i+1 >= len(c.Argv) || !c.Is(i, "lease") {
		return syncset.Lease
	}
	ms, ok := integer.Parse(c.Argv[i+1])
	if !ok {
		return 0
	}
	length, _ := syncset.LeaseOf(ms)
	return length
}

func flag(value []byte) (bool, error) {
	n, ok := integer.Parse(value)
	if !ok {
		return false, engine.ErrNotInteger
	}
	if n < 0 || n > 1 {
		return false, errNoFlag
	}
	return n == 1, nil
}

// filter handles rdb-filter-only: the snapshot will contain only the parts that value names.
func filter(r *session.Replica, value []byte) error {
	r.NoData, r.NoFunctions = true, true
	for word := range bytes.FieldsSeq(value) {
		if !session.EqualFold(word, "functions") {
			return errFilter(word)
		}
		r.NoFunctions = false
	}
	return nil
}

// parseVersion packs major.minor.patch into one byte each. If text has another form, it returns old and false.
func parseVersion(text []byte, old int) (int, bool) {
	parts := bytes.Split(text, []byte("."))
	if len(parts) != 3 {
		return old, false
	}
	v := 0
	for _, p := range parts {
		n := 0
		for _, d := range p {
			if d < '0' || d > '9' || n > 255 {
				return old, false
			}
			n = n*10 + int(d-'0')
		}
		if n > 255 {
			return old, false
		}
		v = v<<8 | n
	}
	return v, true
}

// rdbClient links the main connection of a dual-channel replica to its snapshot connection, whose client id is argument
// i.
func rdbClient(c *engine.Call, r *session.Replica, i int) error {
	id, err := c.Int(i)
	if err != nil {
		return err
	}
	if !c.Server.Replicas.AwaitsStream(uint64(id)) {
		return errRDBClient(id)
	}
	r.RDBClient = uint64(id)
	return nil
}
