package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

// answerMax is how long a node may take to answer a command.
const answerMax = 10 * time.Second

// suspectMax is the shorter timeout for the first PING to a node that is suspected to be down.
const suspectMax = 2 * time.Second

// node is a client for one server or sentinel. It connects on first use, and reconnects after an error.
type node struct {
	kind   string
	target client.Target
	// spare is a second password to try if the target's is refused, or "".
	spare string
	conn  *client.Conn

	// patience, if not 0, replaces answerMax as the command timeout.
	patience time.Duration
	// suspect is set if the node has failed, or was reported down, since its last reply.
	suspect bool
	// absence is the reason why the task leaves the node out, if it does.
	absence string

	// deniesProbe is set if the task's user may not send the test write that checks the service.
	deniesProbe bool

	// loggedIn is set once the node has required a login.
	loggedIn bool
	// info is a server's last INFO; see refresh.
	info sentinels.Row
}

func (n *node) String() string { return n.kind + " " + n.target.Address() }

// refusalError is an error reply.
type refusalError struct {
	node *node
	what string
	text string
}

func (e refusalError) Error() string { return fmt.Sprintf("%s refuses %s: %s", e.node, e.what, e.text) }

// refusal returns the text of the error reply in err, or "" if err is not a refusalError.
func refusal(err error) string {
	e, _ := errors.AsType[refusalError](err)
	return e.text
}

// loginError reports that a node requires a password, and that the task has none or a wrong one.
type loginError struct{ error }

func (e loginError) Unwrap() error { return e.error }

func (n *node) broken(err error) error {
	n.close()
	n.suspect = true
	return fmt.Errorf("%s: %s", n, client.Explain(err))
}

func (n *node) close() {
	if n.conn != nil {
		_ = n.conn.Close() // No request is in flight.
		n.conn = nil
	}
}

// another returns a new node for the same target, with a separate connection.
func (n *node) another() *node { return &node{kind: n.kind, target: n.target, spare: n.spare} }

func (n *node) connect() (err error) {
	t := &n.target
	if n.conn, err = client.Dial(t); err != nil {
		return n.broken(err)
	}
	_, err = n.exchange("PING")
	code, _, _ := strings.Cut(refusal(err), " ")
	switch {
	case err != nil && code == "":
		return err
	case code != "NOAUTH" && code != "NOPERM" && (t.User == "" || n.kind == "sentinel"):
		return nil
	case !t.Auth:
		n.close()
		return loginError{final("%s wants a password: set %s", n, n.passwordVariable())}
	}
	if err = n.logIn(t.Password); refusal(err) != "" && n.spare != "" {
		err = n.logIn(n.spare)
	}
	if refusal(err) != "" {
		n.close()
		return loginError{final("%w Check %s and --user", err, n.passwordVariable())}
	}
	n.loggedIn = true
	return err
}

func (n *node) passwordVariable() string {
	if n.kind == "sentinel" {
		return "VALKEYCLI_SENTINEL_AUTH"
	}
	return "VALKEYCLI_AUTH"
}

func (n *node) logIn(password string) error {
	args := []string{"AUTH", password}
	if n.target.User != "" {
		args = []string{"AUTH", n.target.User, password}
	}
	_, err := n.exchange(args...)
	return err
}

// do sends a command, connecting first if necessary. An error reply becomes a refusalError, whose text omits the
// arguments, as they may be secret.
func (n *node) do(args ...string) (resp.Value, error) {
	if n.conn == nil {
		if err := n.connect(); err != nil {
			return resp.Value{}, err
		}
	}
	return n.exchange(args...)
}

// repeatable is like do, for a command that is safe to send twice. It retries once if an existing connection turns out
// to be closed, since sentinels kill client connections during a failover.
func (n *node) repeatable(args ...string) (resp.Value, error) {
	wasConnected := n.conn != nil
	v, err := n.do(args...)
	if wasConnected && n.conn == nil {
		return n.do(args...)
	}
	return v, err
}

// order sends a command that is safe to repeat, as [node.repeatable] does, and discards the reply.
func (n *node) order(args ...string) error {
	_, err := n.repeatable(args...)
	return err
}

func (n *node) exchange(args ...string) (v resp.Value, err error) {
	patience := cmp.Or(n.patience, answerMax)
	if n.suspect && args[0] == "PING" {
		patience = suspectMax
	}
	if err = n.conn.SetDeadline(time.Now().Add(patience)); err == nil {
		v, err = n.conn.Do(args...)
	}
	if err != nil {
		return v, n.broken(err)
	}
	n.suspect = false
	if !v.IsError() {
		return v, nil
	}
	what := args[0]
	containers := []string{"ACL", "CLIENT", "CLUSTER", "CONFIG", "LOADRDB", "MODULE", "SENTINEL", "SETASIDE", "SLOTMAP"}
	if slices.Contains(containers, what) {
		what += " " + args[1]
	}
	text, _, _ := strings.Cut(sentinels.Word(v), ", with args beginning")
	err = refusalError{n, what, text}
	if strings.HasPrefix(text, "NOPERM") || client.UnknownCommand.In(text) {
		err = finalError{err}
	}
	return v, err
}

// record runs a repeatable command whose reply alternates names and values.
func (n *node) record(args ...string) (sentinels.Row, error) {
	v, err := n.repeatable(args...)
	return sentinels.Fields(v), err
}

// refresh updates n.info from INFO.
func (n *node) refresh() error {
	v, err := n.repeatable("INFO")
	if err == nil {
		n.info = sentinels.Info(v)
	}
	return err
}

// directive returns the unaltered value of a configuration directive. known is false if the server has no such
// directive.
func (n *node) directive(name string) (value string, known bool, err error) {
	v, err := n.repeatable("CONFIG", "GET", name)
	if len(v.Elems) != 2 || !strings.EqualFold(v.Elems[0].Str, name) {
		return "", false, err
	}
	return v.Elems[1].Str, true, nil
}

// knows reports whether the node has a command, such as sentinel|pause.
func (n *node) knows(command string) (bool, error) {
	v, err := n.repeatable("COMMAND", "INFO", command)
	return len(v.Elems) == 1 && len(v.Elems[0].Elems) > 0, err
}

// otherClients returns the parsed lines of CLIENT LIST, except that of this connection.
func (n *node) otherClients() (clients []sentinels.Row, err error) {
	own, err := n.repeatable("CLIENT", "ID")
	if err != nil {
		return nil, err
	}
	list, err := n.do("CLIENT", "LIST")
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

// each calls do for each node in turn, and stops at the first error.
func each(nodes []*node, do func(*node) error) error {
	for _, n := range nodes {
		if err := do(n); err != nil {
			return err
		}
	}
	return nil
}

func addresses(nodes []*node) string {
	list := make([]string, len(nodes))
	for i, n := range nodes {
		list[i] = n.target.Address()
	}
	return strings.Join(list, ", ")
}
