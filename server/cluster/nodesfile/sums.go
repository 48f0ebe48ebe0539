package nodesfile

import (
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"strings"
)

// SumsVariable holds checksums, by which damage is found that the grammar would let through. Valkey skips a variable
// that it does not know, and writes the file without it. The variable has a line of its own before the last one:
//
//	vars lineSums <line>/<addresses>,...,<list>
//
// Each other line has two CRC-32s of its words: one without its addresses, and one of them alone, since start scripts
// put a pod's new address into the file. The last sum is that of the list before it.
const SumsVariable = "lineSums"

func sum(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

func sumsLine(lines []string) string {
	var list strings.Builder
	for _, line := range lines {
		rest, addresses := splitAddresses(strings.Fields(line))
		list.WriteString(sum(rest) + "/" + sum(strings.Join(addresses, ",")) + ",")
	}
	return "vars " + SumsVariable + " " + list.String() + sum(list.String())
}

// addressFields are the auxiliary fields that say where a node is.
var addressFields = []string{"client-ipv4", "client-ipv6", "tls-port", "tcp-port"}

// splitAddresses takes ip:port@busport, the hostname and the values of addressFields out of a line.
func splitAddresses(words []string) (rest string, addresses []string) {
	if isVars(words) {
		return strings.Join(words, " "), nil
	}
	parts := strings.Split(words[1], ",")
	for i, part := range parts {
		if name, value, _ := strings.Cut(part, "="); i < 2 {
			parts[i], addresses = "", append(addresses, part)
		} else if slices.Contains(addressFields, name) {
			parts[i], addresses = name, append(addresses, value)
		}
	}
	return words[0] + " " + strings.Join(parts, ",") + " " + strings.Join(words[2:], " "), addresses
}

// checkSums holds the lines of a file that has sums, and whose grammar is right, to them.
func (p *parser) checkSums(lines [][]string) {
	if p.sumsLine == 0 || p.err != nil {
		return
	}
	sums := strings.Split(p.sums, ",")
	sums, own := sums[:len(sums)-1], sums[len(sums)-1]
	if p.line = p.sumsLine; own != sum(strings.TrimSuffix(p.sums, own)) {
		p.mismatch("the checksums are damaged")
	}
	nodes := p.file.Nodes
	for i, words := range lines {
		if p.line = i + 1; len(words) == 0 || p.line == p.sumsLine {
			continue
		}
		if len(sums) == 0 {
			p.mismatch("the line has no checksum")
			return
		}
		rest, addresses := splitAddresses(words)
		ofRest, ofAddresses, _ := strings.Cut(sums[0], "/")
		switch {
		case ofRest != sum(rest):
			p.mismatch("the line does not match its checksum")
		case ofAddresses == sum(strings.Join(addresses, ",")):
		case isVars(words) || !nodes[0].wellAddressed():
			p.mismatch("an address has been changed into one that is not well formed")
		default:
			p.file.Readdressed = append(p.file.Readdressed, p.line)
		}
		if sums = sums[1:]; !isVars(words) {
			nodes = nodes[1:]
		}
	}
	if len(sums) > 0 {
		p.mismatch("a line is missing")
	}
}

func (p *parser) mismatch(reason string) {
	if p.err == nil {
		p.err = &Error{Line: p.line, Reason: reason, OnlySums: true}
	}
}

func (n *Node) wellAddressed() bool {
	isIP := func(s string) bool {
		_, err := netip.ParseAddr(s)
		return err == nil
	}
	isOptionalIP := func(s string) bool { return s == "" || isIP(s) }
	isName := !strings.ContainsAny(n.Hostname, ":/") // IsText has refused the rest
	return isIP(n.IP) && isOptionalIP(n.ClientIPv4) && isOptionalIP(n.ClientIPv6) && isName
}
