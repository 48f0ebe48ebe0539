package persist

import (
	"iter"
	"path"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/aof"
	"valkey/server/repl"
	"valkey/store"
	"valkey/store/rdb"
)

// This file deals with a tail: the last commands of a server, which the data that replaces its own lacks. Those
// commands are right only on the data that they were run on, so what comes back is the values that they have left.

// tailBytesMax is the most bytes of commands, and of values, that are saved in place of the whole data set. The limit
// exists because both are held in memory, and the commands are copied under the engine lock.
const tailBytesMax = 64 << 20

// valuesPerHold is how many values are encoded in one hold of the engine lock.
const valuesPerHold = 128

type dbKey struct {
	db   int
	name string
}

// tailCommand is a command of a tail, with the keys that it uses.
type tailCommand struct {
	argv          [][]byte
	read, written []dbKey
	// unbounded is true if the command is unknown, or changes more than keys that it names, as FLUSHDB does.
	unbounded bool
}

// commandsOf parses a tail. It does not need the engine lock.
func (s *server) commandsOf(tail []byte) iter.Seq[tailCommand] {
	return func(yield func(tailCommand) bool) {
		db := 0
		for c := range aof.Salvage(tail) {
			parsed := tailCommand{argv: c.Argv}
			switch {
			case c.Skipped > 0:
				parsed.unbounded = true
			case parsed.is("select") && len(c.Argv) == 2:
				db, _ = strconv.Atoi(string(c.Argv[1])) // A server has written the number.
			case !repl.ChangesNothing(c.Argv[0]):
				parsed.findKeys(&s.engine.Cmds.Shared().Catalog, db)
			}
			if !yield(parsed) {
				return
			}
		}
	}
}

func (c *tailCommand) is(name string) bool {
	return len(c.argv) > 0 && session.EqualFold(c.argv[0], name)
}

// withDeclaredKeys looks a logged command up. It reports false if the command may write keys that it does not declare.
func withDeclaredKeys(catalog *command.Catalog, argv [][]byte) (*command.Decl, bool) {
	d, found := catalog.Find(argv)
	return d, found && !d.Library && d.Group != command.GroupScripting && len(argv) >= max(d.Arity, -d.Arity)
}

// treatsKeysApart reports whether the named command gives each of its keys a state that depends on no key.
func treatsKeysApart(name []byte) bool {
	return session.EqualFold(name, "del") || session.EqualFold(name, "unlink") || session.EqualFold(name, "mset")
}

func (c *tailCommand) findKeys(catalog *command.Catalog, db int) {
	d, declared := withDeclaredKeys(catalog, c.argv)
	if !declared {
		c.unbounded = true
		return
	}
	target := db
	d.Databases.Each(c.argv, func(at int) bool {
		target, _ = strconv.Atoi(string(c.argv[at])) // The command has succeeded, so the number is valid.
		return true
	})
	refs, _ := d.AppendKeys(c.argv, nil) // After an error there are no keys.
	for _, ref := range refs {
		name := string(c.argv[ref.Index])
		switch {
		case ref.Flags&command.RO != 0:
			c.read = append(c.read, dbKey{db, name})
		case ref.Flags&command.OW != 0 || target == db:
			c.written = append(c.written, dbKey{target, name})
		default: // MOVE changes the key in both databases.
			c.written = append(c.written, dbKey{db, name}, dbKey{target, name})
		}
	}
	changes := d.Flags&(command.Write|command.MayReplicate) != 0 && d.Group != command.GroupPubsub
	c.unbounded = changes && len(c.written) == 0
}

// hasWrite reports whether a tail may change data.
func (s *server) hasWrite(tail []byte) bool {
	for c := range s.commandsOf(tail) {
		if c.unbounded || len(c.written) > 0 {
			return true
		}
	}
	return false
}

