package observe

import (
	"cmp"
	"slices"
	"strings"

	"valkey/sentinel/warning"
)

// Reply is the answer to a command: an error has its leading '-'. Items are the elements of an array, which for a
// transaction are the replies inside.
type Reply struct {
	Text  string
	Items []string
}

// Failed reports whether the reply is an error.
func (r Reply) Failed() bool { return strings.HasPrefix(r.Text, "-") }

// Refusal returns the error with which a server refused a sentinel's command. It returns "" if the command was
// accepted, or is already being carried out for a sentinel that drove the failover earlier. An error inside a
// transaction is preferred, since it says more than EXEC's.
func (r Reply) Refusal() string {
	for _, text := range append(slices.Clone(r.Items), r.Text) {
		begun := strings.Contains(text, "already in progress") || strings.Contains(text, "when server is a replica")
		if why, refused := strings.CutPrefix(text, "-"); refused && why != "" && !begun {
			return why
		}
	}
	return ""
}

// fields returns a reply of alternating names and values as a map.
func (r Reply) fields() map[string]string {
	out := map[string]string{}
	for n := 0; n+1 < len(r.Items); n += 2 {
		out[r.Items[n]] = r.Items[n+1]
	}
	return out
}

// Forbidden reports whether the error reply why is permanent: the sentinels' user lacks a permission, or the server
// does not know the command.
func Forbidden(why string) bool {
	return strings.Contains(why, "NOPERM") || strings.Contains(why, "unknown command")
}

// Operation is something that can fail on the connections to a server or to another sentinel.
type Operation uint8

// The operations, in the order in which their troubles are reported.
const (
	Connecting Operation = iota
	Pinging
	AskingInfo
	Publishing
	Subscribing
	Ordering
	Reporting
)

// RefusedOrder is the phrase that describes a refused order, in warnings and in the ledger's Abort records.
const RefusedOrder = "refused an order"

// failures has the phrase with which a warning describes the failure of each Operation.
var failures = [...]string{
	Connecting: "cannot be reached", Pinging: "refuses PING", AskingInfo: "refuses INFO",
	Publishing:  "refuses PUBLISH, so other sentinels cannot discover this one",
	Subscribing: "does not let hellos be heard", Ordering: RefusedOrder,
	Reporting: "does not report on its in-sync set",
}

// Troubles has the latest failure of each operation, until that operation works again.
type Troubles [len(failures)]warning.Warning

// First returns the first current failure in the order of the operations, or the zero Warning.
func (t *Troubles) First() warning.Warning { return cmp.Or(t[:]...) }

// causes maps a substring of an error text to its kind of warning. Authentication errors are not listed, since their
// kind depends on the settings; see Cause.
var causes = []struct {
	part string
	kind *warning.Kind
}{
	{"NOPERM", warning.Denied}, {"unknown command", warning.Renamed}, {"no such host", warning.NoSuchHost},
	{"tls: ", warning.TLS}, {"x509: ", warning.TLS}, {"connection refused", warning.Refused},
	{"i/o timeout", warning.TimedOut}, {"DENIED", warning.ProtectedMode}, {"max number of clients", warning.MaxClients},
}

// Cause classifies the error text why, and returns its kind of warning and the part of the text to show. auth is the
// kind to return for a failed login.
func Cause(why string, auth *warning.Kind) (kind *warning.Kind, text string) {
	kind = warning.LinkError
	for _, c := range slices.Backward(causes) {
		if strings.Contains(why, c.part) {
			kind = c.kind
		}
	}
	if strings.Contains(why, "NOAUTH") || strings.Contains(why, "WRONGPASS") {
		kind = auth
	}
	if kind == warning.ProtectedMode { // Only the first sentence is kept, since a page of advice follows.
		why, _, _ = strings.Cut(why, ". ")
	}
	// Cut "local->remote: " out of Go's network errors, as the local port differs from one try to the next.
	why = strings.TrimPrefix(why, "-")
	if before, after, found := strings.Cut(why, "->"); found {
		if _, rest, found := strings.Cut(after, ": "); found {
			why = before[:strings.LastIndexByte(before, ' ')+1] + rest
		}
	}
	return kind, why[:min(len(why), troubleBytesMax)]
}

// excerpt truncates a text from the network to excerptBytesMax.
func excerpt(s string) string { return s[:min(len(s), excerptBytesMax)] }
