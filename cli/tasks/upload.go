package tasks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

// partBytes stays below the smallest proto-max-bulk-len, and below what the log of large requests takes note of.
const partBytes = 512 << 10

// upload is the part of a restore that one primary and its replicas take. Until the commit of LOADRDB nothing has
// changed. The end of the connection drops the file, and allows writes again.
type upload struct {
	*runner
	fleet    *fleet
	input    *input
	replaced string // This file gets the present data.

	canStage bool // The primary knows LOADRDB STAGE.
	staged   bool // The file waits on the primary's disk, and is loaded when the present data has gone.

	owner  *node // This is the primary, over the connection that owns the upload; nil before and after it.
	status sentinels.Row
	heldAt streamPosition // The primary's data ends here while writes are held back.

	laggards []laggard // These replicas lacked the restored data at the last look.
}

// prepare says why the servers could not take the file, and chooses the way.
func (u *upload) prepare() error {
	primary := u.fleet.primary
	if err := primary.order("PING"); strings.HasPrefix(refusal(err), "MISCONF") { // Replicas get the same answer.
		return fmt.Errorf("%s cannot write its files, and its replicas could not take the new data: see its log", primary)
	}
	switch known, err := primary.knows("loadrdb"); {
	case err != nil:
		return err
	case !known:
		return fmt.Errorf("%s has no LOADRDB, like Valkey's server and ours up to 0.3.0: upgrade it, or restore by hand",
			primary)
	}
	fits, err := primary.repeatable("LOADRDB", "FITS", strconv.FormatInt(u.input.memory(), 10))
	u.canStage = err == nil
	u.staged = u.inPlace || u.canStage && fits.Int == 0
	switch {
	case err != nil && !lacksStep(err):
		return err
	case !u.canStage && (u.staged || primary.info["cluster_enabled"] == "1"):
		return fmt.Errorf("%s is of release 0.4.0, which restores neither in place nor in a cluster: upgrade it", primary)
	}
	modules, err := moduleNames(primary)
	if err != nil {
		return err
	}
	if err := each(u.fleet.servers(), func(n *node) error { return u.checkServer(n, modules) }); err != nil {
		return err
	}
	return u.checkDisks()
}

// lacksStep reports whether an error is that of release 0.4.0, whose LOADRDB knows neither FITS nor STAGE.
func lacksStep(err error) bool { return client.BadSyntax.In(refusal(err)) }

// checkServer says why a server could not hold the file, given the modules of the primary.
func (u *upload) checkServer(n *node, modules map[string]bool) error {
	if has := databasesOf(n); has > 0 && has < int64(u.input.Databases) {
		return fmt.Errorf("the file needs %d databases, and %s has %d", u.input.Databases, n, has)
	}
	own, err := moduleNames(n)
	for name := range modules {
		if err == nil && !own[name] {
			return fmt.Errorf("%s lacks the primary's module %s", n, name)
		}
	}
	return err
}

// databasesOf returns the number of a server's databases. Where CONFIG is switched off it is 0, and the load tells.
func databasesOf(n *node) int64 {
	has, _ := n.record("CONFIG", "GET", "*databases")
	switch {
	case n.info["shard_state"] != "": // A node of a strict cluster keeps those of the fleet that it may have been.
		return max(has.Int("databases"), has.Int("cluster-databases"))
	case n.info["cluster_enabled"] == "1":
		return has.Int("cluster-databases")
	}
	return has.Int("databases")
}

// diskNeed is what a server writes beside its present files. The file's size stands for that of the data.
func (u *upload) diskNeed(n *node, _ int64) int64 {
	needed := u.input.Bytes
	if n == u.fleet.primary && u.staged && u.owner == nil {
		needed += u.input.Bytes // The file itself is going to wait there.
	}
	if n.info["aof_enabled"] != "1" {
		return needed
	}
	// The second of an AOF and a dump can use the room that the replacement of the first has freed.
	if points, _, _ := n.directive("save"); points != "" { // CONFIG may be switched off.
		needed += max(u.input.Bytes-n.info.Int("aof_current_size"), 0)
	}
	return needed
}