// valuesOf returns commands that give every key which the tail has written its present state, whatever they are run
// on. It returns nil if those cannot stand for the tail, or exceed tailBytesMax. It takes the engine lock itself.
func (s *server) valuesOf(tail []byte) []byte {
	var keys []dbKey
	seen := map[dbKey]bool{}
	for c := range s.commandsOf(tail) {
		if c.unbounded {
			return nil
		}
		for _, key := range c.written {
			if !seen[key] {
				keys, seen[key] = append(keys, key), true
			}
		}
	}
	v := values{db: -1}
	for some := range slices.Chunk(keys, valuesPerHold) {
		failed := false
		s.Hold(func() { failed = slices.ContainsFunc(some, func(key dbKey) bool { return !v.add(s.store, key) }) })
		if failed {
			return nil
		}
	}
	return v.commands
}

// values builds the result of valuesOf.
type values struct {
	commands []byte
	db       int
	dumper   rdb.Dumper
}

// add appends the state of a key, and reports whether it could. Values are not compressed, so that an operator can
// search the file for them.
func (v *values) add(from *store.Store, key dbKey) bool {
	if key.db < 0 || key.db >= from.Databases() {
		return false
	}
	if key.db != v.db {
		v.commands, v.db = resp.AppendCommand(v.commands, "SELECT", strconv.Itoa(key.db)), key.db
	}
	name := []byte(key.name)
	switch e := from.DB(key.db).Find(name, from.Hash(name)); {
	case !e.Exists():
		v.commands = resp.AppendCommand(v.commands, "DEL", key.name)
	case e.Type() == store.Opaque || len(v.commands)+e.MemoryUsage() > tailBytesMax:
		return false
	default:
		deadline := "0"
		if at := e.ExpireAt(); at != store.NoExpire {
			deadline = strconv.FormatInt(at, 10)
		}
		payload := string(v.dumper.Payload(e, false))
		v.commands = resp.AppendCommand(v.commands, "RESTORE", key.name, deadline, payload, "REPLACE", "ABSTTL")
	}
	return true
}

// loggedTail reads the commands that the incoming snapshot lacks from the AOF, which reaches further back than the
// backlog, and through restarts. It returns nil if the AOF does not tell.
func (r *replacement) loggedTail() []byte {
	s, manifest := r.s, ""
	s.Hold(func() { manifest = path.Join(s.Appender.folder, s.config.Appendfilename+".manifest") })
	archive, err := aof.OpenArchive(s.fs, manifest)
	if err != nil {
		return nil
	}
	defer archive.Close()
	return archive.Tail(func(id string) (end int64, ok bool) {
		for _, h := range r.next.origin.Histories {
			if id != "" && h.ID == id {
				end, ok = max(end, h.End), true
			}
		}
		return end, ok
	}, tailBytesMax)
}

// Unrepeatable returns the name of the first command of a tail whose effect depends on data from before the tail. It
// returns "" if the tail leaves the same values whatever it is run on.
func (s *server) Unrepeatable(tail []byte) string {
	determined := map[dbKey]bool{}
	undetermined := func(key dbKey) bool { return !determined[key] }
	for c := range s.commandsOf(tail) {
		switch {
		case c.argv == nil: // The replay reports the unreadable end.
		case c.is("select"): // In discarded.aof, an unrelated tail may begin here.
			determined = map[dbKey]bool{}
		case c.overwrites():
			for _, key := range c.written {
				determined[key] = true
			}
		case c.unbounded, c.is("sort"), slices.ContainsFunc(slices.Concat(c.read, c.written), undetermined):
			return string(c.argv[0]) // SORT may read keys that it does not name.
		}
	}
	return ""
}

// overwrites reports whether the command's keys end up the same whatever they held.
func (c *tailCommand) overwrites() bool {
	has := func(option string, from int) bool {
		return slices.ContainsFunc(c.argv[from:], func(word []byte) bool { return session.EqualFold(word, option) })
	}
	switch {
	case c.unbounded:
		return false
	case c.is("set"):
		return len(c.argv) == 3 || len(c.argv) == 5 && (has("pxat", 3) || has("exat", 3))
	case c.is("restore"):
		return has("replace", 4)
	}
	return treatsKeysApart(c.argv[0])
}
