package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"valkey/protocol/outlook"
	"valkey/protocol/shardlist"
	"valkey/sentinel/ledger"
)

// TestScripts runs testdata. One sentinel, S1, is driven by hand: `advance 5s` lets time pass with a Tick at each
// deadline, the instances answer only what a script has them answer, and every line of output is an action, in order.
//
//	new [key=value ...]         a monitor without primaries
//	watch m 10.0.0.1:6379       an operator's MONITOR, with quorum=2
//	live 10.0.0.1:6379 ...      connections to these come up at once, and PING is answered with PONG until `dead`
//	info 10.0.0.1:6379          the next INFO is answered with the lines of the input; `always` for every one after it
//	join leader=S1 S1 S2 S3     the group is formed, and proposals are applied; without a leader nothing is
//	by S2: report m             an entry of another sentinel, in the ledger's script language of a few verbs
//	restore 2                   the ledger is replaced by one that has the first two entries alone
//	hello, vote, ask, record... see the switch
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		e := &stage{t: t}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			e.t, e.out = t, nil
			e.command(d)
			if len(e.out) == 0 {
				return ""
			}
			return strings.Join(e.out, "\n") + "\n"
		})
	})
}

// stage is a monitor, a ledger, and instances that answer as they are told.
type stage struct {
	t    *testing.T
	now  time.Duration
	mon  *Monitor
	book *ledger.Ledger
	out  []string
	// quiet has the prefixes of the output lines to suppress.
	quiet []string

	// live has each running instance's reply to PING, by address.
	live map[string]string
	// infos has each server's reply to INFO, by address, and other scripted replies under keys such as "dial <address>".
	infos map[string]string
	// at has the address of each link.
	at map[LinkID]string
	// queue has the events that the monitor gets next.
	queue  []Event
	leader string
	log    []entry
	// hold delays the answers to the monitor's Confirm actions: they are stored in the held field instead of being
	// delivered.
	hold bool
	// held are the events that are withheld from the monitor.
	held []Event
	req  uint64

	// handingOver is the address of a server whose INFO shows a FAILOVER in progress, until its next order.
	handingOver string
	// visits has every Rehearse action so far.
	visits []Rehearse

	// lateOutcome delays the outcome of the next proposal: it is stored in the held field instead of being delivered.
	lateOutcome bool
}

// entry is a log entry that the group has agreed on, with its proposer.
type entry struct {
	by   string
	data []byte
}

func (e *stage) print(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if !slices.ContainsFunc(e.quiet, func(q string) bool { return strings.HasPrefix(line, q) }) {
		e.out = append(e.out, line)
	}
}

func (e *stage) step(ev Event) {
	e.queue = append(e.queue, ev)
	for len(e.queue) > 0 {
		next := e.queue[0]
		e.queue = e.queue[1:]
		for _, a := range e.mon.Step(next, e.now) {
			e.act(a)
		}
	}
}

func (e *stage) advance(d time.Duration) {
	for end := e.now + d; e.now < end; {
		next := end
		if at := e.mon.Deadline(); at != 0 {
			next = min(end, max(at, e.now))
		}
		e.now = next
		e.step(Tick{})
	}
}

func (e *stage) act(a Action) {
	switch a := a.(type) {
	case Connect:
		e.at[a.Link] = a.Addr.String()
		e.print("connect %s %s %v", a.Addr, connNames[a.Conn], a.Setup)
		if _, ok := e.live[a.Addr.String()]; ok {
			e.queue = append(e.queue, LinkUp{Link: a.Link, Conn: a.Conn, LocalIP: "10.0.9.1"})
		} else if why := cmp.Or(e.infos["dial "+a.Addr.String()], "refused"); why != "hang" {
			e.queue = append(e.queue, LinkDown{Link: a.Link, Conn: a.Conn, Reason: why})
		}
	case Disconnect:
		e.print("disconnect %s %s", e.at[a.Link], connNames[a.Conn])
	case Send:
		e.sent(a)
	case Rehearse:
		e.rehearsed(a)
	case Propose:
		e.proposed(a)
	case ProbeDisk: // `info disk` sets the error, or hang.
		if why := e.infos["disk"]; why == "" {
			e.queue = append(e.queue, Outcome{ID: a.ID})
		} else if why != "hang" {
			e.queue = append(e.queue, Outcome{ID: a.ID, Err: errors.New(why)})
		}
	case Confirm:
		e.print("confirm")
		if e.hold {
			e.held = append(e.held, Confirmed{ID: a.ID})
		} else {
			e.queue = append(e.queue, Confirmed{ID: a.ID})
		}
	case Emit:
		e.print("%s %s", a.Name, a.Payload)
	case Note:
		e.print("note: %s", a.Text)
	case Script:
		e.print("script %s %q", a.Path, a.Args)
	case Save:
		e.print("save")
	case Resolve:
		e.print("resolve %s", a.Host)
	case Answer:
		e.print("answer: %v %+v", a.Err, a.Vote)
	case Crash:
		e.print("crash")
	}
}

