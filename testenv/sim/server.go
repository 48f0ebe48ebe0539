package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	persist "valkey/server/persist/core"
	primary "valkey/server/primary/core"
	"valkey/server/repl"
	replica "valkey/server/replica/core"
	"valkey/testenv/virtual"
)

// server is a fake data server: a role, a history with an offset, and the commands that sentinels send.
type server struct {
	w *virtual.World
	n *network
	// of is the primary name that the server was set up for.
	of string
	// at is the address, as host:port.
	at   string
	host string
	port int

	up bool
	// bornAt is when the current process started.
	bornAt time.Duration
	// endedAt is when a process of this server last ended.
	endedAt time.Duration
	// changedAt is when the server last started, lost its connections, or got another role or priority.
	changedAt  time.Duration
	frozen     bool
	occupation occupation
	illness    illness
	flow       flow
	// skew is the error of the wall clock.
	skew  time.Duration
	runID string

	data
	saving
	history *repl.History
	// reborn is set if the process started without data, and has had no full sync since.
	reborn bool
	// unplaced is the Unix time at which the file loaded at startup was saved, if that file had no replication id and
	// there has been no full sync since. Otherwise it is 0.
	unplaced int64
	// sizes holds the data size as sampled once per infoAge: the last two samples, the older first.
	sizes [2]uint64
	// loaded is the data size at startup.
	loaded uint64

	// primary is the address that the server replicates from, or "" if it is a primary.
	primary string
	replica *replica.Replica
	linkUp  bool
	// linkSince is when the link to the primary went down.
	linkSince time.Duration
	// linked is set once the process has had a link to any primary.
	linked bool
	// linkedAt is when the link last came up.
	linkedAt time.Duration
	retryAt  time.Duration
	// cut counts the bytes from a dead primary that were still unread when a promotion discarded them.
	cut      int
	priority int

	// follower is the primary's record of this replica, for the current connection.
	follower *primary.Follower
	// from is the replication history of the primary process that this replica is connected to, or nil without a
	// connection.
	from *repl.History
	// reader reads the primary's stream, from the offset of the full sync or partial resync.
	reader *repl.Reader
	copy   snapshot
	// copied is set once all of the full sync in copy has arrived.
	copied bool

	feeds primary.Primary
	// replicas lists the connected replicas.
	replicas []*server
	failover primary.Failover

	// refusal is the error that sentinels get until refusedTill, for the command refusedWord, or for every command if that
	// is "".
	refusal     string
	refusedWord string
	refusedTill time.Duration

	// lent is set while a replica of the neighbour fleet has this address.
	lent bool
	// reused is set if a replica of the neighbour fleet has ever had this address.
	reused bool
	// logs means that the server has an append-only file.
	logs bool
	// syncsLate means that a strict server's append-only file has appendfsync everysec instead of always.
	syncsLate bool
	// unused means that no client reaches the server while it is a strict primary.
	unused bool
	// aware means that the server acts like ours rather than a stock one; in particular, it refuses a sentinel's role
	// change that carries an older epoch.
	aware bool
	// roleEpoch is the highest epoch of any order that the server has obeyed.
	roleEpoch uint64

	pausedUntil time.Duration

	// minSync is min-sync-replicas.
	minSync int
	// strict is the process's strict mode state, or nil if minSync has always been 0.
	strict *strictProcess
	disk   disk
	// forgotAt is when the server last restarted without all its files and its data id, or lost its data.
	forgotAt time.Duration
	// folder is what a restart withFolder loads.
	folder *folder
	// logEnd is the end of the append-only file as a power cut has torn it, or nil if the file is intact.
	logEnd []byte

	// slowDiskTill is the time until which each acknowledgement, or a primary's reply, waits for a slow fsync.
	slowDiskTill time.Duration
	// straysTill is the time until which the server, as a primary, writes without an in-sync set.
	straysTill time.Duration

	// slowTill is the time until which the link to a primary has little bandwidth.
	slowTill time.Duration
	// large makes every full sync take as long as over a slow link.
	large bool
	// arrives is when the full sync, or the next command, will have crossed a slow link.
	arrives time.Duration

	conns []*conn
	check *checker
}

func (s *server) addr() string  { return s.at }
func (s *server) running() bool { return s.up }
func (s *server) stopped() bool { return s.frozen }

// hex returns a random id of 40 hex digits.
func hex(w *virtual.World) string {
	return fmt.Sprintf("%016x%016x%08x", w.Rand.Uint64(), w.Rand.Uint64(), w.Rand.Uint32())
}

// restart says what data a server process finds when it starts.
type restart uint8

const (
	withAll    restart = iota // All the data that it had when it ended.
	withNone                  // No data.
	withOld                   // The RDB file that it saved last.
	withoutID                 // All its data, but no replication id or offset, as from a stock append-only file.
	withFolder                // A copy of its own or another server's files.
	withDamage                // A file that fails its checksums.
)

