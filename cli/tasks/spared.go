package tasks

import (
	"fmt"

	"valkey/cli/remote"
	"valkey/configs"
)

// This file keeps a task from bringing keys that are spared from eviction to a server that does not spare them.

// evictableAt returns n's evictable-databases. It asks only if the last INFO shows that the list is not all.
func evictableAt(n *remote.Node) (configs.DatabaseList, error) {
	if !n.SparesDatabases() {
		return nil, nil
	}
	value, _, err := n.Directive("evictable-databases")
	if err != nil {
		return nil, err
	}
	return configs.ParseDatabaseList([]string{value})
}

// checkStaySpared fails if a target could evict keys that source spares. A replica counts, since it may be promoted.
// So does a server that evicts nothing yet, since the list is what lets an operator change the policy safely.
func checkStaySpared(source *remote.Node, targets []*remote.Node, remedy string) error {
	own, err := evictableAt(source)
	if !source.SparesDatabases() || err != nil && remote.Refusal(err) == "" {
		return err
	}
	return remote.Each(targets, func(n *remote.Node) error {
		if err := n.Refresh(); err != nil {
			return err
		}
		list, err := evictableAt(n)
		switch {
		case err != nil && remote.Refusal(err) == "":
			return err
		case err != nil || list != nil && own.Covers(list): // Without CONFIG, INFO shows only that there is a list.
			return nil
		}
		return fmt.Errorf("%s could evict keys that %s spares, since its evictable-databases is in effect %q: %s", n,
			source, list, remedy)
	})
}