var connNames = [...]string{"commands", "pubsub"}

func (e *stage) sent(a Send) {
	addr := e.at[a.Link]
	if command := a.Commands[0]; outlook.IsOrder(command[len(command)-1]) {
		e.probed(a, addr)
		return
	}
	if words := a.Commands[0]; shardlist.IsOrder(words[len(words)-1]) { // `info unreached` sets the reply.
		e.infos["members "+addr] = words[len(words)-1]
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: e.infos["unreached "+addr]})
		return
	}
	e.print("send %s %v", addr, a.Commands)
	switch strings.ToUpper(a.Commands[0][0]) {
	case "PING":
		if text := e.live[addr]; text != "" {
			e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: text})
		}
	case "INFO":
		ping, live := e.live[addr]
		// A server that hangs is in live with an empty reply, and does not answer INFO either.
		if text, ok := e.infos[addr]; ok && (ping != "" || !live) {
			if addr == e.handingOver {
				text = strings.Replace(text, "no-failover", "waiting-for-sync", 1)
			}
			e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: text})
		}
	case "SENTINEL":
		if r := e.sentinel(a, addr); r.Seq != 0 {
			e.queue = append(e.queue, r)
		}
	case "MULTI":
		var items []string
		if text, ok := e.infos["exec "+addr]; ok {
			items = strings.Split(text, ",")
		}
		e.handingOver = ""
		if len(a.Commands) > 2 && a.Commands[2][0] == "FAILOVER" && e.infos["gives-up "+addr] == "" {
			e.handingOver = addr
		}
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Items: items})
	case "FAILOVER":
		e.handingOver = ""
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: "OK"})
	case "SLAVEOF": // `info report` sets the answer to strict mode's orders.
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: cmp.Or(e.infos["report "+addr], "OK")})
	case "PUBLISH":
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: cmp.Or(e.infos["publish "+addr], "OK")})
	case "SCRIPT":
		// `info script` sets the reply. Once the script is killed, the server answers PING again.
		text := cmp.Or(e.infos["script "+addr], "OK")
		if text == "OK" {
			e.live[addr] = "PONG"
		}
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: text})
	default:
		e.queue = append(e.queue, Reply{Link: a.Link, Seq: a.Seq, Text: "OK"})
	}
}

// probed answers the sentinel's order that a server test its connections to other servers, and prints nothing. The
// results come only when the order is repeated. `info link <from> <to>` sets what one server reports about its
// connection to another.
func (e *stage) probed(a Send, addr string) {
	word, r := a.Commands[0][2], Reply{Link: a.Link, Seq: a.Seq}
	targets, _ := outlook.ParseOrder(word)
	r.Items = make([]string, len(targets))
	for i, to := range targets {
		if e.infos["order "+addr] == word {
			r.Items[i] = cmp.Or(e.infos["link "+addr+" "+to], e.mon.world.Links[e.link(to)].Server().RunID)
		}
	}
	e.infos["order "+addr] = word
	e.queue = append(e.queue, r)
}

