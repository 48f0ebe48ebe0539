package outlook

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// A front port that reaches no sentinel is stranded. It tells the servers with "QUIT STRANDED <its port>", which needs
// no login, and whose arguments Valkey and Redis ignore. The sentinels then read it in INFO. Since anyone can send
// that, it carries only a number, and leads only to a warning that names the sender.
const (
	// StrandedWord is also the reply of a server that has taken note.
	StrandedWord = "STRANDED"
	// StrandedField is the field of INFO with the list.
	StrandedField = "stranded_front_ports"
	// StrandedMax limits that list.
	StrandedMax = 16
	// StrandedForMs is how long a front port stays listed.
	StrandedForMs = 5000
)

// Stranded is a server's list of stranded front ports. The zero value is ready. Times are monotonic.
type Stranded struct{ calls []strandedCall }

type strandedCall struct {
	from    netip.AddrPort
	untilMs int64
}

// Note takes the words of a QUIT from the ip:port remote, and reports whether they have put a front port on the list.
func (s *Stranded) Note(argv [][]byte, remote string, nowMs int64) bool {
	if len(argv) != 3 || string(argv[1]) != StrandedWord {
		return false
	}
	sender, err := netip.ParseAddrPort(remote)
	port, portErr := strconv.ParseUint(string(argv[2]), 10, 16)
	if err != nil || portErr != nil {
		return false
	}
	from := netip.AddrPortFrom(sender.Addr().WithZone(""), uint16(port))
	s.calls = slices.DeleteFunc(s.calls, func(c strandedCall) bool { return c.from == from || c.untilMs <= nowMs })
	if len(s.calls) == StrandedMax {
		return false
	}
	s.calls = append(s.calls, strandedCall{from, nowMs + StrandedForMs})
	return true
}

// List returns the value of StrandedField, or "" if there is none.
func (s *Stranded) List(nowMs int64) string {
	var all []string
	for _, c := range s.calls {
		if c.untilMs > nowMs {
			all = append(all, c.from.String())
		}
	}
	return strings.Join(all, " ")
}

// StrandedIn returns the stranded front ports that a server's INFO lists.
func StrandedIn(info string) (all []netip.AddrPort) {
	_, rest, _ := strings.Cut(info, "\n"+StrandedField+":")
	line, _, _ := strings.Cut(rest, "\r")
	for word := range strings.FieldsSeq(line) {
		if a, err := netip.ParseAddrPort(word); err == nil && a.Addr().Zone() == "" && len(all) < StrandedMax {
			all = append(all, a)
		}
	}
	return all
}
