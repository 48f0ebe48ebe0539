package monitor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// info takes in an INFO reply that had been asked for at a time.
func (i *instance) info(text string, askedAt time.Duration) {
	if len(text) > infoBytesMax {
		text = strings.Clone(text[:infoBytesMax]) // what is cut off is not kept
	}
	i.infoText, i.infoAt, i.infoAsked = text, i.m.now, askedAt
	i.link.conns[Commands].informed = true
	i.linkDown, i.keepsData, i.epochAware, i.roleEpoch = 0, false, false, 0
	i.unlinked, i.loading, i.aof, i.begunEmpty, i.durable, i.keys, i.secondEnd = false, false, false, false, false, 0, 0
	now := i.m.now
	var r role
	var listed []string
	for line := range strings.SplitSeq(text, "\r\n") {
		key, value, ok := strings.Cut(line, ":")
		if !ok {
			continue
		}
		switch key {
		case "run_id":
			i.ran(value)
		case "role":
			switch value {
			case "master":
				r = rolePrimary
			case "slave":
				r = roleReplica
			}
		case "master_link_down_since_seconds":
			seconds, _ := strconv.ParseInt(value, 10, 64) // it is told only while down; -1: never up
			i.linkDown = time.Duration(min(max(1, seconds), secondsMax)) * time.Second
			i.unlinked = seconds < 0
		case "loading":
			i.loading = value == "1"
		case "aof_enabled":
			i.aof = value != "0"
			i.durable = i.durable || i.aof
		case "rdb_saves":
			i.durable = i.durable || value != "0"
		case "rdb_last_load_keys_loaded":
			i.begunEmpty = value == "0"
			i.durable = i.durable || !i.begunEmpty
		case "master_failover_state":
			busy := value != "no-failover"
			if busy != i.failingOver || !i.hasFailover {
				i.failSince = now
			}
			i.hasFailover, i.failingOver = true, busy
		case "connected_slaves":
			i.alone = value == "0"
		case "master_replid":
			i.replID = value
		case "master_replid2":
			i.replID2 = value
		case "second_repl_offset":
			i.secondEnd, _ = strconv.ParseInt(value, 10, 64)
		case "master_repl_offset":
			i.replEnd, _ = strconv.ParseUint(value, 10, 64)
		case "role_epoch":
			e, _ := strconv.ParseUint(value, 10, 64)
			i.epochAware, i.roleEpoch = true, ledger.Epoch(e)
		default:
			if r == roleReplica {
				i.replicaLine(key, value)
			}
			i.keysLine(key, value)
			if len(key) > 5 && strings.HasPrefix(key, "slave") && key[5] >= '0' && key[5] <= '9' {
				listed = append(listed, value)
			}
		}
	}
	i.lists(listed)
	if i != i.watched.probe {
		i.took(r)
	}
}

// lists takes in the replicas that a server lists.
func (i *instance) lists(lines []string) {
	i.downstream = nil
	for _, value := range lines {
		if i.kind == Primary {
			i.watched.discover(value)
		} else if a, ok := parseReplica(value); ok && len(i.downstream) < replicasMax {
			i.downstream = append(i.downstream, a)
		}
	}
}

// replicaLine reads what only a replica tells.
func (i *instance) replicaLine(key, value string) {
	switch key {
	case "master_host":
		if !hosts.IsHost(value, true) {
			value = "" // garbage is no primary that could be the right one
		}
		if !strings.EqualFold(value, i.upHost) {
			i.upHost, i.upSince = value, i.m.now
		}
		if i.m.global.ResolveHostnames && hosts.IsName(value) && !strings.EqualFold(value, i.watched.address().Host) {
			i.m.do(Resolve{Host: value}) // it may be another name for the primary
		}
	case "master_port":
		if port, _ := strconv.Atoi(value); port != i.upPort {
			i.upPort, i.upSince = port, i.m.now
		}
	case "master_link_status":
		i.linkUp = value == "up"
	case "slave_priority":
		i.priority, _ = strconv.Atoi(value)
	case "replica_keeps_data_seconds":
		i.keepsData = true
	case "slave_repl_offset":
		i.offset, _ = strconv.ParseUint(value, 10, 64)
	case "replica_announced":
		i.announced = value != "0"
	}
}