// rehearsed answers a Rehearse action, and prints nothing. `info visit <address>` sets the connection's error, or hang;
// `info refuse <address> <command>` sets that command's reply.
func (e *stage) rehearsed(a Rehearse) {
	addr := a.Addr.String()
	e.visits = append(e.visits, a)
	outcome := Rehearsed{ID: a.ID, Failure: e.infos["visit "+addr]}
	if len(a.Opening) == 0 {
		outcome.Failure = e.infos["lookup "+addr]
	}
	for _, command := range slices.Concat(a.Opening, a.Queued) {
		if outcome.Failure != "" {
			break
		}
		reply := RehearsalReply{Text: cmp.Or(e.infos["refuse "+addr+" "+command[0]], "OK")}
		outcome.Replies = append(outcome.Replies, reply)
	}
	if outcome.Failure != "hang" {
		e.queue = append(e.queue, outcome)
	}
}

// sentinel answers a as the sentinel at addr would. By default that is a non-stock sentinel of group 1. `info probe`
// makes it a stock one, and `info group` puts it in another group. `info view` sets its reply to `SENTINEL MASTER`, and
// `info myid` its id, if that differs from the announced one.
func (e *stage) sentinel(a Send, addr string) Reply {
	r := Reply{Link: a.Link, Seq: a.Seq}
	items := func(text string) (out []string) {
		for line := range strings.SplitSeq(text, "\r\n") {
			name, value, _ := strings.Cut(line, ":")
			out = append(out, name, value)
		}
		return out
	}
	switch word := a.Commands[0][1]; word {
	case "QUORUM":
		group := e.infos["group "+addr]
		if r.Text = e.infos["probe "+addr]; r.Text == "" {
			r.Items = []string{"group-id", cmp.Or(group, "1"), "in-contact", cmp.Or(e.infos["contact "+addr], "yes")}
			r.Items = append(r.Items, strings.Fields(e.infos["status "+addr])...)
			if told := e.infos["readiness "+addr]; told != "" {
				r.Items = append(r.Items, "outlook", outlook.Outlook{}.String(), "readiness", told)
			}
		}
	case "MYID":
		r.Text = cmp.Or(e.infos["myid "+addr], e.announced(addr))
	case "MASTER":
		view := e.infos["view "+addr]
		if view == "hang" {
			return Reply{}
		}
		if strings.HasPrefix(view, "-") || view == "" {
			r.Text = cmp.Or(view, "-ERR No such master with that name")
		} else {
			r.Items = items(view)
		}
	}
	return r
}

// announced is the id of the sentinel that the monitor expects at an address.
func (e *stage) announced(addr string) string {
	for _, w := range e.mon.watches {
		for _, p := range w.fleet.Peers {
			if p.Addr.String() == addr {
				return p.ID
			}
		}
	}
	return "gone"
}

func (e *stage) proposed(a Propose) {
	records, err := ledger.Decode(a.Data)
	if err != nil {
		e.t.Fatal(err)
	}
	for _, r := range records {
		e.print("propose %s", recordText(r))
	}
	if e.leader == "" {
		e.queue = append(e.queue, Outcome{ID: a.ID, Err: errors.New("no quorum")})
		return
	}
	e.enter("S1", records...)
	if e.lateOutcome {
		e.lateOutcome = false
		e.held = append(e.held, Outcome{ID: a.ID})
		return
	}
	e.queue = append(e.queue, Outcome{ID: a.ID})
}

// enter applies records to the ledger as one agreed entry from the sentinel by.
func (e *stage) enter(by string, records ...ledger.Record) {
	e.log = append(e.log, entry{by, ledger.Encode(records...)})
	r := e.book.Apply(e.book.Index()+1, time.Unix(0, 0), by, e.log[len(e.log)-1].data)
	if r.Err != nil {
		e.print("refused: %v", r.Err)
	}
	e.queue = append(e.queue, Applied{Epoch: e.book.Epoch(), Level: e.book.Level(), Changes: r.Changes})
}

func recordText(r ledger.Record) string {
	fields := strings.Replace(fmt.Sprintf("%+v", r), " Target::0", "", 1)
	return strings.TrimPrefix(fmt.Sprintf("%T", r), "*ledger.") + strings.TrimPrefix(fields, "&")
}

func address(s string) ledger.Addr {
	host, port, _ := strings.Cut(s, ":")
	n, _ := strconv.Atoi(port)
	return ledger.Addr{Host: host, Port: n}
}

