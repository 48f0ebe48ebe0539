package outlook

import (
	"errors"
	"strconv"
	"strings"
)

// A rehearsal has two messages. A sentinel sends a server the order "SLAVEOF SYNC rehearse:<name>:<host:port>,...", and
// repeats it until it has all results. On the first order with a new name, the server logs in to each address as if it
// were that server's replica, and sends "REPLCONF capa rehearsal", which any server accepts. A server that knows this
// capability answers "OK <run id>" if the login may run PSYNC, and with PSYNC's error otherwise.
//
// The order is a form of "SLAVEOF" because it discloses primaryauth to the addresses, and so needs the same permission.
const (
	orderPrefix = "rehearse:"
	// Capability is the argument of "REPLCONF capa" that marks a login as a rehearsal: a test of whether replication would
	// be allowed.
	Capability = "rehearsal"
	// TargetsMax is how many addresses a rehearsal request ([Order]) may have.
	TargetsMax = 8
	// orderBytesMax limits the length of a rehearsal request ([Order]). It is enough for TargetsMax host names of the
	// maximum length.
	orderBytesMax = 4 << 10
)

// The server answers a rehearsal request (see [Order]) with one string for each address: the run id of the server found
// there, a minus sign followed by the error, Pending, or Unchecked.
const (
	// Pending says that the server is still trying to log in to the target address.
	Pending = ""
	// Unchecked says that the login works, but the target does not support rehearsals, so PSYNC's permission is unknown.
	Unchecked = "?"
	// Silence is the error for a connection that was established but got no reply in time.
	Silence = "no reply on a new connection"
)

// TurnsAway reports whether why is an error with which a server closes a new connection before its first command.
func TurnsAway(why string) bool {
	return strings.HasPrefix(why, "DENIED") || strings.HasPrefix(why, "ERR max number of clients")
}

var errTargets = errors.New("a rehearsal takes 1 to " + strconv.Itoa(TargetsMax) + " addresses of the form host:port")

// Order returns the command that makes a server rehearse replication links to addresses. name identifies the rehearsal,
// and must not contain a colon.
func Order(name string, addresses []string) []string {
	return []string{"SLAVEOF", "SYNC", orderPrefix + name + ":" + strings.Join(addresses, ",")}
}

// IsOrder reports whether word, the last argument of "SLAVEOF SYNC", asks the server to test replication links (see
// [Order]).
func IsOrder(word string) bool { return strings.HasPrefix(word, orderPrefix) }

// ParseOrder returns the addresses in word, the last argument of a rehearsal order.
func ParseOrder(word string) ([]string, error) {
	_, list, _ := strings.Cut(strings.TrimPrefix(word, orderPrefix), ":")
	addresses := strings.SplitN(list, ",", TargetsMax+1)
	if len(addresses) > TargetsMax || len(word) > orderBytesMax {
		return nil, errTargets
	}
	for _, address := range addresses {
		colon := strings.LastIndexByte(address, ':')
		port, err := strconv.ParseUint(address[colon+1:], 10, 16)
		if colon < 1 || err != nil || port == 0 {
			return nil, errTargets
		}
	}
	return addresses, nil
}

// Reach is a sentinel's report to the other sentinels on which servers it can open new connections to. Servers are
// named by Tag.
type Reach struct {
	// Unreached lists the servers that the last rehearsal (a trial of the connections that a failover needs) could not
	// use.
	Unreached []string
	// Reached lists the servers that this sentinel could open new connections to, but that another sentinel reports as
	// unreached.
	Reached []string
	// Refusals lists the servers that refuse a command of a promotion, each as a [Refusal].
	Refusals []string
}

// Refusal is the item of Reach.Refusals that says that the server with runID refuses command.
func Refusal(runID, command string) string { return Tag(runID) + ":" + command }

// ReachMax limits the number of servers in each list of a Reach.
const ReachMax = 512

// Tag returns a short name for a server process: the last eight characters of its run id.
func Tag(runID string) string { return runID[max(len(runID)-8, 0):] }

// tagsItem encodes a list of short server names (see [Tag]) as an item of Outlook.String, or returns "" for an empty
// list.
func tagsItem(name string, tags []string) string {
	if len(tags) == 0 {
		return ""
	}
	return "," + name + "=" + strings.Join(tags[:min(len(tags), ReachMax)], "/")
}

func parseTags(text string) []string {
	tags := strings.SplitN(text, "/", ReachMax+1)
	return tags[:min(len(tags), ReachMax)]
}