// keysLine counts the keys of a database, as in db0:keys=3,expires=0,avg_ttl=0.
func (i *instance) keysLine(key, value string) {
	if n, ok := strings.CutPrefix(value, "keys="); ok && strings.HasPrefix(key, "db") {
		n, _, _ = strings.Cut(n, ",")
		keys, _ := strconv.ParseUint(n, 10, 64)
		i.keys += keys
	}
}

// ran notices a process that is another one than before.
func (i *instance) ran(id string) {
	if len(id) != runIDBytes || !alphanumeric(id) || i.runID == id {
		return
	}
	if i.runID != "" {
		i.m.event(Notice, "+reboot", i, "")
		if i.kind == Primary && i.watched.rebootDownAfter != 0 {
			i.rebootSince = i.m.now
		}
	}
	i.runID = id
	if w := i.watched; i.kind == Primary {
		w.bornAt = i.m.now
		if p := w.agreed(); p != nil && p.RunID != "" && p.RunID != id { // what have its replicas that it may have lost?
			w.askSince = i.m.now
			w.touch()
		}
	}
}

// took acts on what INFO said: first what is only noted, then what stock Sentinel leaves alone in TILT.
func (i *instance) took(r role) {
	if r != roleUnknown && r != i.role {
		i.roleSince = i.m.now
		i.role = r
		if r == roleReplica {
			i.upSince = i.m.now
		}
		name, word := "-role-change", "slave"
		if (r == rolePrimary) == (i.kind == Primary) {
			name = "+role-change"
		}
		if r == rolePrimary {
			word = "master"
		}
		i.m.event(Verbose, name, i, " new reported role is %s", word)
	}
	switch i.kind {
	case Primary:
		i.watched.hear(i)
		i.watched.dismiss()
	case Replica:
		if i.watched.names(i) {
			i.reveal()
		}
		if i.watched.vouched(i) {
			i.proven = i.runID
		} else if i.role == roleReplica {
			i.proven = ""
		}
		i.correct()
	}
}

// hear takes in which history the primary has: the name of what its replicas may hold. One that follows another has
// that one's. Whom only this sentinel takes for the primary, as its file is old, does not count: it may have been
// reborn without its data. One that is loading shows a name that no replica has.
func (w *watched) hear(p *instance) {
	agreed := w.agreed()
	named := !p.loading && p.replID != "" && len(p.replID) <= ledger.LineageBytesMax
	if named && agreed != nil && w.m.same(agreed.Addr, p.addr) && !w.stranger(p) {
		w.heard = p.replID
	}
}

// news is a history of the primary that is not agreed yet, "" for none.
func (w *watched) news(p *ledger.Primary) string {
	if slices.Contains(p.Lineages, w.heard) || w.withheld(p) {
		return ""
	}
	return w.heard
}

// histories are the primary's, the latest first: the one that is not agreed yet, and those that are.
func (w *watched) histories() []string {
	p := w.agreed()
	if p == nil {
		return nil
	}
	if id := w.news(p); id != "" {
		return append([]string{id}, p.Lineages...)
	}
	return p.Lineages
}