// link finds the link to an address.
func (e *stage) link(addr string) LinkID {
	for id, a := range e.at {
		if a == addr && e.mon.world.Links[id] != nil {
			return id
		}
	}
	e.t.Fatalf("no link to %s", addr)
	return 0
}

func (e *stage) command(d *datadriven.TestData) {
	var words []string
	opts := map[string]string{}
	for _, a := range d.CmdArgs {
		if len(a.Vals) == 1 {
			opts[a.Key] = a.Vals[0]
		} else {
			words = append(words, a.Key)
		}
	}
	switch d.Cmd {
	case "new":
		e.now, e.book = time.Second, ledger.New()
		e.live = map[string]string{}
		e.infos = map[string]string{}
		e.at = map[LinkID]string{}
		e.quiet = []string{"send 10.0.0.1:6379 [[PING", "save", "confirm", "connect", "-cmd-link", "-pubsub-link"}
		e.leader, e.log = "", nil
		e.mon = New(newConfig(opts), e.now)
	case "show":
		e.quiet = slices.DeleteFunc(e.quiet, func(q string) bool { return slices.Contains(words, q) })
	case "hide":
		for line := range strings.SplitSeq(d.Input, "\n") {
			e.quiet = append(e.quiet, line)
		}
	case "watch":
		e.ask(WatchPrimary{Req: e.next(), Name: words[0], Addr: address(words[1]), Quorum: number(opts["quorum"], 2)})
	case "advance":
		span, err := time.ParseDuration(words[0])
		if err != nil {
			e.t.Fatal(err)
		}
		e.advance(span)
	case "stall":
		span, _ := time.ParseDuration(words[0])
		e.stall(span)
	case "live":
		for _, a := range words {
			e.live[a] = "PONG"
			if opts["ping"] != "" {
				e.live[a] = strings.ReplaceAll(opts["ping"], "_", " ")
			}
		}
	case "resubscribed":
		e.step(LinkUp{Link: e.link(words[0]), Conn: PubSub})
	case "dead":
		for _, a := range words {
			delete(e.live, a)
			if opts["hang"] == "" {
				id := e.link(a)
				e.step(LinkDown{Link: id, Conn: Commands, Reason: "reset"})
				e.step(LinkDown{Link: id, Conn: PubSub, Reason: "reset"})
			} else {
				e.live[a] = ""
			}
		}
	case "broken": // Break both connections, Pub/Sub first, as CLIENT KILL would.
		id := e.link(words[0])
		e.step(LinkDown{Link: id, Conn: PubSub, Reason: "reset"})
		e.step(LinkDown{Link: id, Conn: Commands, Reason: "reset"})
	case "info":
		e.infos[strings.Join(words, " ")] = strings.ReplaceAll(d.Input, "\n", "\r\n")
	default:
		e.agree(d, words, opts)
	}
}

// agree runs the test-script commands that simulate the sentinels' Raft group.
func (e *stage) agree(d *datadriven.TestData, words []string, opts map[string]string) {
	switch d.Cmd {
	case "join":
		e.leader = opts["leader"]
		s := Standing{
			Formed: true, Leader: e.leader, InContact: e.leader != "", Members: words, Group: "1", Needed: opts["needed"] != "",
			Successor: opts["successor"] != "",
		}
		if opts["removed"] != "" {
			s = Standing{Removed: true}
		}
		e.step(s)
	case "alone": // The group has not formed.
		e.step(Standing{Pledged: opts["pledged"] != "", Group: "1"})
	case "by":
		e.other(words)
	case "remarks":
		e.remarks(words[0])
	case "restore": // Rebuild the ledger from only its first n entries.
		e.log, e.book = e.log[:number(words[0], 0)], ledger.New()
		for i, x := range e.log {
			e.book.Apply(uint64(i+1), time.Unix(0, 0), x.by, x.data)
		}
		e.step(Restored{Epoch: e.book.Epoch(), Level: e.book.Level(), Primaries: e.book.Primaries()})
	case "hold":
		if e.hold = words[0] == "on"; !e.hold {
			e.queue, e.held = append(e.queue, e.held...), nil
			e.step(Tick{})
		}
	default:
		e.ask2(d, words, opts)
	}
}

