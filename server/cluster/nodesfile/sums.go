package nodesfile

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
)

// sumsVariable names the variable that holds the checksums, which reveal edits to the file. Valkey skips a variable
// that it does not know, and rewrites the file without it. The variable has its own line, before the last one:
//
//	vars lineSums vote:<lastVoteEpoch> lineSums <line>/<addresses>,...,<list>
//
// For each of the file's other lines, the list has two CRC-32s: one over the line without its addresses, and one over
// the addresses alone. A final checksum covers the list itself.
//
// The copy of lastVoteEpoch is written as a further lineSums value, because release 16e15aba refuses any other
// variable, and reads only the last value. For the same reason, File.Current is written as `lineSums current` before
// the list.
const sumsVariable = "lineSums"

const (
	votePrefix  = "vote:"
	currentWord = "current"
)

// sums holds what a nodes file's checksum line (see [sumsVariable]) says.
type sums struct {
	// line is the number of the line with the checksums, or 0 if the file has none.
	line    int
	list    string
	vote    uint64
	hasVote bool
}

func (s *sums) read(value string, line int) {
	s.line = line
	if number, isVote := strings.CutPrefix(value, votePrefix); isVote {
		vote, err := strconv.ParseUint(number, 10, 64)
		s.vote, s.hasVote = vote, err == nil
	} else {
		s.list = value
	}
}

func sum(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

func sumsLine(lines []string, f *File) string {
	var list strings.Builder
	for _, line := range lines {
		list.WriteString(sumsOf(fields(line)) + ",")
	}
	words := []string{"vars", sumsVariable, fmt.Sprint(votePrefix, f.LastVoteEpoch)}
	if f.Current {
		words = append(words, sumsVariable, currentWord)
	}
	return strings.Join(append(words, sumsVariable, list.String()+sum(list.String())), " ")
}

// addressFields are the auxiliary fields that say where a node is.
var addressFields = []string{"client-ipv4", "client-ipv6", "tls-port", "tcp-port"}

// sumsOf returns the pair of checksums for a line. The second covers its addresses: ip:port@busport, the hostname and
// the addressFields.
func sumsOf(words []string) string {
	if isVars(words) {
		return sum(strings.Join(words, " ")) + "/" + sum("")
	}
	var addresses []string
	parts := strings.Split(words[1], ",")
	for i, part := range parts {
		name, value, _ := strings.Cut(part, "=")
		if i < 2 {
			parts[i], addresses = "", append(addresses, part)
		} else if slices.Contains(addressFields, name) {
			parts[i], addresses = name, append(addresses, value)
		}
	}
	rest := words[0] + " " + strings.Join(parts, ",") + " " + strings.Join(words[2:], " ")
	return sum(rest) + "/" + sum(strings.Join(addresses, ","))
}

// findEdits warns about each line that does not match its checksums. It reports whether the file has checksums and they
// confirm the line with the epochs.
func (p *parser) findEdits(lines [][]string) (epochsIntact bool) {
	if p.sums.line == 0 {
		return false
	}
	entries := strings.Split(p.sums.list, ",")
	entries, own := entries[:len(entries)-1], entries[len(entries)-1]
	p.line = p.sums.line
	if own != sum(strings.TrimSuffix(p.sums.list, own)) {
		p.warn("the checksums were edited")
	}
	written, missing := map[string]bool{}, len(entries)
	for _, entry := range entries {
		written[entry] = true
	}
	for i, words := range lines {
		p.line = i + 1
		if len(words) == 0 || p.line == p.sums.line {
			continue
		}
		missing--
		if !written[sumsOf(words)] {
			p.warn("the line was edited")
		} else if p.line == p.voteLine {
			epochsIntact = true
		}
	}
	p.line = p.sums.line
	if missing > 0 {
		p.warn("%d of the lines that this line counts were deleted", missing)
	}
	return epochsIntact
}

// checkVote refuses a file with which the node could vote twice in one epoch.
func (p *parser) checkVote(lastLine int, epochsIntact bool) {
	f, edited := &p.file, p.sums.line != 0 && !epochsIntact
	voter := slices.ContainsFunc(f.Nodes, func(n Node) bool { return n.isMyself() && !n.Slots.Empty() })
	p.line = lastLine
	switch {
	case edited && p.sums.hasVote && f.LastVoteEpoch < p.sums.vote:
		p.fail("the node has voted in epoch %d, and the file no longer says so. End it with the line "+
			"\"vars currentEpoch %d lastVoteEpoch %[1]d\"", p.sums.vote, max(f.CurrentEpoch, p.sums.vote))
	case p.sums.hasVote || !voter:
		if p.voteLine == 0 {
			p.warn("lastVoteEpoch is missing")
		}
	case p.voteLine == 0:
		p.fail("the file ends before it has given lastVoteEpoch, so the node could vote twice. End it with the line " +
			"\"vars currentEpoch N lastVoteEpoch N\", where N is cluster_current_epoch in another node's CLUSTER INFO")
	case edited:
		p.fail("the epochs were edited, and the node's last vote may be lost. If lastVoteEpoch was not lowered, confirm "+
			"that by deleting the line that begins with \"vars %s\"", sumsVariable)
	}
	f.CurrentEpoch = max(f.CurrentEpoch, f.LastVoteEpoch)
}
