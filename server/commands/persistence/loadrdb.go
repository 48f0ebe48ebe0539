package persistence

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// LoadRDB replaces a primary's data by a file that the client sends. `valkey-cli --sentinel … restore` uses it.
var LoadRDB = engine.Command{
	Spec: command.Spec{
		Name: "loadrdb", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N) for N bytes sent; the file is loaded in the background",
		Summary:    "Receives an RDB file, and then puts it in the data's place.",
		Arity:      -2,
		Flags:      command.Admin | command.NoScript | command.NoMulti | command.AllDBs | command.Loading,
		Categories: command.CategoryKeyspace,
		Args: []command.Arg{
			command.OneOf("step",
				command.Int("size").Tok("BEGIN"),
				command.Int("file-size").Tok("STAGE"),
				command.Int("memory").Tok("FITS"),
				command.Token("disk", "DISK"),
				command.Token("space", "SPACE"),
				command.Str("bytes").Tok("APPEND"),
				command.Token("status", "STATUS"),
				command.Token("hold", "HOLD"),
				command.Token("commit", "COMMIT"),
				command.Token("end", "END")),
		},
	},
	Run: loadRDB,
}

// Uploads is the part of the server that does what LOADRDB asks. An upload belongs to the client that began it, and
// ends with that client's connection.
type Uploads interface {
	// Begin starts the upload of a file of size bytes, which is loaded into a second set of databases beside the live
	// data.
	Begin(cl *session.Client, size int64) error
	// Stage is like Begin, but stores the file on disk. It is loaded only after Commit has dropped the live data.
	Stage(cl *session.Client, size int64) error
	// Fits reports whether there is memory to load a file beside the live data, as Begin does. bytes is the memory that
	// the file's keys need.
	Fits(bytes int64) bool
	// DiskRoom returns the free disk space available to the new data. limited is false if the server is not configured to
	// write the data to disk, or cannot measure the space. It also works on a replica.
	DiskRoom() (bytes int64, limited bool)
	// DiskSpace is like DiskRoom, but ignores whether the server would write to disk. known is false if the space cannot
	// be measured.
	DiskSpace() (bytes int64, known bool)
	// Append adds the next part of the file. If taken is false, the client must send the part again later.
	Append(cl *session.Client, part []byte) (taken bool, err error)
	// Status returns the progress of the upload, or why it has failed.
	Status(cl *session.Client) (UploadStatus, error)
	// HoldWrites refuses all writes until the upload ends.
	HoldWrites(cl *session.Client) error
	// Commit schedules the replacement of the live data by the uploaded file.
	Commit(cl *session.Client) error
	// End drops a file that was not committed, and allows writes again.
	End(cl *session.Client)
}

// UploadStatus is the reply to LOADRDB STATUS.
type UploadStatus struct {
	// State is "loading", "loaded", "replacing" (only after STAGE) or "committed".
	State string
	Keys  int64
	// Expired counts the keys in the file that were skipped because they had expired.
	Expired int64
	// Warning describes any other problem with the file, such as search indexes that were left out. It may be empty.
	Warning string
	// History is the new replication id that the commit started.
	History string
}

func loadRDB(c *engine.Call) error {
	var step func(Uploads) error
	switch n := len(c.Argv); {
	case n == 3 && (c.Is(1, "begin") || c.Is(1, "stage") || c.Is(1, "fits")):
		size, err := c.Int(2)
		if err != nil {
			return err
		}
		step = func(u Uploads) error { return sizedStep(c, u, size) }
	case n == 3 && c.Is(1, "append"):
		c.Redact(2)
		step = func(u Uploads) error { return appendPart(c, u) }
	case n == 2 && c.Is(1, "disk"):
		step = func(u Uploads) error { return freeBytes(c, u.DiskRoom) }
	case n == 2 && c.Is(1, "space"):
		step = func(u Uploads) error { return freeBytes(c, u.DiskSpace) }
	case n == 2 && c.Is(1, "status"):
		step = func(u Uploads) error { return uploadStatus(c, u) }
	case n == 2 && c.Is(1, "hold"):
		step = func(u Uploads) error { return confirm(c, u.HoldWrites(c.Client)) }
	case n == 2 && c.Is(1, "commit"):
		step = func(u Uploads) error { return confirm(c, u.Commit(c.Client)) }
	case n == 2 && c.Is(1, "end"):
		step = func(u Uploads) error { u.End(c.Client); return confirm(c, nil) }
	default:
		return engine.ErrSyntax
	}
	uploads := engine.Feature[Uploads](c.Server)
	if uploads == nil {
		return ErrUploadRole
	}
	return step(uploads)
}

func sizedStep(c *engine.Call, u Uploads, size int64) error {
	switch {
	case c.Is(1, "begin"):
		return confirm(c, u.Begin(c.Client, size))
	case c.Is(1, "stage"):
		return confirm(c, u.Stage(c.Client, size))
	case u.Fits(size):
		c.Reply.Int(1)
	default:
		c.Reply.Int(0)
	}
	return nil
}

func freeBytes(c *engine.Call, measure func() (int64, bool)) error {
	if bytes, limited := measure(); limited {
		c.Reply.Int(bytes)
	} else {
		c.Reply.Int(-1)
	}
	return nil
}

func confirm(c *engine.Call, err error) error {
	if err == nil {
		c.Reply.OK()
	}
	return err
}

func appendPart(c *engine.Call, u Uploads) error {
	switch taken, err := u.Append(c.Client, c.Argv[2]); {
	case err != nil:
		return err
	case taken:
		c.Reply.Int(1)
	default:
		c.Reply.Int(0)
	}
	return nil
}

func uploadStatus(c *engine.Call, u Uploads) error {
	s, err := u.Status(c.Client)
	if err != nil {
		return err
	}
	c.Reply.Map(5)
	c.Reply.BulkString("state")
	c.Reply.BulkString(s.State)
	c.Reply.BulkString("keys")
	c.Reply.Int(s.Keys)
	c.Reply.BulkString("expired")
	c.Reply.Int(s.Expired)
	c.Reply.BulkString("warning")
	c.Reply.BulkString(s.Warning)
	c.Reply.BulkString("replid")
	c.Reply.BulkString(s.History)
	return nil
}
