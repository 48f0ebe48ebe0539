package tasks

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/retry"
)

// account is an ACL user whose password rotate-password changes, either on the servers or on the sentinels.
type account struct {
	*runner
	where string
	// nodes lists primaries before their replicas.
	nodes    []*remote.Node
	name     string
	password string
	// others is the highest number of passwords, apart from the new one, that the user has on any node.
	others int
}

// newAccount reads the user's passwords on nodes. It fails if the password could not be changed without locking out
// clients.
func newAccount(r *runner, where string, nodes []*remote.Node, password string) (*account, error) {
	a := &account{runner: r, where: where, nodes: nodes, name: r.opts.user, password: password}
	if a.name == "" {
		a.name = "default"
		if n := nodes[0]; n.LoggedIn && n.Target.User != "" {
			a.name = n.Target.User
		}
	}
	return a, remote.Each(nodes, func(n *remote.Node) error {
		hashes, err := a.hashes(n)
		if err != nil {
			return err
		}
		others := len(hashes)
		if slices.Contains(hashes, a.hash()) {
			others--
		} else if r.opts.finish {
			return fmt.Errorf("%s does not have this password yet: run rotate-password without --finish first", n)
		}
		a.others = max(a.others, others)
		return nil
	})
}

// checkDisks adds a note to p if a server may lack the space to save the user. It can check only the data disk, which
// may not be the one with the configuration files.
func (a *account) checkDisks(p *plan) error {
	const fileBytes = 64 << 10
	short, err := shortDisks(a.runner, a.nodes, spaceForAny, func(*remote.Node, int64) int64 { return fileBytes })
	if short != "" {
		p.note("the first step fails, and changes nothing, if a file is on a full disk:%s", short)
	}
	return err
}

// hash returns the SHA-256 of the new password, as ACL rules write it. The task sends the hash instead of the password
// wherever it can.
func (a *account) hash() string {
	sum := sha256.Sum256([]byte(a.password))
	return hex.EncodeToString(sum[:])
}

// hashes returns the user's password hashes on n. It fails if the user is missing or has nopass.
func (a *account) hashes(n *remote.Node) ([]string, error) {
	user, err := n.Record("ACL", "GETUSER", a.name)
	switch flags := strings.Fields(user["flags"]); {
	case err != nil:
		return nil, err
	case len(user) == 0:
		return nil, retry.Finalf("%s has no user %s", n, a.name)
	case slices.Contains(flags, "nopass"):
		return nil, retry.Finalf("on %s the user %s needs no password, and a first one would lock its clients out", n, a.name)
	}
	return strings.Fields(user["passwords"]), nil
}

// change applies ACL rules to the user on every node, waits until done accepts the node's hashes, and saves the change.
// A replica with replicate-acl refuses the rules, and gets them from its primary instead.
func (a *account) change(ctx context.Context, done func(hashes []string) bool, rules ...string) error {
	return remote.Each(a.nodes, func(n *remote.Node) error {
		err := n.Order(append([]string{"ACL", "SETUSER", a.name}, rules...)...)
		if err != nil && !strings.HasPrefix(remote.Refusal(err), "READONLY") {
			return err
		}
		if err := a.wait.settle(ctx, func() error {
			hashes, err := a.hashes(n)
			if err == nil && !done(hashes) {
				return fmt.Errorf("%s has replicate-acl, and has not got the change from its primary", n)
			}
			return err
		}); err != nil {
			return err
		}
		return saveUsers(n)
	})
}

func (a *account) addPassword(ctx context.Context) error {
	return a.change(ctx, func(hashes []string) bool { return slices.Contains(hashes, a.hash()) }, "#"+a.hash())
}

func (a *account) removeOthers(ctx context.Context) error {
	return a.change(ctx, func(hashes []string) bool { return slices.Equal(hashes, []string{a.hash()}) },
		"resetpass", "#"+a.hash())
}

// saveUsers makes n rewrite its configuration file, and its ACL file if it has one.
func saveUsers(n *remote.Node) error {
	if err := n.Order("ACL", "SAVE"); err != nil && !client.NoACLFile.In(remote.Refusal(err)) {
		return err
	}
	if n.Kind == "sentinel" {
		return n.Order("SENTINEL", "FLUSHCONFIG")
	}
	return n.Order("CONFIG", "REWRITE")
}
