// Package remote has the connections over which an operator's tasks query and command servers and sentinels.
package remote

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

// AnswerMax is how long a node may take to answer a command.
const AnswerMax = 10 * time.Second

// SuspectMax is the shorter timeout for the first PING to a node that is suspected to be down.
const SuspectMax = 2 * time.Second

// Node is a client for one server or sentinel. It connects on first use, and reconnects after an error.
type Node struct {
	Kind   string
	Target client.Target
	// Spare is a second password to try if the target's is refused, or "".
	Spare string
	Conn  *client.Conn

	// Patience, if not 0, replaces AnswerMax as the command timeout.
	Patience time.Duration
	// Suspect is set if the node has failed, or was reported down, since its last reply.
	Suspect bool

	// DeniesProbe is set if the task's user may not send the test write that checks the service.
	DeniesProbe bool

	// LoggedIn is set once the node has required a login.
	LoggedIn bool
	// Info is a server's last INFO; see Refresh.
	Info sentinels.Row
}

func (n *Node) String() string { return n.Kind + " " + n.Target.Address() }

// RefusalError is an error reply.
type RefusalError struct {
	Node *Node
	What string
	Text string
}

func (e RefusalError) Error() string { return fmt.Sprintf("%s refuses %s: %s", e.Node, e.What, e.Text) }

// Refusal returns the text of the error reply in err, or "" if err is not a RefusalError.
func Refusal(err error) string {
	e, _ := errors.AsType[RefusalError](err)
	return e.Text
}

// LoginError reports that a node requires a password, and that the task has none or a wrong one.
type LoginError struct{ error }

func (e LoginError) Unwrap() error { return e.error }

// Broken closes the connection after err, marks the node as suspect, and returns an error that names it.
func (n *Node) Broken(err error) error {
	n.Close()
	n.Suspect = true
	return fmt.Errorf("%s: %s", n, client.Explain(err))
}

// Close closes the connection. The next command opens a new one.
func (n *Node) Close() {
	if n.Conn != nil {
		_ = n.Conn.Close() // No request is in flight.
		n.Conn = nil
	}
}

// Another returns a new node for the same target, with a separate connection.
func (n *Node) Another() *Node { return &Node{Kind: n.Kind, Target: n.Target, Spare: n.Spare} }

func (n *Node) connect() (err error) {
	t := &n.Target
	if n.Conn, err = client.Dial(t); err != nil {
		return n.Broken(err)
	}
	_, err = n.Exchange("PING")
	code, _, _ := strings.Cut(Refusal(err), " ")
	switch {
	case err != nil && code == "":
		return err
	case code != "NOAUTH" && code != "NOPERM" && (t.User == "" || n.Kind == "sentinel"):
		return nil
	case !t.Auth:
		n.Close()
		return LoginError{retry.Finalf("%s wants a password: set %s", n, n.passwordVariable())}
	}
	if err = n.logIn(t.Password); Refusal(err) != "" && n.Spare != "" {
		err = n.logIn(n.Spare)
	}
	if Refusal(err) != "" {
		n.Close()
		return LoginError{retry.Finalf("%w Check %s and --user", err, n.passwordVariable())}
	}
	n.LoggedIn = true
	return err
}

func (n *Node) passwordVariable() string {
	if n.Kind == "sentinel" {
		return "VALKEYCLI_SENTINEL_AUTH"
	}
	return "VALKEYCLI_AUTH"
}

func (n *Node) logIn(password string) error {
	args := []string{"AUTH", password}
	if n.Target.User != "" {
		args = []string{"AUTH", n.Target.User, password}
	}
	_, err := n.Exchange(args...)
	return err
}

// Do sends a command, connecting first if necessary. An error reply becomes a RefusalError, whose text omits the
// arguments, as they may be secret.
func (n *Node) Do(args ...string) (resp.Value, error) {
	if n.Conn == nil {
		if err := n.connect(); err != nil {
			return resp.Value{}, err
		}
	}
	return n.Exchange(args...)
}

// Repeatable is like Do, for a command that is safe to send twice. It retries once if an existing connection turns out
// to be closed, since sentinels kill client connections during a failover.
func (n *Node) Repeatable(args ...string) (resp.Value, error) {
	wasConnected := n.Conn != nil
	v, err := n.Do(args...)
	if wasConnected && n.Conn == nil {
		return n.Do(args...)
	}
	return v, err
}

// Order sends a command that is safe to repeat, as [Node.Repeatable] does, and discards the reply.
func (n *Node) Order(args ...string) error {
	_, err := n.Repeatable(args...)
	return err
}