// newConfig returns the configuration of a script's sentinel, from the options of `new`.
func newConfig(opts map[string]string) Config {
	c := Config{ID: "S1", Level: number(opts["level"], 1), Global: Global{
		Port: 26379, DenyScriptsReconfig: opts["deny"] != "", ResolveHostnames: opts["resolve"] != "",
		AnnounceHostnames: opts["announce"] != "",
	}}
	if bound, err := strconv.ParseUint(opts["max-lag"], 10, 64); err == nil { // The configuration has two primaries.
		c.Primaries = []Settings{{Name: "m", Addr: address("10.0.0.1:6379"), Quorum: 2, MaxLagBytes: bound},
			{Name: "n", Addr: address("10.0.0.9:6379"), Quorum: 2, MaxLagBytes: 1}}
	}
	if opts["replicas"] != "" { // The configuration already lists the replicas.
		s := Settings{Name: "m", Addr: address("10.0.0.1:6379"), Quorum: 1, DownAfter: time.Second}
		for a := range strings.SplitSeq(opts["replicas"], "/") {
			s.Replicas = append(s.Replicas, address(a))
		}
		c.Primaries = append(c.Primaries, s)
	}
	return c
}

// other applies a record from another sentinel, for a script line such as: by S2 report m.
func (e *stage) other(words []string) {
	p := e.book.Primary(words[2])
	var ref ledger.Ref
	var addr ledger.Addr
	var fence uint64
	if p != nil {
		ref, addr = p.Ref, p.Addr
		if p.Failover != nil {
			fence = p.Failover.Fence
		}
	}
	records := map[string]ledger.Record{
		"watch":    &ledger.Watch{Name: words[2], Addr: ledger.Addr{Host: "10.0.0.1", Port: 6379}},
		"unwatch":  &ledger.Unwatch{Ref: ref, Absent: words[3:]},
		"lineage":  &ledger.Lineage{Ref: ref, Addr: addr, ID: words[len(words)-1]},
		"report":   &ledger.Report{Ref: ref, Addr: addr, Reason: "no reply"},
		"withdraw": &ledger.Withdraw{Ref: ref},
		"intent":   &ledger.Intent{Ref: ref},
		"forced":   &ledger.Intent{Ref: ref, Kind: ledger.Manual},
		"takeover": &ledger.Takeover{Ref: ref, Fence: fence, Why: "test"},
		"promoted": &ledger.Promoted{Ref: ref, Fence: fence},
		"abort":    &ledger.Abort{Ref: ref, Fence: fence, Why: "slave-timeout"},
		"refused":  &ledger.Abort{Ref: ref, Fence: fence, Why: "slave-timeout: it refused an order: NOPERM"},
		"end":      &ledger.End{Ref: ref, Fence: fence},
	}
	r := records[words[1]]
	switch words[1] {
	case "down":
		r = &ledger.Down{Ref: ref, Quorum: 2, Counted: words[3:]}
	case "handover":
		r = &ledger.Candidate{Ref: ref, Fence: fence, Addr: address(words[3]), Way: ledger.Switchover}
	case "adopted":
		r = &ledger.Watch{Name: words[2], Addr: address(words[3]), ConfigEpoch: 1}
	case "upgrade":
		r = &ledger.Upgrade{Level: ledger.LevelMax}
	case "synced": // by S2 synced m r1 [durable] 10.0.0.2:6379/r2 ...
		s := &ledger.Synced{Ref: ref, Addr: addr, RunID: words[3]}
		for _, w := range words[4:] {
			at, runID, copied := strings.Cut(w, "/")
			s.Durable = s.Durable || !copied
			if copied {
				s.Replicas = append(s.Replicas, ledger.Copy{Addr: address(at), RunID: runID})
			}
		}
		r = s
	case "candidate":
		r = &ledger.Candidate{Ref: ref, Fence: fence, Addr: address(words[3])}
	}
	if r == nil {
		e.t.Fatalf("unknown record %v", words)
	}
	e.enter(words[0], r)
	e.step(Tick{})
}

func (e *stage) next() uint64 {
	e.req++
	return e.req
}

