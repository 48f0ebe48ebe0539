package tasks

import (
	"context"
	"fmt"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/retry"
)

// awaitLog waits until n has no AOF rewrite running or scheduled. Until then, a restart could load older data.
func awaitLog(ctx context.Context, w *waiter, n *remote.Node) error {
	return w.until(ctx, func() error {
		switch err := n.Refresh(); {
		case err != nil:
			return err
		case n.Info["aof_enabled"] != "1":
			return nil
		case n.Info["aof_rewrite_in_progress"] != "1" && n.Info["aof_last_bgrewrite_status"] != "ok":
			return retry.Finalf("%s cannot write its AOF: check its disk, and see its log", n)
		case n.Info["aof_rewrite_in_progress"] == "1", n.Info["aof_rewrite_scheduled"] == "1":
			return fmt.Errorf("%s is rewriting its AOF", n)
		}
		return nil
	})
}

// writeFiles waits until n's AOF and dump hold its current data, running BGSAVE if needed. It saves no dump on a server
// that keeps none.
func writeFiles(ctx context.Context, w *waiter, n *remote.Node) error {
	if err := awaitLog(ctx, w, n); err != nil {
		return err
	}
	points, _, err := n.Directive("save")
	withoutConfig := remote.Refusal(err) != "" // If CONFIG is refused, save anyway: a stale dump would be worse.
	if keepsDump := points != "" || n.Info.Int("rdb_saves") > 0 || withoutConfig; !keepsDump {
		return err
	}
	begun := false
	return w.until(ctx, func() error {
		switch err := n.Refresh(); {
		case err != nil:
			return err
		case n.Info["rdb_bgsave_in_progress"] == "1":
			return fmt.Errorf("%s is saving its dump", n)
		case begun && n.Info["rdb_last_bgsave_status"] != "ok":
			return retry.Finalf("%s cannot save its dump: check its disk, and see its log", n)
		case begun, n.Info["rdb_changes_since_last_save"] == "0":
			return nil
		}
		_, err := n.Do("BGSAVE")
		if err != nil && !client.SnapshotRunning.In(remote.Refusal(err)) {
			return retry.Final(err)
		}
		begun = err == nil
		return fmt.Errorf("%s is saving its dump", n)
	})
}