// Exchange is like Do, but needs an open connection, and so keeps its state, such as the selected database.
func (n *Node) Exchange(args ...string) (v resp.Value, err error) {
	patience := cmp.Or(n.Patience, AnswerMax)
	if n.Suspect && args[0] == "PING" {
		patience = SuspectMax
	}
	if err = n.Conn.SetDeadline(time.Now().Add(patience)); err == nil {
		v, err = n.Conn.Do(args...)
	}
	if err != nil {
		return v, n.Broken(err)
	}
	n.Suspect = false
	if !v.IsError() {
		return v, nil
	}
	what := args[0]
	containers := []string{"ACL", "CLIENT", "CLUSTER", "CONFIG", "LOADRDB", "MODULE", "SENTINEL", "SETASIDE", "SLOTMAP"}
	if slices.Contains(containers, what) {
		what += " " + args[1]
	}
	text, _, _ := strings.Cut(sentinels.Word(v), ", with args beginning")
	err = RefusalError{n, what, text}
	if strings.HasPrefix(text, "NOPERM") || client.UnknownCommand.In(text) {
		err = retry.Final(err)
	}
	return v, err
}

// Record runs a repeatable command whose reply alternates names and values.
func (n *Node) Record(args ...string) (sentinels.Row, error) {
	v, err := n.Repeatable(args...)
	return sentinels.Fields(v), err
}

// Refresh updates n.Info from INFO.
func (n *Node) Refresh() error {
	v, err := n.Repeatable("INFO")
	if err == nil {
		n.Info = sentinels.Info(v)
	}
	return err
}

// Directive returns the unaltered value of a configuration directive. known is false if the server has no such
// directive.
func (n *Node) Directive(name string) (value string, known bool, err error) {
	v, err := n.Repeatable("CONFIG", "GET", name)
	if len(v.Elems) != 2 || !strings.EqualFold(v.Elems[0].Str, name) {
		return "", false, err
	}
	return v.Elems[1].Str, true, nil
}

// Knows reports whether the node has a command, such as sentinel|pause.
func (n *Node) Knows(command string) (bool, error) {
	v, err := n.Repeatable("COMMAND", "INFO", command)
	return len(v.Elems) == 1 && len(v.Elems[0].Elems) > 0, err
}

// OtherClients returns the parsed lines of CLIENT LIST, except that of this connection.
func (n *Node) OtherClients() (clients []sentinels.Row, err error) {
	own, err := n.Repeatable("CLIENT", "ID")
	if err != nil {
		return nil, err
	}
	list, err := n.Do("CLIENT", "LIST")
	for line := range strings.Lines(list.Str) {
		c := sentinels.Row{}
		for field := range strings.FieldsSeq(line) {
			name, value, _ := strings.Cut(field, "=")
			c[name] = value
		}
		if err == nil && c.Int("id") != own.Int {
			clients = append(clients, c)
		}
	}
	return clients, err
}

// Each calls do for each node in turn, and stops at the first error.
func Each(nodes []*Node, do func(*Node) error) error {
	for _, n := range nodes {
		if err := do(n); err != nil {
			return err
		}
	}
	return nil
}

// Addresses lists the addresses of nodes for a message.
func Addresses(nodes []*Node) string {
	list := make([]string, len(nodes))
	for i, n := range nodes {
		list[i] = n.Target.Address()
	}
	return strings.Join(list, ", ")
}

// IsSilent reports whether the node fails to answer a PING. A refusal is an answer.
func (n *Node) IsSilent() bool {
	err := n.Order("PING")
	lockedOut := retry.IsFinal(err)
	return err != nil && Refusal(err) == "" && !lockedOut
}

// Followers returns the online replicas in a server's INFO, without clients that only fetch a dump.
func (n *Node) Followers() []sentinels.Row {
	return slices.DeleteFunc(n.Info.Replicas(), func(r sentinels.Row) bool {
		return r["state"] != "online" || r.Int("port") == 0
	})
}

// CountedMemory returns the memory use that n compares with maxmemory.
func (n *Node) CountedMemory() int64 {
	return n.Info.Int("used_memory") - n.Info.Int("mem_not_counted_for_evict")
}

// SparesDatabases reports whether the last INFO is that of a server whose evictable-databases is not all.
func (n *Node) SparesDatabases() bool { return n.Info["mem_unevictable"] != "" }

// Unevictable returns the part of CountedMemory that n is known to be unable to evict.
func (n *Node) Unevictable() int64 {
	if n.Info["maxmemory_policy"] == "noeviction" {
		return n.CountedMemory()
	}
	return n.Info.Int("mem_unevictable")
}

// HasSlots reports whether the last INFO is that of a node of a cluster.
func (n *Node) HasSlots() bool { return n.Info["cluster_enabled"] == "1" || n.Info["shard_id"] != "" }
