package nodesfile

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// Error says where a file is damaged, and how.
type Error struct {
	Line   int // from 1
	Reason string
	// OnlySums says that the file would be read without its checksums: it may have been edited on purpose.
	OnlySums bool
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

const (
	busPortOffset = 10000
	byteOrderMark = "\ufeff"
)

// parser reads one line after the other, and keeps the first fault.
type parser struct {
	file  File
	line  int
	lines map[string]int // by ID
	owned topology.Slots
	err   error

	hasEpoch, hasVote bool
	sums              string // the value of SumsVariable
	sumsLine          int    // 0 without one
}

func (p *parser) fail(format string, args ...any) {
	if p.err == nil {
		p.err = &Error{Line: max(p.line, 1), Reason: fmt.Sprintf(format, args...)}
	}
}

// Parse reads a nodes file. Exactly one of its nodes has the flag Myself, and every ID that it refers to has a line.
// busTLS says which port an address has in the old form, which does not tell. The error is an *Error.
func Parse(text []byte, busTLS bool) (*File, error) {
	p := parser{file: File{BusTLS: busTLS}, lines: map[string]int{}}
	var lines [][]string
	for line := range strings.Lines(strings.TrimPrefix(string(text), byteOrderMark)) {
		words := strings.Fields(line)
		lines = append(lines, words)
		switch p.line = len(lines); {
		case len(words) == 0:
		case isVars(words):
			p.vars(words[1:])
		default:
			p.node(words)
		}
	}
	if !p.hasEpoch || !p.hasVote {
		p.fail("the file ends before it has given currentEpoch and lastVoteEpoch")
	}
	p.checkReferences()
	p.checkSums(lines)
	if p.err != nil {
		return nil, p.err
	}
	return &p.file, nil
}

func isVars(words []string) bool { return strings.EqualFold(words[0], "vars") }

func (p *parser) number(word, what string, most uint64) uint64 {
	n, err := strconv.ParseUint(word, 10, 64)
	if err != nil || n > most {
		p.fail("%.50q is not a valid %s", word, what)
		return 0
	}
	return n
}

func (p *parser) port(word string) int { return int(p.number(word, "port", math.MaxUint16)) }
func (p *parser) slot(word string) int { return int(p.number(word, "slot", slot.Count-1)) }

func (p *parser) id(word string) string {
	if !wire.IsID(word) {
		p.fail("%.50q is not a valid ID", word)
	}
	return word
}

func (p *parser) text(word string) string {
	if !IsText(word) {
		p.fail("%.50q has a character that an address or name cannot have", word)
	}
	return word
}

func (p *parser) vars(words []string) {
	if len(words) == 0 || len(words)%2 != 0 {
		p.fail("vars needs names, each with a value")
		return
	}
	for i := 0; i < len(words); i += 2 {
		switch words[i] {
		case "currentEpoch":
			p.file.CurrentEpoch, p.hasEpoch = p.number(words[i+1], "epoch", math.MaxUint64), true
		case "lastVoteEpoch":
			p.file.LastVoteEpoch, p.hasVote = p.number(words[i+1], "epoch", math.MaxUint64), true
		case SumsVariable:
			p.sums, p.sumsLine = words[i+1], p.line
		default:
			p.fail("the variable %.50q is unknown", words[i])
		}
	}
}

func (p *parser) node(words []string) {
	if len(words) < 8 {
		p.fail("a node needs 8 fields, and the line has %d", len(words))
		return
	}
	n := Node{ID: p.id(words[0]), Connected: words[7] == "connected"}
	if first, twice := p.lines[n.ID]; twice {
		p.fail("line %d has the same ID", first)
	}
	p.lines[n.ID] = p.line
	p.address(&n, words[1])
	n.Flags = p.flags(words[2])
	if words[3] != "-" {
		n.Primary = p.id(words[3])
	}
	n.PingSentMs = int64(p.number(words[4], "time", math.MaxInt64))
	n.PongReceivedMs = int64(p.number(words[5], "time", math.MaxInt64))
	n.Epoch = p.number(words[6], "epoch", math.MaxUint64)
	if !n.Connected && words[7] != "disconnected" {
		p.fail("%.50q is not the state of a link", words[7])
	}
	for _, word := range words[8:] {
		p.slots(&n, word)
	}
	p.file.Nodes = append(p.file.Nodes, n)
}

// address reads ip:port[@busport][,hostname[,name=value]...].
func (p *parser) address(n *Node, word string) {
	parts := strings.Split(word, ",")
	colon := strings.LastIndexByte(parts[0], ':')
	if colon < 0 {
		p.fail("the address %.50q has no port", parts[0])
		return
	}
	port, bus, hasBus := strings.Cut(parts[0][colon+1:], "@")
	first := p.port(port)
	if n.IP, n.TCPPort = p.text(parts[0][:colon]), first; p.file.BusTLS {
		n.TCPPort, n.TLSPort = 0, first
	}
	if n.BusPort = min(first+busPortOffset, math.MaxUint16); hasBus {
		n.BusPort = p.port(bus)
	}
	if len(parts) == 1 {
		return
	}
	n.Hostname = p.text(parts[1])
	for _, field := range parts[2:] {
		switch name, value, _ := strings.Cut(field, "="); name {
		case "shard-id":
			n.ShardID = p.id(value)
		case "nodename":
			n.Name = p.text(value)
		case "availability-zone":
			n.Zone = p.text(value)
		case "client-ipv4":
			n.ClientIPv4 = p.text(value)
		case "client-ipv6":
			n.ClientIPv6 = p.text(value)
		case "client-tcp-port":
			n.ClientTCPPort = p.port(value)
		case "client-tls-port":
			n.ClientTLSPort = p.port(value)
		case "tls-port": // the address has the other one
			n.TCPPort, n.TLSPort = first, p.port(value)
		case "tcp-port":
			n.TCPPort, n.TLSPort = p.port(value), first
		case "replica-priority": // of Valkey 9.2. It is not written, as 9.1 would refuse it; every ping carries it.
			p.number(value, "priority", math.MaxUint32)
		default:
			p.fail("the field %.50q is unknown", name)
		}
	}
}

func (p *parser) flags(list string) (flags wire.Flags) {
	for word := range strings.SplitSeq(list, ",") {
		word = strings.NewReplacer("primary", "master", "replica", "slave").Replace(word)
		known := word == "noflags"
		for _, f := range flagWords {
			if f.word == word {
				flags, known = flags|f.flag, true
			}
		}
		if !known {
			p.fail("the flag %.50q is unknown", word)
		}
	}
	return flags
}

// slots reads a slot, a range, or an open slot: [slot->-id] or [slot-<-id].
func (p *parser) slots(n *Node, word string) {
	if strings.HasPrefix(word, "[") && strings.HasSuffix(word, "]") {
		marks, inner := &n.Migrating, word[1:len(word)-1]
		number, id, found := strings.Cut(inner, "->-")
		if !found {
			marks = &n.Importing
			number, id, _ = strings.Cut(inner, "-<-")
		}
		if *marks == nil {
			*marks = map[int]string{}
		}
		(*marks)[p.slot(number)] = p.id(id)
		return
	}
	from, to, isRange := strings.Cut(word, "-")
	if !isRange {
		to = from
	}
	first, last := p.slot(from), p.slot(to)
	if first > last {
		p.fail("the range %s runs backward", word)
	}
	for s := first; s <= last && p.err == nil; s++ {
		if p.owned.Has(s) {
			p.fail("slot %d is assigned twice", s)
		}
		p.owned.Add(s)
		n.Slots.Add(s)
	}
}

func (p *parser) checkReferences() {
	end, selves := p.line, 0
	for i := range p.file.Nodes {
		n := &p.file.Nodes[i]
		p.line = p.lines[n.ID]
		if n.Flags.Has(wire.Myself) {
			if selves++; selves > 1 {
				p.fail("a second node has the flag myself")
			}
		}
		if n.Primary == n.ID {
			p.fail("the node replicates itself")
		}
		if n.Primary != "" && p.lines[n.Primary] == 0 {
			p.fail("the primary %s has no line", n.Primary)
		}
		for _, marks := range []map[int]string{n.Migrating, n.Importing} {
			for s, id := range marks {
				if p.lines[id] == 0 {
					p.fail("the node %s, with which slot %d is open, has no line", id, s)
				}
			}
		}
	}
	if p.line = end; selves == 0 {
		p.fail("no node has the flag myself")
	}
}
