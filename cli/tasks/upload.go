package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// partBytes is the size of each LOADRDB APPEND. It is below the smallest proto-max-bulk-len, and below the threshold of
// the log of large requests.
const partBytes = 512 << 10

// upload is the part of a restore that concerns one primary and its replicas. Nothing changes until LOADRDB COMMIT. If
// the upload's connection closes, the primary discards the file and accepts writes again.
type upload struct {
	*runner
	shard *shard
	// fleet is the shard as it was when the upload began, and slots are those for which input was cut.
	fleet *fleet
	slots slot.Set
	input *dumps.Input

	// canStage is set if the primary supports LOADRDB STAGE.
	canStage bool
	// staged selects a restore in place: the file waits on the primary's disk, and is loaded after the current data has
	// been dropped.
	staged bool

	// owner is the dedicated connection to the primary that owns the upload. It is nil before and after the upload.
	owner  *remote.Node
	status sentinels.Row
	// heldAt is the primary's replication position while the restore keeps clients from writing.
	heldAt dumps.Position

	// laggards lists the replicas that lacked the restored data at the last check.
	laggards []laggard
}

// prepare checks that the servers can take the file, and decides whether to restore in place.
func (u *upload) prepare() error {
	primary := u.fleet.primary
	// If the primary answers MISCONF, its replicas would get that error too, and could not sync.
	if err := primary.Order("PING"); strings.HasPrefix(remote.Refusal(err), "MISCONF") {
		return fmt.Errorf("%s cannot write its files, and its replicas could not take the new data: see its log", primary)
	}
	switch known, err := primary.Knows("loadrdb"); {
	case err != nil:
		return err
	case !known:
		return fmt.Errorf("%s has no LOADRDB, like Valkey's server and ours up to 0.3.0: upgrade it, or restore by hand",
			primary)
	}
	fits, err := primary.Repeatable("LOADRDB", "FITS", strconv.FormatInt(u.input.Memory(), 10))
	u.canStage = err == nil
	u.staged = u.opts.inPlace || u.canStage && fits.Int == 0
	switch {
	case err != nil && !lacksStep(err):
		return err
	case !u.canStage && (u.staged || primary.Info["cluster_enabled"] == "1"):
		return fmt.Errorf("%s is of release 0.4.0, which restores neither in place nor in a cluster: upgrade it", primary)
	}
	if err := cmp.Or(every(u.fleet.servers(), u.checkDatabases), checkModules(primary, u.fleet.replicas)); err != nil {
		return err
	}
	return u.checkDisks()
}

// lacksStep reports whether an error is that of release 0.4.0, whose LOADRDB knows neither FITS nor STAGE.
func lacksStep(err error) bool { return client.BadSyntax.In(remote.Refusal(err)) }

// checkDatabases fails if n has too few databases for the file.
func (u *upload) checkDatabases(n *remote.Node) error {
	if has := databasesOf(n); has > 0 && has < int64(u.input.Databases) {
		return fmt.Errorf("the file needs %d databases, and %s has %d", u.input.Databases, n, has)
	}
	return nil
}

// databasesOf returns n's number of databases. It returns 0 if CONFIG is disabled, in which case the load itself
// detects a shortage.
func databasesOf(n *remote.Node) int64 {
	has, _ := n.Record("CONFIG", "GET", "*databases")
	switch {
	case n.Info["shard_state"] != "":
		// A node of a strict cluster may once have been a standalone server, and keeps the databases it had then.
		return max(has.Int("databases"), has.Int("cluster-databases"))
	case n.Info["cluster_enabled"] == "1":
		return has.Int("cluster-databases")
	}
	return has.Int("databases")
}

// diskNeed returns how many bytes n will write in addition to its current files. It uses the dump's size as the size of
// the data.
func (u *upload) diskNeed(n *remote.Node, _ int64) int64 {
	needed := u.input.Bytes
	if n == u.fleet.primary && u.staged && u.owner == nil {
		needed += u.input.Bytes // The staged file needs space too.
	}
	if n.Info["aof_enabled"] != "1" {
		return needed
	}
	// With both an AOF and a dump, the second file can reuse the space that replacing the first has freed.
	if points, _, _ := n.Directive("save"); points != "" { // CONFIG may be switched off.
		needed += max(u.input.Bytes-n.Info.Int("aof_current_size"), 0)
	}
	return needed
}

