package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/outlook"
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
	w    *virtual.World
	n    *network
	of   string // the name that it was set up for
	at   string // host:port
	host string
	port int

	up        bool
	bornAt    time.Duration // its process began
	endedAt   time.Duration // its last process did
	changedAt time.Duration // it last started, lost its connections, or got another role or priority
	frozen    bool
	skew      time.Duration // of its wall clock
	runID     string

	data
	saving
	history  *repl.History
	reborn   bool      // it began without data, and has copied none
	unplaced int64     // when the file was saved that it began with, if that has no history and it has copied none
	sizes    [2]uint64 // of its data at the last two multiples of infoAge, the older first
	loaded   uint64    // what it began with

	primary   string // the address it follows, "" for a primary
	replica   *replica.Replica
	linkUp    bool
	linkSince time.Duration // it is down
	linked    bool          // to a primary, since it began
	linkedAt  time.Duration // it last came up
	retryAt   time.Duration
	cut       int // bytes that an ended primary had sent, and that a promotion has thrown away
	priority  int

	follower *primary.Follower // what it is to its primary, of this connection
	from     *repl.History     // of the process at the other end; nil without a connection
	reader   *repl.Reader      // the stream, from the moment of the copy on
	copy     snapshot
	copied   bool // all of that has come

	feeds    primary.Primary
	replicas []*server // that are connected
	failover primary.Failover

	refusal     string // what it answers to sentinels until refusedTill: to one command, or to all for ""
	refusedWord string
	refusedTill time.Duration

	lent      bool   // its address was given to the neighbour
	reused    bool   // or has been
	logs      bool   // it has an append-only file
	aware     bool   // it refuses orders of an older epoch, as our servers do
	roleEpoch uint64 // the highest that it obeyed

	pausedUntil time.Duration

	minSync int            // min-sync-replicas
	strict  *strictProcess // nil if that has always been 0
	disk    disk
	folder  *folder // for withFolder
	logEnd  []byte  // how a power cut has left the append-only file; nil if it is whole

	slowDiskTill time.Duration // Until then each of its acknowledgements waits for a slow fsync.
	straysTill   time.Duration // Until then it writes as a primary without a set.

	slowTill time.Duration // its link to a primary has little bandwidth until then
	large    bool          // a full copy takes as long as over such a link
	arrives  time.Duration // when the copy or the next command has come over that

	conns []*conn
	check *checker
}

func (s *server) addr() string  { return s.at }
func (s *server) running() bool { return s.up }
func (s *server) stopped() bool { return s.frozen }

// hex makes an id of 40 characters.
func hex(w *virtual.World) string {
	return fmt.Sprintf("%016x%016x%08x", w.Rand.Uint64(), w.Rand.Uint64(), w.Rand.Uint32())
}

// restart is what a process finds when it begins.
type restart uint8

const (
	withAll    restart = iota // what it had when it ended
	withNone                  // nothing
	withOld                   // the file that it saved last
	withoutID                 // what it had, without its place in a history: stock's append-only file
	withFolder                // a copy of its own or another server's files
	withDamage                // a file that fails its checksums
)

func (r restart) String() string {
	return [...]string{
		"with its data", "empty", "with an older file", "without its place in the history", "with a copied folder",
		"with a damaged file",
	}[r]
}

// start begins the process. A primary begins a new history, which goes on from the old one where that is known.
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

// kill ends the process; whoever is connected and in reach learns of it. What it had acknowledged was sent to its
// replicas before, and their machines have it.
func (s *server) kill() {
	for _, r := range slices.Clone(s.replicas) {
		if r.frozen { // as it wakes up, it executes what has come before it obeys: server/handover_test.go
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

// accept keeps a sentinel's connection.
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

// publish gives a hello to the sentinels that listen.
func (s *server) publish(hello string) {
	for _, o := range s.conns {
		if o.kind == monitor.PubSub && o.open && !o.ended {
			o.deliver(func() { o.from.heard(o, hello) })
		}
	}
	s.n.hear(s, hello)
}

// beginFailover is FAILOVER TO.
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

// offset is how far a replica says that it is.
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
			line("slave%d:ip=%s,port=%d,state=%s,offset=%d,lag=0", i, r.host, r.port, r.follower.State, r.offset())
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
	if s.strict != nil && s.strict.restored == s.history.ID() {
		line("%s:%s", outlook.Field, outlook.Outlook{Restored: true})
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