// checkDisks says which servers could not write the new data.
func (u *upload) checkDisks() error {
	short, err := u.shortDisks(u.fleet.servers(), spaceForData, u.diskNeed)
	if short == "" {
		return err
	}
	if note := noteSetAside(u.fleet.servers()); note != "" {
		short += "\n" + note
	}
	return fmt.Errorf("the new data does not fit on every disk:%s\nmake room, or stop a replica to leave it out", short)
}

func moduleNames(server *node) (map[string]bool, error) {
	v, err := server.repeatable("INFO", "modules")
	names := map[string]bool{}
	for name := range strings.FieldsSeq(sentinels.Modules(v)) {
		names[name] = true
	}
	return names, err
}

func keysOf(server *node) (keys int64) {
	for name, value := range server.info {
		if count, ok := strings.CutPrefix(value, "keys="); ok && strings.HasPrefix(name, "db") {
			count, _, _ = strings.Cut(count, ",")
			n, _ := strconv.ParseInt(count, 10, 64) // it is only shown
			keys += n
		}
	}
	return keys
}

// send is a step of the upload. A new connection would be another client.
func (u *upload) send(args ...string) (resp.Value, error) {
	if u.owner.conn == nil {
		return resp.Value{}, fmt.Errorf("%s has closed the connection", u.owner)
	}
	return u.owner.do(append([]string{"LOADRDB"}, args...)...)
}

// refresh renews the status, which also keeps the upload alive.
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
	return u.await(ctx, func() error {
		switch err := u.refresh(); {
		case err != nil:
			return finalError{err}
		case u.status["state"] == state:
			return nil
		case u.staged && u.status["state"] == "loading":
			return fmt.Errorf("%s is checking the file", u.owner)
		}
		return fmt.Errorf("%s has loaded %s", u.owner, counted(u.status.Int("keys"), "key"))
	})
}

// inPlaceCost is what the operator has to know of that way.
const inPlaceCost = "drops its data before it loads the file, and serves nothing meanwhile"

// load brings the file to the primary. The plan rests on an estimate, so the room beside the data may run out.
func (u *upload) load(ctx context.Context) error {
	err := u.transfer(ctx)
	if u.staged || !u.canStage || !client.NoRoomBeside.In(refusal(err)) {
		return err
	}
	u.end()
	u.say("Note: the file does not fit beside the data. In place, %s %s", u.fleet.primary, inPlaceCost)
	if err := u.confirm(ctx, "Replace the data in place?"); err != nil {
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
	u.owner = u.fleet.primary.another()
	if _, err := u.owner.do("LOADRDB", step, strconv.FormatInt(u.input.Bytes, 10)); err != nil {
		return err
	}
	from := &meter{r: u.runner, ctx: ctx, from: whole(u.input.file), verb: "sent"}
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
	return u.await(ctx, func() error {
		switch taken, err := u.send("APPEND", part); {
		case err != nil:
			return finalError{err}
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
	err := u.fleet.primary.refresh()
	u.heldAt = positionOf(u.fleet.primary)
	return err
}

func (u *upload) awaitCommit(ctx context.Context) error {
	err := u.awaitState(ctx, "committed")
	if warning := u.status["warning"]; err == nil && warning != "" {
		u.say("Note: %s", warning)
	}
	return err
}

func (u *upload) copyPrimary(ctx context.Context) error {
	d, err := newDraft(u.replaced)
	if err != nil {
		return err
	}
	defer d.drop()
	if err := u.fetch(ctx, u.fleet.primary, d); err != nil {
		return err
	}
	copied, err := u.verify(ctx, d.Name(), d)
	if err != nil {
		return err
	}
	if len(u.fleet.replicas) > 0 { // or the copy itself may have begun a history
		if err := copied.reaches(u.heldAt); err != nil {
			return err
		}
	}
	return d.install()
}

func (u *upload) saveOnReplicas(ctx context.Context) error {
	return each(u.fleet.replicas, func(n *node) error { return u.writeFiles(ctx, n) })
}

func (u *upload) end() {
	if u.owner != nil {
		_, _ = u.send("END") // Closing does the same, a moment later.
		u.owner.close()
		u.owner = nil
	}
}