func (r restart) String() string {
	return [...]string{
		"with its data", "empty", "with an older file", "without its place in the history", "with a copied folder",
		"with a damaged file",
	}[r]
}

// start starts the process with the data that how selects. A primary gets a new replication id, which continues the old
// history if the file names one.
func (s *server) start(how restart) {
	if how == withAll || s.disk.finds == withNone {
		how = s.disk.finds
	}
	s.disk.finds, s.minSync = withAll, s.disk.minSync
	if how == withAll && s.logEnd != nil && !s.loadsLog() {
		return
	}
	s.logEnd = nil
	found := snapshot{data: data{origin: hex(s.w)}}
	switch how {
	case withNone:
	case withDamage:
		found.data = s.strict.file.withoutPosition()
		found.sum = ^found.sum
	case withAll:
		found = s.snapshot()
		if s.strict != nil && s.logs {
			found = s.strict.file
		}
	case withOld:
		found = s.saved
	case withFolder:
		found = s.folder.file
	case withoutID:
		found.data = s.data
	}
	if found.at.ID == "" {
		found.data = found.withoutPosition()
	}
	s.up = true
	s.frozen = false
	s.runID = hex(s.w)
	s.roleEpoch = 0
	s.bornAt = s.w.Now
	s.pausedUntil = 0
	s.failover = primary.Failover{}
	s.linked = false
	s.linkSince = s.w.Now
	s.cut = 0
	s.feeds = primary.Primary{}
	s.replicas = nil
	s.retryAt = 0
	s.changedAt = s.w.Now
	s.saving = saving{schedule: persist.New(s.clocks()), saved: found}
	s.sizes = [2]uint64{}
	s.data = found.data
	s.loaded = found.size
	s.reborn = found.size == 0
	s.history = repl.New(repl.NewID(), backlogBytes)
	s.unplaced = 0
	if found.at.ID == "" && !s.logs {
		s.unplaced = found.made
	}
	if found.at.ID != "" {
		s.history.Restore(found.at.ID, found.at.Offset, repl.AnyDB, s.primary != "")
	}
	if s.primary != "" {
		s.replica = replica.New(s.primary, s.history.Active())
		s.history.SetSource(found.source)
		if found.source.Primary == repl.Fingerprint(s.primary) {
			s.replica = replica.Restarted(s.primary)
		}
	}
	if s.minSync > 0 || s.strict != nil {
		s.startStrict(how)
	}
}

// kill ends the process. Connected peers that are reachable notice. All that it had acknowledged was already sent to
// its replicas, and their machines have it.
func (s *server) kill() {
	for _, r := range slices.Clone(s.replicas) {
		if r.frozen { // A real replica executes buffered commands on waking, before any order: server/handover_test.go.
			r.hangUp()
		}
	}
	if s.primary != "" {
		s.hangUp()
	}
	s.up = false
	s.frozen = false
	s.endedAt = s.w.Now
	s.breakConns()
}

func (s *server) breakConns() {
	conns := s.conns
	s.conns, s.changedAt = nil, s.w.Now
	for _, c := range conns {
		if s.n.both(c.from.addr(), s.addr()) {
			s.w.After(s.n.latency(), func() { c.end("reset") })
		} else {
			c.stale = true
		}
	}
}

// accept registers a sentinel's connection.
func (s *server) accept(c *conn) { s.conns = append(s.conns, c) }

// serve executes the commands of a sentinel.
func (s *server) serve(by endpoint, commands [][]string) (r reply) {
	if slices.ContainsFunc(commands, func(c []string) bool { return s.refused(c[0]) }) {
		s.check.refuses(s, by)
		if len(commands) > 1 {
			return reply{text: "-EXECABORT", items: []string{s.refusal}}
		}
		return reply{text: s.refusal}
	}
	for _, cmd := range commands {
		text := s.execute(by, cmd)
		switch {
		case cmd[0] == "MULTI" || cmd[0] == "EXEC":
		case len(commands) == 1:
			r.text = text
		default:
			r.items = append(r.items, text)
		}
	}
	return r
}

// refused tells whether a sentinel's command is refused now.
func (s *server) refused(command string) bool {
	return s.w.Now < s.refusedTill && (s.refusedWord == "" || s.refusedWord == command)
}

