// Package rdbcheck implements valkey-check-rdb: it checks a data file and reports what it finds. It loads one value at
// a time with the server's code, so it accepts the same values as the server.
//
// The package is pure: the file, the time and the output are arguments. Lines and field names that scripts look for
// match those of Valkey's program.
package rdbcheck

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"valkey/store"
	"valkey/store/envelope"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// Options configure a check.
type Options struct {
	// Name is the file's name, printed in the first line.
	Name string
	// NowMs is the time, in Unix milliseconds, against which keys count as expired.
	NowMs int64
	// Stats collects the statistics for Report.Print.
	Stats bool
}

// Report holds the results of checking an RDB file.
type Report struct {
	Sound bool
	// Bytes is the size of the snapshot, up to its end or to the first corruption.
	Bytes int64
	// Relaxed says that the file's version loads only with rdb-version-check relaxed.
	Relaxed bool
	// Obstacles counts the keys and other items that the server cannot represent. Any obstacle makes it refuse the file.
	Obstacles int
	// NeedsLibrary says that only a server with some C module loads the file.
	NeedsLibrary bool
	// Databases is the number of databases that the file needs.
	Databases int
	// Commands counts the commands between the keys. The check does not run them.
	Commands int

	keys, expires, expired, functions, scripts uint64
	stats                                      *stats
}

// Loads reports whether the server loads the file.
func (r *Report) Loads() bool { return r.Sound && r.Obstacles == 0 }

// Keys is how many keys the file has.
func (r *Report) Keys() uint64 { return r.keys }

// Functions is how many libraries of functions the file has.
func (r *Report) Functions() uint64 { return r.functions }

// checker holds the state of checking one RDB file.
type checker struct {
	Report
	o   Options
	r   *rdb.Reader
	out io.Writer
	// db holds the value being checked, with the empty string as its key.
	db *store.DB
	// hash is the hash of the empty key.
	hash  uint64
	value store.Entry

	// told records the messages that [checker.once] has already printed.
	told map[string]bool
}

// Check reads a file to its end, and writes its findings and the verdict to out.
func Check(file io.Reader, o Options, out io.Writer) *Report {
	c := &checker{o: o, out: out, told: map[string]bool{}}
	st, err := store.New(store.Options{Databases: 1, Kinds: kinds.All()})
	if err != nil {
		put(out, "Cannot check %s: %v\n", o.Name, err)
		return &c.Report
	}
	defer func() { _ = st.Close() }() // The result does not depend on closing the scratch store.
	if o.Stats {
		c.stats = newStats()
	}
	c.db, c.hash = st.DB(0), st.Hash(nil)
	c.r = rdb.NewReader(file, rdb.ReadOptions{
		Relaxed: true, Kinds: st.Kinds(), Skipped: c.skipped, AnyOpaque: true, Commands: true,
		Pieces: func(it rdb.Item) error { return c.load(&it) },
	})
	c.say("Checking RDB file %s", o.Name)
	err = c.header()
	var it rdb.Item
	for err == nil {
		if it, err = c.r.Next(); err == nil {
			err = c.load(&it)
		}
		err = c.obstacle(err)
		if err == nil {
			c.item(&it)
			c.r.Reuse(&it.Value)
			c.r.Release(it.End)
		}
		if c.value.Exists() {
			c.db.Remove(c.value)
			c.value = store.Entry{}
		}
		for st.Reclaimable() {
			st.Reclaim(math.MaxInt32)
		}
	}
	c.Bytes = c.r.Consumed()
	c.Sound = errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)
	c.verdict(&it, err)
	return &c.Report
}

// put prints to w and ignores errors. A writer must remember them itself, as a bufio.Writer does.
func put(w io.Writer, format string, args ...any) { _, _ = fmt.Fprintf(w, format, args...) }

func (c *checker) say(format string, args ...any) {
	put(c.out, "[offset %d] %s\n", c.r.Offset(), fmt.Sprintf(format, args...))
}

func (c *checker) header() error {
	if err := c.r.Begin(); err != nil {
		return err
	}
	if codec := c.r.Codec(); codec != envelope.None {
		c.say("The file is compressed with %s; offsets are those of its content", codec)
	}
	switch v := c.r.Version(); {
	case v.Foreign():
		c.say("Foreign RDB version %d detected", v)
	case v > rdb.V80:
		c.say("Future RDB version %d detected", v)
	}
	c.Relaxed = !c.r.Version().Accepted(false)
	return nil
}

func (c *checker) skipped(what string) { c.once("A server without the module will skip %s", what) }

func (c *checker) once(format, what string) {
	if !c.told[what] {
		c.told[what] = true
		c.say(format, what)
	}
}

// obstacle counts and prints err if it is an UnsupportedError (data that this server cannot load), and returns nil if
// the check can continue after it. Other errors are returned unchanged.
func (c *checker) obstacle(err error) error {
	refusal, ok := errors.AsType[*rdb.UnsupportedError](err)
	if !ok {
		return err
	}
	c.Obstacles++
	c.say("In the way: %v", refusal)
	if refusal.Passed {
		return nil
	}
	return err
}