func (e *stage) ask(ev Event) { e.step(ev) }

func number(s string, otherwise int) int {
	if n, err := strconv.Atoi(s); err == nil {
		return n
	}
	return otherwise
}

func (e *stage) remarks(name string) {
	list, _ := e.mon.Remarks(name)
	for _, r := range list {
		e.print("%v %d %s", r.At, r.Times, r.Text)
	}
}

// ask2 runs the script commands for operators' requests and for the monitor's accessors.
func (e *stage) ask2(d *datadriven.TestData, words []string, opts map[string]string) {
	switch d.Cmd {
	case "restart":
		// Restart from a file with this address for the primary, and then restore the ledger.
		file := Settings{Name: words[0], Addr: address(words[1]), Quorum: 2, Notification: "/notify", Reconfig: "/reconf"}
		if opts["epoch"] != "" {
			file.ConfigEpoch = ledger.Epoch(number(opts["epoch"], 0))
		}
		e.mon = New(Config{ID: "S1", Global: e.mon.world.Global, Primaries: []Settings{file}}, e.now)
		e.step(Restored{Epoch: e.book.Epoch(), Level: e.book.Level(), Primaries: e.book.Primaries()})
	case "remove":
		e.ask(RemovePrimary{Req: e.next(), Name: words[0]})
	case "reset":
		e.ask(ResetPrimaries{Req: e.next(), Names: words})
	case "failover":
		force := slices.Contains(words, "force")
		e.ask(StartFailover{Req: e.next(), Name: words[0], Coordinated: len(words) > 1 && !force, Force: force})
	case "set":
		o := Option{Name: words[1], Value: opts["value"], Value2: opts["value2"]}
		e.ask(SetPrimary{Req: e.next(), Name: words[0], Options: []Option{o}})
	case "simulate":
		e.ask(SimulateFailure{Req: e.next(), AfterElection: words[0] == "election", AfterPromotion: words[0] == "promotion"})
	case "timings":
		t := DefaultTimings()
		t.InfoPeriod = time.Duration(number(opts["info"], 10000)) * time.Millisecond
		e.ask(SetTimings{Req: e.next(), Timings: t})
	case "vote":
		e.ask(AskVote{
			Req: e.next(), Addr: address(words[0]), Epoch: ledger.Epoch(number(words[1], 0)), RunID: words[2],
		})
	case "hello":
		ev := HelloHeard{Payload: d.Input}
		if len(words) > 0 {
			ev.Link = e.link(words[0])
		}
		e.ask(ev)
	case "resolved":
		e.ask(Resolved{Host: words[0], IP: words[1]})
	case "address":
		a, ok := e.mon.Address(words[0])
		e.print("%s %t", a, ok)
	case "record", "replicas", "sentinels":
		var list [][]Field
		switch d.Cmd {
		case "record":
			r, _ := e.mon.Record(words[0])
			list = append(list, r)
		case "replicas":
			list, _ = e.mon.Replicas(words[0])
		case "sentinels":
			list, _ = e.mon.Sentinels(words[0])
		}
		for _, r := range list {
			var parts []string
			for _, f := range r {
				if len(words) == 1 || slices.Contains(words[1:], f.Name) {
					parts = append(parts, f.Name+"="+f.Value)
				}
			}
			e.print("%s", strings.Join(parts, " "))
		}
	case "usable":
		u, _ := e.mon.Usable(words[0])
		e.print("%s", strings.Replace(fmt.Sprintf("%+v", u), " Paused:false", "", 1))
	case "line":
		e.print("%s", e.mon.Line(words[0]))
	case "tilt":
		tilted, since, total := e.mon.Tilt()
		e.print("%t %v %d", tilted, since, total)
	case "state":
		s := e.mon.State()
		e.print("epoch %d", s.CurrentEpoch)
		for _, p := range s.Primaries {
			e.print("%s %s config-epoch %d leader-epoch %d replicas %v sentinels %v", p.Name, p.Addr, p.ConfigEpoch,
				p.LeaderEpoch, p.Replicas, p.Sentinels)
		}
	default:
		e.t.Fatalf("%s: unknown command %q", d.Pos, d.Cmd)
	}
}