func (s *server) execute(by endpoint, cmd []string) string {
	if slices.Equal(cmd, outlook.LivenessCommand()) {
		if !s.showsLife() {
			return "-ERR no such order"
		}
		return s.alive()
	}
	if cmd[0] == "SLAVEOF" && cmd[1] == "SYNC" {
		return s.obey(cmd[2])
	}
	e := uint64(0)
	if cmd[0] == "SLAVEOF" {
		word, epoch, _ := strings.Cut(cmd[2], "/")
		e, _ = strconv.ParseUint(epoch, 10, 64)
		if s.aware && epoch != "" && e < s.roleEpoch {
			s.w.Logf("%s refuses %v after epoch %d", s.addr(), cmd, s.roleEpoch)
			return "-STALEEPOCH"
		}
		s.roleEpoch = max(s.roleEpoch, e)
		cmd = []string{cmd[0], cmd[1], word}
	}
	switch strings.Join(cmd[:min(2, len(cmd))], " ") {
	case "PING":
		return "PONG"
	case "INFO":
		return s.info()
	case "PUBLISH __sentinel__:hello":
		s.publish(cmd[2])
		return "1"
	case "SLAVEOF NO":
		s.promote()
		s.check.promoted(s, by, ledger.Epoch(e))
	case "CONFIG REWRITE":
		s.disk.minSync = s.minSync
	case "CLIENT PAUSE":
		ms, _ := strconv.Atoi(cmd[2])
		s.pausedUntil = s.w.Now + time.Duration(ms)*time.Millisecond
	case "CLIENT UNPAUSE":
		s.pausedUntil = 0
	case "FAILOVER TO":
		return s.beginFailover(cmd)
	case "FAILOVER ABORT":
		s.failover = primary.Failover{}
	default:
		if cmd[0] == "SLAVEOF" {
			s.follow(cmd[1] + ":" + cmd[2])
		}
	}
	return "OK"
}

// publish delivers a hello to the subscribed sentinels.
func (s *server) publish(hello string) {
	for _, o := range s.conns {
		if o.kind == monitor.PubSub && o.open && !o.ended {
			o.deliver(func() { o.from.heard(o, hello) })
		}
	}
	s.n.hear(s, hello)
}

// beginFailover handles FAILOVER TO, and returns the reply.
func (s *server) beginFailover(cmd []string) string {
	to := cmd[2] + ":" + cmd[3]
	switch {
	case s.primary != "":
		return "-ERR FAILOVER is not valid when server is a replica."
	case !slices.ContainsFunc(s.replicas, func(r *server) bool { return r.addr() == to }):
		return "-ERR FAILOVER target HOST and PORT is not a replica."
	}
	s.failover = primary.Failover{
		Host: cmd[2], Port: atoi(cmd[3]), EndMs: s.clocks().Instant().AddMs(int64(atoi(cmd[5]))),
	}
	s.failover.Begin()
	return "OK"
}

// offset returns the replication offset that the server reports in INFO. It is 1 for a disconnected replica that cannot
// resume.
func (s *server) offset() int64 {
	if s.primary == "" || s.linkUp || s.replica.Resumes() {
		return s.history.Offset()
	}
	return 1
}

func (s *server) info() string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\r\n", args...) }
	line("run_id:%s", s.runID)
	line("loading:0")
	line("aof_enabled:%d", map[bool]int{true: 1}[s.logs])
	line("rdb_saves:1")
	line("rdb_last_load_keys_loaded:%d", s.loaded)
	if s.primary == "" {
		line("role:master")
		for i, r := range s.replicas {
			lag := s.clocks().Instant().SecondsSince(r.follower.AckMs)
			line("slave%d:ip=%s,port=%d,state=%s,offset=%d,lag=%d", i, r.host, r.port, r.follower.State, r.offset(), lag)
		}
		line("connected_slaves:%d", len(s.replicas))
	} else {
		host, port, _ := strings.Cut(s.primary, ":")
		line("role:slave")
		line("master_host:%s", host)
		line("master_port:%s", port)
		line("master_link_status:%s", map[bool]string{true: "up", false: "down"}[s.linkUp])
		line("slave_repl_offset:%d", s.offset())
		switch {
		case !s.linked:
			line("master_link_down_since_seconds:-1")
		case !s.linkUp:
			line("master_link_down_since_seconds:%d", int((s.w.Now - s.linkSince).Seconds()))
		}
		if s.replica.Refuses() {
			line("replica_keeps_data_seconds:%d", int(s.replica.KeepsFor(s.own(), s.w.Now).Seconds()))
		}
		line("slave_priority:%d", s.priority)
		line("replica_announced:1")
	}
	line("master_failover_state:%s", s.failover.State())
	if s.aware {
		line("role_epoch:%d", s.roleEpoch)
	}
	if s.minSync > 0 {
		line("min_sync_replicas:%d", s.minSync)
	}
	if restored := s.strict != nil && s.strict.restored == s.history.ID(); restored || s.showsLife() {
		line("%s:%s", outlook.Field, outlook.Outlook{Restored: restored, ShowsLife: s.showsLife()})
	}
	second, upTo := s.history.Second()
	line("master_replid:%s", s.history.ID())
	line("master_replid2:%s", second)
	line("master_repl_offset:%d", s.history.Offset())
	line("second_repl_offset:%d", upTo)
	if s.size > 0 {
		line("db0:keys=%d,expires=0,avg_ttl=0", s.size)
	}
	return b.String()
}
