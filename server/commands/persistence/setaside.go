package persistence

import (
	"context"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/setaside"
)

// SetAsideFiles is the part of the server that manages set-aside data: copies on disk of data that a full sync or a
// restart would otherwise have destroyed.
type SetAsideFiles interface {
	// SetAsideFolder returns the folder that holds the set-aside data. The caller must hold the engine lock.
	SetAsideFolder() setaside.Folder
	// ListSetAside rereads the folder of set-aside data, for INFO. It does not need the engine lock.
	ListSetAside() ([]setaside.Item, error)
}

// readBytesMax is the most that SETASIDE READ returns at once.
const readBytesMax = 1 << 20

const setAsideFlags = command.Admin | command.NoScript | command.NoMulti | command.Loading | command.Stale

// SetAside gives access to set-aside data: copies on disk of data that a full sync or a restart would have destroyed.
// `valkey-cli set-aside` uses it.
var SetAside = engine.Command{
	Spec: command.Spec{
		Name: "setaside", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "As that of the subcommand",
		Summary:    "Groups the commands on data that was set aside.",
		Arity:      -2,
	},
	Sub: []engine.Command{setAsideDelete, setAsideForecast, setAsideHelp, setAsideList, setAsideRead, setAsideReplaced},
}

var setAsideList = engine.Command{
	Spec: command.Spec{
		Name: "list", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N) for N items",
		Summary:    "Lists the data that was set aside before a full sync or a start.",
		Arity:      2,
		Flags:      setAsideFlags,
		Tips:       []string{"nondeterministic_output"},
	},
	Run: func(c *engine.Call) error { return listItems(c, setaside.Folder.ListAll) },
}

var setAsideReplaced = engine.Command{
	Spec: command.Spec{
		Name: "replaced", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N) for N items",
		Summary:    "Lists the append-only files that rewrites and restores have replaced.",
		Arity:      2,
		Flags:      setAsideFlags,
		Tips:       []string{"nondeterministic_output"},
	},
	Run: func(c *engine.Call) error { return listItems(c, setaside.Folder.Replaced) },
}

func listItems(c *engine.Call, list func(setaside.Folder) ([]setaside.Item, error)) error {
	return onDisk(c, func(folder setaside.Folder) (func(*resp.Writer), error) {
		items, err := list(folder)
		return func(w *resp.Writer) {
			w.Array(len(items))
			for _, it := range items {
				writeItem(w, it)
			}
		}, err
	})
}

func writeItem(w *resp.Writer, it setaside.Item) {
	texts := [][2]string{
		{"name", it.Name}, {"folder", it.Path}, {"time", it.Time.UTC().Format(time.RFC3339)},
		{"reason", string(it.Reason)}, {"why", it.Reason.Text()}, {"form", string(it.Form)},
		{"position", it.Position}, {"successor", it.Successor},
	}
	w.Map(len(texts) + 3)
	for _, field := range texts {
		w.BulkString(field[0])
		w.BulkString(field[1])
	}
	w.BulkString("keys")
	w.Int(it.Keys)
	w.BulkString("bytes")
	w.Int(it.Bytes())
	w.BulkString("files")
	w.Array(len(it.Files))
	for _, f := range it.Files {
		w.BulkString(f.Name)
	}
}

var setAsideRead = engine.Command{
	Spec: command.Spec{
		Name: "read", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N) for N items",
		Summary:    "Returns the next part of a file that was set aside.",
		Arity:      5,
		Flags:      setAsideFlags | command.AllDBs,
		Args:       []command.Arg{command.Str("name"), command.Str("file"), command.Int("offset")},
		Tips:       []string{"nondeterministic_output"},
	},
	Run: func(c *engine.Call) error {
		offset, err := c.Int(4)
		if err != nil {
			return err
		}
		name, file := string(c.Argv[2]), string(c.Argv[3])
		return onDisk(c, func(folder setaside.Folder) (func(*resp.Writer), error) {
			part, err := folder.Read(name, file, offset, readBytesMax)
			return func(w *resp.Writer) { w.Bulk(part) }, err
		})
	},
}

var setAsideDelete = engine.Command{
	Spec: command.Spec{
		Name: "delete", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N) for N items",
		Summary:    "Deletes an item of the data that was set aside.",
		Arity:      3,
		Flags:      setAsideFlags | command.AllDBs,
		Args:       []command.Arg{command.Str("name")},
	},
	Run: func(c *engine.Call) error {
		name := string(c.Argv[2])
		return onDisk(c, func(folder setaside.Folder) (func(*resp.Writer), error) {
			return (*resp.Writer).OK, folder.Delete(name)
		})
	},
}

var setAsideHelp = engine.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands with a line on each.",
		Arity:      2,
		Flags:      command.Loading | command.Stale,
	},
	Run: func(c *engine.Call) error {
		c.WriteHelp(
			"LIST",
			"    List the data that was set aside. valkey-cli set-aside dump turns an item into a dump.",
			"READ <name> <file> <offset>",
			"    Return up to 1 MiB of a file of an item.",
			"DELETE <name>",
			"    Delete an item.",
			"REPLACED",
			"    List the append-only files that rewrites and restores have replaced, as items.",
			"FORECAST DUMP|WRITES <bytes>",
			"    Return the Unix time up to which a restore of that size would cost history, or 0.",
		)
		return nil
	},
}

// diskTask is a waiting.Task that holds the result of a subcommand's disk work, which runs on another goroutine so that
// other clients need not wait.
type diskTask struct {
	reply func(*resp.Writer)
	err   error
}

func (*diskTask) Step(int) bool { return false }
func (*diskTask) End()          {}

func (t *diskTask) answer(c *engine.Call) error {
	if t.err != nil {
		return errSetAside(t.err)
	}
	t.reply(c.Reply)
	return nil
}

// onDisk runs work on a goroutine, and replies when the engine runs the command again afterwards. If the command cannot
// be deferred, work runs at once.
func onDisk(c *engine.Call, work func(setaside.Folder) (reply func(*resp.Writer), err error)) error {
	if t, done := c.Deferred().(*diskTask); done {
		return t.answer(c)
	}
	files := engine.Feature[SetAsideFiles](c.Server)
	if files == nil {
		return errSetAside(setaside.ErrNoItem)
	}
	t, folder := new(diskTask), files.SetAsideFolder()
	if !c.MayDefer() || c.Client.Replays {
		t.reply, t.err = work(folder)
		return t.answer(c)
	}
	finish, workers := c.DeferOutside(t), c.Server.Workers
	workers.Go(func(context.Context) {
		t.reply, t.err = work(folder)
		// Refresh the list of set-aside data so that INFO agrees with the reply. The error is ignored, since the reply
		// reports any failure of the command itself.
		_, _ = files.ListSetAside()
		workers.Locked(finish)
	})
	return nil
}