// parseReplica reads a line of INFO about a replica, in the form ip=...,port=... or the old ip,port,state.
func parseReplica(value string) (ledger.Addr, bool) {
	host, port := "", ""
	fields := strings.SplitN(value, ",", replicaFieldsMax)
	if strings.Contains(value, "ip=") {
		for _, f := range fields {
			if v, ok := strings.CutPrefix(f, "ip="); ok {
				host = v
			}
			if v, ok := strings.CutPrefix(f, "port="); ok {
				port = v
			}
		}
	} else if len(fields) >= 3 {
		host, port = fields[0], fields[1]
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return ledger.Addr{Host: host, Port: int(n)}, err == nil && n != 0 && hosts.IsHost(host, true)
}

// discover adds a replica that the primary names.
func (w *watched) discover(value string) {
	if len(value) > replicaLineMax {
		w.m.ignore("replica", "its line in the primary's INFO is too long")
		return
	}
	a, ok := parseReplica(value)
	if !ok {
		w.m.ignore("replica", "its line in the primary's INFO is malformed: "+value[:min(len(value), probedMax)])
		return
	}
	host := a.Host
	known := w.replica(a)
	if len(w.replicas) >= replicasMax || w.full() {
		w.discard()
	}
	switch {
	case known != nil:
		known.named = w.m.now
		known.reveal()
		return
	case !w.m.takes(host):
		w.unresolved = host
		return
	case len(w.replicas) >= replicasMax || w.full():
		w.m.ignore("replica", "the replicas that are known are as many as may be; SENTINEL RESET forgets them")
		return
	}
	i := w.addReplica(a)
	i.named = w.m.now
	w.m.event(Notice, "+slave", i, "")
	w.m.do(Save{})
}

// correct brings a replica back that has turned primary, follows another primary, or is stuck in a FAILOVER of its
// own, once it has been so for long enough that no failover can be the reason. It is done in the group's name, as every
// order is: once the group has confirmed that no newer address has been agreed.
func (i *instance) correct() {
	if i.correcting || i.wrong() == "" {
		return
	}
	i.correcting = true
	i.m.confirm(func(err error) {
		i.correcting = false
		switch {
		case i.m.links[i.link.id] == nil || i.kind != Replica:
		case err != nil:
			i.watched.later(proposeRetry)
		default:
			i.amend()
		}
	})
}

// wrong is the event of the correction that the replica needs, "" for none. A sentinel out of contact with those who
// decide may have been left behind with an address of long ago: to it, nothing is wrong.
func (i *instance) wrong() string {
	w, now, s := i.watched, i.m.now, i.m.standing
	switch {
	case !s.InContact || w.agreed() == nil || now < i.orderedAt+promoteAgain && i.orderedAt != 0:
		return ""
	case w.isAlias(i), w.mayBeClaimed(i):
		return ""
	case !i.link.conns[Commands].informed:
		return "" // another sentinel's order may have broken the last connection, and a second would cut clients again
	case w.deposed(i):
		return "+convert-to-slave" // whatever it takes in is lost
	case i.hidden || w.failover() != nil || i.m.tilted || !w.sane():
		return ""
	}
	event, since, patience := "", time.Duration(0), w.failoverTimeout
	switch {
	case i.role == rolePrimary:
		event, since, patience = "+convert-to-slave", i.roleSince, 4*i.m.timings.PublishPeriod
	case i.failingOver:
		event, since = "+fix-slave-config", i.failSince
	case !i.m.same(i.upstream(), w.primary.addr):
		event, since = "+fix-slave-config", i.upSince
	}
	if event == "" || i.infoAt == 0 || now-since <= patience || !i.upFor(patience) {
		return ""
	}
	return event
}

// amend tells the replica whom to follow, unless it obeys somebody who knows more than the group does: a group that
// was lost, whose last failover is known from the server that it promoted.
func (i *instance) amend() {
	event, agreed := i.wrong(), i.m.agreedEpoch
	if event == "" {
		return
	}
	if why := i.watched.otherAuthority(); why != "" && (!i.watched.deposed(i) || i.watched.current().down()) {
		i.refrain("not corrected", why)
		return
	}
	switch beyond := i.roleEpoch > agreed; {
	case beyond && i.role == rolePrimary && i.watched.lineageOf(i) >= 0 && i.roleEpoch <= agreed+epochStepMax:
		i.watched.adopt(i, i.roleEpoch)
		return
	case beyond:
		i.refrain("not corrected", fmt.Sprintf("it obeyed epoch %d, and the group has agreed on none above %d; "+
			"REPLICAOF by hand settles it, and so does SENTINEL FAILOVER", i.roleEpoch, agreed))
		return
	}
	if i.watched.disown(i.watched.agreed(), []*instance{i}) {
		return // until the next INFO
	}
	to := i.watched.address()
	if !i.order(&to, agreed, nil) {
		return
	}
	i.orderedAt = i.m.now
	i.reveal()
	i.m.event(Notice, event, i, "")
	// Whatever it says next begins a new period of patience, so that it is not told again at each INFO.
	i.roleSince, i.upSince, i.failSince = i.m.now, i.m.now, i.m.now
}

// sane tells whether the primary is one in every respect, so that others may be bent to it.
func (w *watched) sane() bool {
	p := w.primary
	return p.role == rolePrimary && !p.down() && !w.agreedDown() &&
		p.infoAt != 0 && w.m.now-p.infoAt < 2*w.m.timings.InfoPeriod
}

// upFor tells whether the instance has not been down lately.
func (i *instance) upFor(d time.Duration) bool {
	return !i.down() && (i.lastDown == 0 || i.m.now-i.lastDown > d)
}
