package nodesfile

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/internal/textfile"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

// Error says where a file is damaged, and how.
type Error struct {
	Line   int // counted from 1
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

const busPortOffset = 10000

// parser parses a nodes file line by line, and keeps the first error.
type parser struct {
	file File
	line int
	// lines maps a node ID to its line number.
	lines map[string]int
	owned topology.Slots
	err   error

	// voteLine is the number of the line with lastVoteEpoch, or 0 if none has been seen.
	voteLine int
	sums     sums
}

func (p *parser) warn(format string, args ...any) {
	if len(p.file.Warnings) < warningsMax {
		p.file.Warnings = append(p.file.Warnings, fmt.Sprintf("line %d: %s", p.line, fmt.Sprintf(format, args...)))
	}
}

// warningsMax bounds what one file adds to the log.
const warningsMax = 20

func (p *parser) fail(format string, args ...any) {
	if p.err == nil {
		p.err = &Error{Line: max(p.line, 1), Reason: fmt.Sprintf(format, args...)}
	}
}

// Parse parses a nodes file. It accepts what Valkey does, unless a vote would be lost or a slot would have two owners.
// Exactly one node of the result has the flag Myself, and every ID that the result refers to has a Node. busTLS says
// whether an address has the TLS port, for old lines that do not say. The error is an *Error.
func Parse(data []byte, busTLS bool) (*File, error) {
	text, err := textfile.Decode(data)
	if err != nil {
		return nil, &Error{Line: 1, Reason: err.Error()}
	}
	p := parser{file: File{BusTLS: busTLS}, lines: map[string]int{}}
	var lines [][]string
	for line := range strings.Lines(text) {
		words := fields(textfile.TrimMark(line))
		lines = append(lines, words)
		p.line = len(lines)
		switch {
		case len(words) == 0:
		case isVars(words):
			p.vars(words[1:])
		default:
			p.node(words)
		}
	}
	p.resolveReferences()
	if p.err == nil {
		p.checkVote(len(lines), p.findEdits(lines))
	}
	if p.err != nil {
		return nil, p.err
	}
	return &p.file, nil
}

// fields splits line into words and strips their quotes. It returns nil for a comment line. Only ASCII spaces separate
// words, since a name may contain others. A zero byte ends the line, as in Valkey.
func fields(line string) []string {
	line, _, _ = strings.Cut(line, "\x00")
	words := strings.FieldsFunc(line, func(c rune) bool { return c == ' ' || c >= '\t' && c <= '\r' })
	if len(words) == 0 || words[0][0] == '#' {
		return nil
	}
	for i, word := range words {
		words[i] = strings.Trim(word, `"'`)
	}
	return words
}

func isVars(words []string) bool { return strings.EqualFold(words[0], "vars") }

// number parses the leading digits of word, as Valkey does. It returns 0 if there are none or the value exceeds most.
// what names the field in the warning.
func (p *parser) number(word, what string, most uint64) uint64 {
	digits := strings.TrimSuffix(word, strings.TrimLeft(word, "0123456789"))
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || n > most {
		n, digits = 0, "0"
	}
	if digits != word {
		p.warn("the %s %.50q is read as %d", what, word, n)
	}
	return n
}

func (p *parser) port(word string) int { return int(p.number(word, "port", math.MaxUint16)) }

// slot parses a slot number. Unlike number it fails on a bad one, since a guess could give the node another node's
// slot.
func (p *parser) slot(word string) int {
	n, err := strconv.ParseUint(word, 10, 64)
	if err != nil || n >= slot.Count {
		p.fail("%.50q is not a valid slot", word)
		return 0
	}
	return int(n)
}

func (p *parser) id(word string) string {
	if !wire.IsID(word) {
		p.fail("%.50q is not a valid ID", word)
	}
	return word
}

// text returns word, or "" with a warning if it is not a valid name or address. Gossip later supplies the right value.
func (p *parser) text(word string) string {
	if !IsText(word) {
		p.warn("%.50q is left out: it has a character that an address or name cannot have", word)
		return ""
	}
	return word
}

// clientIP returns word if it is an IP address, or else "". The warning omits the value, which may be the internal
// secret of a Redis node.
func (p *parser) clientIP(word string) string {
	if word != "" && !wire.IsIP(word) {
		p.warn("an address for clients is left out: it is no IP address")
		return ""
	}
	return word
}

func (p *parser) vars(words []string) {
	if len(words)%2 != 0 {
		p.fail("vars needs names, each with a value")
		return
	}
	for i := 0; i < len(words); i += 2 {
		switch name, value := words[i], words[i+1]; {
		case strings.EqualFold(name, "currentEpoch"):
			p.file.CurrentEpoch = p.number(value, "epoch", math.MaxUint64)
		case strings.EqualFold(name, "lastVoteEpoch"):
			vote, err := strconv.ParseUint(value, 10, 64)
			if err != nil {
				p.fail("%.50q is not a valid lastVoteEpoch", value)
			}
			p.file.LastVoteEpoch, p.voteLine = max(p.file.LastVoteEpoch, vote), p.line
		case name == sumsVariable && value == currentWord:
			p.file.Current = true
		case name == sumsVariable:
			p.sums.read(value, p.line)
		default:
			p.warn("the unknown variable %.50q is left out", name)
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
	if !strings.HasPrefix(words[3], "-") {
		n.Primary = p.id(words[3])
	}
	n.PingSentMs = clock.Wall(p.number(words[4], "time", math.MaxInt64))
	n.PongReceivedMs = clock.Wall(p.number(words[5], "time", math.MaxInt64))
	n.Epoch = p.number(words[6], "epoch", math.MaxUint64)
	if n.isMyself() {
		n.Flags &^= wire.Handshake
	} else if n.IP == "" && !n.Flags.Has(wire.NoAddress) {
		p.warn("the node has no address until it makes contact")
		n.Flags |= wire.NoAddress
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
	n.IP, n.TCPPort = p.text(parts[0][:colon]), first
	if p.file.BusTLS {
		n.TCPPort, n.TLSPort = 0, first
	}
	n.BusPort = min(first+busPortOffset, math.MaxUint16)
	if hasBus {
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
			n.ClientIPv4 = p.clientIP(value)
		case "client-ipv6":
			n.ClientIPv6 = p.clientIP(value)
		case "client-tcp-port":
			n.ClientTCPPort = p.port(value)
		case "client-tls-port":
			n.ClientTLSPort = p.port(value)
		case "tls-port": // The port in the address is then the plain one.
			n.TCPPort, n.TLSPort = first, p.port(value)
		case "tcp-port":
			n.TCPPort, n.TLSPort = p.port(value), first
		case "replica-priority": // Valkey 9.2 writes this. Format omits it, as 9.1 would refuse it and every ping carries it.
			p.number(value, "priority", math.MaxUint32)
		default:
			p.warn("the unknown field %.50q is left out", name)
		}
	}
}

func (p *parser) flags(list string) (flags wire.Flags) {
	for word := range strings.SplitSeq(strings.ToLower(list), ",") {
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
		p.warn("the range %s runs backward, and is left out", word)
	}
	for s := first; s <= last && p.err == nil; s++ {
		if p.owned.Has(s) && !n.Slots.Has(s) {
			p.fail("slot %d is assigned twice", s)
		}
		p.owned.Add(s)
		n.Slots.Add(s)
	}
}

// resolveReferences checks that exactly one line is flagged myself, and adds the nodes that are referred to but have no
// line.
func (p *parser) resolveReferences() {
	end, selves := p.line, 0
	var added []Node
	resolve := func(id, shard string) {
		if p.lines[id] == 0 {
			p.warn("the node %s has no line, and no address until it makes contact", id)
			p.lines[id] = p.line
			added = append(added, Node{ID: id, ShardID: cmp.Or(shard, id), Flags: wire.Primary | wire.NoAddress})
		}
	}
	for i := range p.file.Nodes {
		n := &p.file.Nodes[i]
		p.line = p.lines[n.ID]
		if n.isMyself() {
			selves++
			if selves > 1 {
				p.fail("a second node has the flag myself")
			}
		}
		if n.Primary == n.ID {
			p.warn("the node cannot replicate itself")
			n.Primary = ""
		} else if n.Primary != "" {
			resolve(n.Primary, n.ShardID)
		}
		for _, marks := range []map[int]string{n.Migrating, n.Importing} {
			for _, id := range slices.Sorted(maps.Values(marks)) {
				resolve(id, "")
			}
		}
	}
	p.file.Nodes, p.line = append(p.file.Nodes, added...), end
	if selves == 0 {
		p.fail("no node has the flag myself")
	}
}