// load validates a value, or a piece of one, by storing it. Strings need no check. A module's opaque value is not
// checked either, since only that module could read it.
func (c *checker) load(it *rdb.Item) (err error) {
	id, opaque := it.Value.Opaque()
	c.NeedsLibrary = c.NeedsLibrary || opaque
	switch {
	case opaque && rdb.Advice(id.Name()) != "":
		c.once("Loading requires the module of the type %q, "+rdb.Advice(id.Name()), id.Name())
	case opaque:
		c.once("Loading requires the module of the type %q", id.Name())
	case it.Value.Kind() == nil:
	case it.Begun:
		c.value, err = it.Value.Extend(c.db, c.value)
	default:
		c.value, err = it.Value.Put(c.db, nil, c.hash, store.NoExpire)
	}
	return err
}

func (c *checker) item(it *rdb.Item) {
	switch it.Kind {
	case rdb.ItemAux:
		if strings.EqualFold(string(it.Name), "lua") {
			c.scripts++
		}
		c.say("AUX FIELD %s = '%s'", it.Name, it.Text)
	case rdb.ItemSelectDB:
		c.say("Selecting DB ID %d", it.DB)
		c.Databases = max(c.Databases, it.DB+1)
	case rdb.ItemFunction:
		c.functions++
	case rdb.ItemCommand:
		c.Commands++
	case rdb.ItemResizeDB, rdb.ItemOpaqueAux:
	case rdb.ItemKey:
		c.key(it)
	}
}

func (c *checker) key(it *rdb.Item) {
	expires := it.ExpireAt != store.NoExpire
	expired := expires && it.ExpireAt < c.o.NowMs
	c.keys++
	c.expires += one(expires)
	c.expired += one(expired)
	if c.stats == nil {
		return
	}
	t := store.String
	if k := it.Value.Kind(); k != nil {
		t = k.Type().Class()
	} else if it.Form != rdb.TypeString {
		t = store.ModuleType
	}
	p := c.stats.of(it.DB, t)
	p.keys++
	p.expires += one(expires)
	p.expired += one(expired)
	p.keyBytes += uint64(len(it.Key))
	if c.value.Exists() {
		p.measure(c.value)
		return
	}
	p.counts.add(1)
	if t == store.String {
		p.sizes.add(uint64(it.Value.TextLen()))
	}
}

func one(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// defaultDatabases is how many databases a server has unless it is told otherwise.
const defaultDatabases = 16

// verdict prints the result of the check; err is the error that ended the reading.
func (c *checker) verdict(it *rdb.Item, err error) {
	_, stopped := errors.AsType[*rdb.UnsupportedError](err)
	switch {
	case c.Sound:
		c.checksum()
	case stopped:
		c.say("Its layout is not known here, so the rest of the file was not checked")
	default:
		put(c.out, "--- RDB ERROR DETECTED ---\n")
		c.say("%s", reason(err))
		put(c.out, "[additional info] While doing: %s\n", c.doing(it))
		if it.Key != nil {
			put(c.out, "[additional info] Reading key '%s'\n", it.Key)
			put(c.out, "[additional info] Reading type %d (%s)\n", int(it.Form), c.r.Version().TypeName(it.Form))
		}
		c.info()
	}
	c.say("Check RDB returned error code %d (0 means success)", one(!c.Loads()))
	if c.Commands > 0 {
		c.say("The file has %d commands between its keys, which are not checked. A server runs them when it starts from "+
			"the file; LOADRDB refuses it", c.Commands)
	}
	if c.Databases > defaultDatabases {
		c.say("Loading requires config 'databases %d' or more", c.Databases)
	}
	switch {
	case c.Obstacles > 0:
		c.say("RDB will not load: delete or convert what is in the way (%d found) on the server that wrote it, and save "+
			"again", c.Obstacles)
	case !c.Sound:
		return
	case c.Relaxed:
		c.say(`\o/ RDB looks OK, but loading requires config 'rdb-version-check relaxed'`)
	default:
		c.say(`\o/ RDB looks OK! \o/`)
	}
	c.info()
}

func (c *checker) checksum() {
	switch {
	case !c.r.Version().Summed():
	case c.r.Unsummed() && c.r.Codec() != envelope.None:
		c.say("The file has no checksum beside any in its compressed frame, which is OK.")
	case c.r.Unsummed():
		c.say("The file has no checksum to verify.")
	default:
		c.say("Checksum OK")
	}
}

// doing names what was being read when the error occurred.
func (c *checker) doing(it *rdb.Item) string {
	switch {
	case c.r.Version() == 0:
		return "start"
	case c.r.Ended():
		return "check-sum"
	case it.Key != nil:
		return "read-object-value"
	case it.Kind == rdb.ItemCommand:
		return "read-command"
	case it.Kind == rdb.ItemAux:
		return "read-aux"
	case it.Kind == rdb.ItemFunction:
		return "read-functions"
	case it.Kind == rdb.ItemSelectDB, it.Kind == rdb.ItemResizeDB:
		return "read-len"
	}
	return "read-type"
}

// reason returns an error's text without its offset, which say adds.
func reason(err error) string {
	var corrupt *rdb.CorruptError
	var foreign *rdb.ForeignError
	switch {
	case errors.As(err, &corrupt):
		return corrupt.Reason
	case errors.As(err, &foreign):
		return foreign.Reason
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "Unexpected EOF reading RDB file"
	}
	return err.Error()
}

func (c *checker) info() {
	put(c.out, "[info] %d keys read\n", c.keys)
	put(c.out, "[info] %d expires\n", c.expires)
	put(c.out, "[info] %d already expired\n", c.expired)
	put(c.out, "[info] %d functions\n", c.functions)
	if c.scripts > 0 {
		put(c.out, "[info] %d lua scripts read\n", c.scripts)
	}
}