// checkDisks fails with a list of the servers that lack the disk space for the new data.
func (u *upload) checkDisks() error {
	short, err := shortDisks(u.runner, u.fleet.servers(), spaceForData, u.diskNeed)
	if short == "" {
		return err
	}
	if note := noteSetAside(u.fleet.servers()); note != "" {
		short += "\n" + note
	}
	return fmt.Errorf("the new data does not fit on every disk:%s\nmake room, or stop a replica to leave it out", short)
}

func keysOf(server *remote.Node) (keys int64) {
	for _, n := range preflight.DatabasesWithKeys(server) {
		keys += n
	}
	return keys
}

// send runs a LOADRDB subcommand on the upload's connection. It never reconnects, since a new connection would not own
// the upload.
func (u *upload) send(args ...string) (resp.Value, error) {
	if u.owner.Conn == nil {
		return resp.Value{}, fmt.Errorf("%s has closed the connection", u.owner)
	}
	return u.owner.Do(append([]string{"LOADRDB"}, args...)...)
}

// refresh updates u.status from LOADRDB STATUS, which also keeps the upload alive.
func (u *upload) refresh() error {
	if u.owner == nil {
		return nil
	}
	v, err := u.send("STATUS")
	if err == nil {
		u.status = sentinels.Fields(v)
	}
	return err
}

func (u *upload) awaitState(ctx context.Context, state string) error {
	return u.wait.until(ctx, func() error {
		switch err := u.refresh(); {
		case err != nil:
			return retry.Final(err)
		case u.status["state"] == state:
			return nil
		case u.staged && u.status["state"] == "loading":
			return fmt.Errorf("%s is checking the file", u.owner)
		}
		return fmt.Errorf("%s has loaded %s", u.owner, report.Count(u.status.Int("keys"), "key"))
	})
}

// inPlaceCost tells the operator what the primary does in a restore in place.
const inPlaceCost = "drops its data before it loads the file, and serves nothing meanwhile"

// load sends the file to the primary. The plan relies on a memory estimate, so the file may turn out not to fit beside
// the current data. load then asks the operator, and retries in place, dropping the current data first.
func (u *upload) load(ctx context.Context) error {
	err := u.transfer(ctx)
	if u.staged || !u.canStage || !client.NoRoomBeside.In(remote.Refusal(err)) {
		return err
	}
	u.end()
	u.ui.Say("Note: the file does not fit beside the data. In place, %s %s", u.fleet.primary, inPlaceCost)
	if err := u.ui.Confirm(ctx, "Replace the data in place?"); err != nil {
		return err
	}
	u.staged = true
	return u.transfer(ctx)
}

func (u *upload) transfer(ctx context.Context) error {
	step := "BEGIN"
	if u.staged {
		step = "STAGE"
	}
	u.owner = u.fleet.primary.Another()
	if _, err := u.owner.Do("LOADRDB", step, strconv.FormatInt(u.input.Bytes, 10)); err != nil {
		return err
	}
	from := u.ui.Meter(ctx, dumps.Whole(u.input.File), "sent")
	part := make([]byte, partBytes)
	for left := u.input.Bytes; left > 0; left -= int64(len(part)) {
		part = part[:min(left, partBytes)]
		if _, err := io.ReadFull(from, part); err != nil {
			return err
		}
		if err := u.sendPart(ctx, string(part)); err != nil {
			return err
		}
	}
	return u.awaitState(ctx, "loaded")
}

func (u *upload) sendPart(ctx context.Context, part string) error {
	return u.wait.until(ctx, func() error {
		switch taken, err := u.send("APPEND", part); {
		case err != nil:
			return retry.Final(err)
		case taken.Int != 1:
			return errors.New("the primary is loading earlier parts")
		}
		return nil
	})
}

func (u *upload) holdWrites(context.Context) error {
	if _, err := u.send("HOLD"); err != nil {
		return err
	}
	err := u.fleet.primary.Refresh()
	u.heldAt = dumps.PositionOf(u.fleet.primary)
	return err
}

func (u *upload) awaitCommit(ctx context.Context) error {
	err := u.awaitState(ctx, "committed")
	if warning := u.status["warning"]; err == nil && warning != "" {
		u.ui.Say("Note: %s", warning)
	}
	return err
}

func (u *upload) saveOnReplicas(ctx context.Context) error {
	return remote.Each(u.fleet.replicas, func(n *remote.Node) error { return writeFiles(ctx, u.wait, n) })
}

func (u *upload) end() {
	if u.owner != nil {
		_, _ = u.send("END") // If this fails, closing the connection has the same effect a moment later.
		u.owner.Close()
		u.owner = nil
	}
}
