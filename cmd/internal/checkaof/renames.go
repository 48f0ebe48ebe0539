package checkaof

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server"
)

// renames is the value of --rename-command, which may be repeated.
type renames []configs.Rename

// Set adds one OLD=NEW.
func (r *renames) Set(text string) error {
	from, to, _ := strings.Cut(text, "=")
	if from == "" || to == "" {
		return errors.New("it takes OLD=NEW, such as FLUSHALL=wipe")
	}
	*r = append(*r, configs.Rename{From: from, To: to})
	return nil
}

// String is empty, since the flag has no default.
func (*renames) String() string { return "" }

// unknownMax is how many unknown commands a warning names.
const unknownMax = 10

// commandNames resolves the names of an AOF's commands. A server logs each under the name that the client has used.
type commandNames struct {
	catalog *command.Catalog
	// unknown lists the names that could not be resolved, in lower case. Any of them may be a flush.
	unknown []string
	buf     []byte
}

func newCommandNames(renamed renames) (*commandNames, error) {
	table, err := server.RecoveryCommands()
	if err != nil {
		return nil, err
	}
	for _, r := range renamed {
		if err := table.Rename(r.From, r.To); err != nil {
			return nil, fmt.Errorf("--rename-command %s=%s: %w", r.From, r.To, err)
		}
	}
	return &commandNames{catalog: &table.Catalog}, nil
}

// declared is an aof.DeclaredName. Its result is valid until the next call.
func (n *commandNames) declared(logged []byte) []byte {
	if d, known := n.catalog.Find([][]byte{logged}); known {
		n.buf = append(n.buf[:0], d.Name...)
		return n.buf
	}
	if name := strings.ToLower(string(logged)); len(n.unknown) < unknownMax && !slices.Contains(n.unknown, name) {
		n.unknown = append(n.unknown, name)
	}
	return logged
}
