package tasks

import (
	"context"
	"fmt"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// findPrimary waits until the sentinels name a primary that a new server can replicate, and returns it as "host port"
// for replicaof.
func (a *automation) findPrimary(ctx context.Context) (found string, err error) {
	if a.name == "" {
		if a.name, err = a.dir.only(); err != nil {
			return "", err
		}
	}
	var founder *remote.Node
	if a.opts.founder != "" {
		if founder, err = a.dir.serverAt(a.opts.founder); err != nil {
			return "", err
		}
	}
	err = a.wait.until(ctx, func() error {
		all, err := askWitnesses(a.dir, a.name)
		if err != nil {
			return err
		}
		f := &fleet{name: a.name, view: all[0], primary: a.dir.server(all[0].record)}
		found = f.record["ip"] + " " + f.record["port"]
		if f.primary == founder {
			return a.checkNoData(founder)
		}
		return f.checkPrimary()
	})
	return found, err
}

// checkNoData fails if the sentinels name founder, an empty server that would begin a new fleet, as the primary while
// another declared server has data. That means that founder has lost its disk, and the sentinels have yet to replace
// it. A server that does not answer counts as empty, because new servers wait in this task before they listen.
func (a *automation) checkNoData(founder *remote.Node) error {
	for _, n := range a.declared {
		if n == founder {
			continue
		}
		switch err := n.Refresh(); {
		case remote.Refusal(err) != "":
			return err
		case err == nil && hasHistory(n.Info):
			return fmt.Errorf("the sentinels name the new %s as the primary, but %s has data", founder, n)
		}
	}
	return nil
}

// hasHistory reports whether a server has keys, is a primary, is loading, or has ever replicated.
func hasHistory(info sentinels.Row) bool {
	for field, value := range info {
		if strings.HasPrefix(field, "db") && strings.HasPrefix(value, "keys=") {
			return true
		}
	}
	return info["role"] == "master" || info["loading"] == "1" || info.Int("master_repl_offset") > 0
}
