package aof

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/store"
	"valkey/store/rdb"
)

// Translator is a writer that takes an RDB snapshot, and writes the commands that rebuild its data. It produces the
// base when aof-use-rdb-preamble is off.
type Translator struct {
	in *io.PipeWriter
	// end receives the result of the translating goroutine.
	end chan error
}

// translateBytes is how many bytes of commands are buffered before they are written.
const translateBytes = 64 << 10

// NewTranslator returns a Translator that writes to out. stamp is the Unix time for an initial timestamp, or 0 for
// none. Like Rebuild, it holds only a piece of a big value at a time, except for a module's values.
func NewTranslator(out io.Writer, kinds *store.Kinds, stamp int64, fsys vfs.FS, tempFile string) *Translator {
	r, w := io.Pipe()
	t := &Translator{in: w, end: make(chan error, 1)}
	go func() { // The Translator owns this goroutine. Finish ends it and waits.
		err := translate(r, out, kinds, stamp, spool{fs: fsys, name: tempFile})
		_ = r.CloseWithError(err) // CloseWithError never fails.
		t.end <- err
	}()
	return t
}

// Write takes a piece of the snapshot.
func (t *Translator) Write(p []byte) (int, error) { return t.in.Write(p) }

// Finish ends the snapshot, which is complete if err is nil, and waits for the translation. It returns err, or else the
// translation's error.
func (t *Translator) Finish(err error) error {
	_ = t.in.CloseWithError(err) // This never fails. With a nil err the reader gets io.EOF.
	end := <-t.end
	if err == nil {
		err = end
	}
	return err
}

func translate(in io.Reader, out io.Writer, kinds *store.Kinds, stamp int64, waiting spool) error {
	var sum checksum
	t := translation{out: io.MultiWriter(out, &sum), db: -1, waiting: waiting}
	defer t.waiting.reset()
	if stamp > 0 {
		t.b = append(strconv.AppendInt([]byte(stampPrefix), stamp, 10), '\r', '\n')
	}
	err := t.run(rdb.NewReader(in, rdb.ReadOptions{
		Kinds: kinds, Pieces: t.item, LongString: t.beginString, WholeModules: true, Importing: t.importing, AnyOpaque: true,
	}))
	if err == nil && sum != 0 { // If nothing was written, add no checksum: the file stays empty.
		_, err = out.Write(sum.appendNote(nil))
	}
	return err
}

// Rebuild writes the commands that rebuild a snapshot's keys on another server. It holds only a piece of a big value at
// a time; the pieces of a store.Skeletal wait in a temporary file until its skeleton has been read. Values of modules
// are sent whole, by RESTORE, which every server with the module accepts.
func Rebuild(in io.Reader, out io.Writer, kinds *store.Kinds, fsys vfs.FS, tempFile string) error {
	t := translation{out: out, db: -1, waiting: spool{fs: fsys, name: tempFile}}
	defer t.waiting.reset()
	o := rdb.ReadOptions{Kinds: kinds, Pieces: t.item, LongString: t.beginString, Payloads: true, AnyOpaque: true}
	return t.run(rdb.NewReader(in, o))
}

// translation turns the items of a snapshot into commands.
type translation struct {
	in  *rdb.Reader
	out io.Writer
	// b buffers the commands that are not written yet.
	b []byte
	// db is the database that the commands so far have selected, or -1.
	db int

	// skeleton and waiting buffer the store.Skeletal value being read. skeleton has the elements that only RESTORE can
	// create; waiting has the other elements read so far, whose commands must follow that RESTORE.
	skeleton []store.Element
	waiting  spool
}

func (t *translation) run(r *rdb.Reader) error {
	t.in = r
	for {
		it, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			_, err = t.out.Write(t.b)
			return err
		case err != nil:
			return fmt.Errorf("translate a snapshot: %w", err)
		}
		if err := t.item(it); err != nil {
			return err
		}
	}
}

func (t *translation) item(it rdb.Item) error {
	defer t.release(&it)
	if kind, ok := it.Value.Kind().(store.Skeletal); ok {
		return t.skeletal(kind, &it)
	}
	t.b = appendItem(t.b, &it, &t.db)
	return t.flush()
}

// release lets the reader reuse the memory of an item, unless t.skeleton still points into the reader's buffer.
func (t *translation) release(it *rdb.Item) {
	t.in.Reuse(&it.Value)
	if len(t.skeleton) == 0 {
		t.in.Release(it.End)
	}
}

// skeletal translates one piece of a store.Skeletal value. Its skeleton, the part that only RESTORE can create, must be
// written first but comes last in a snapshot, so earlier elements are spooled.
func (t *translation) skeletal(kind store.Skeletal, it *rdb.Item) error {
	var rest []store.Element
	for _, e := range it.Value.Elements() {
		switch {
		case kind.InSkeleton(&e):
			t.skeleton = append(t.skeleton, e)
		case !it.More:
			rest = append(rest, e)
		case t.waiting.add(&e): // Spooling a huge value takes long, so send a SELECT to keep the receiver from timing out.
			if _, err := t.out.Write(resp.AppendCommand(t.b, "SELECT", strconv.Itoa(it.DB))); err != nil {
				return err
			}
			t.b, t.db = t.b[:0], it.DB
		}
	}
	if it.More {
		return nil
	}
	t.b = appendSelect(t.b, it.DB, &t.db)
	if len(t.skeleton) > 0 {
		payload := rdb.PayloadOf(func(w store.PartWriter) { kind.WriteSkeleton(w, t.skeleton) })
		t.b, t.skeleton = appendRestore(t.b, it.Key, payload), nil
	}
	send := func(e store.Element) error {
		kind.Commands(it.Key, []store.Element{e}, func(argv ...[]byte) { t.b = resp.AppendCommand(t.b, argv...) })
		return t.flush()
	}
	if err := t.waiting.drain(send); err != nil {
		return err
	}
	for _, e := range rest {
		if err := send(e); err != nil {
			return err
		}
	}
	t.b = appendDeadline(t.b, it)
	return t.flush()
}

func (t *translation) flush() (err error) {
	if len(t.b) >= translateBytes {
		_, err = t.out.Write(t.b)
		t.b = t.b[:0]
	}
	return err
}

// beginString writes a SET command up to the start of its value, which then streams through Write. Copying a long
// string whole would stall the garbage collector, and with it every client.
func (t *translation) beginString(it rdb.Item, size uint64) io.Writer {
	t.b = appendSelect(t.b, it.DB, &t.db)
	t.b = fmt.Appendf(t.b, "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n", len(it.Key), it.Key, size)
	return t
}

// Write appends a piece of the string value that beginString has begun.
func (t *translation) Write(piece []byte) (int, error) {
	t.b = append(t.b, piece...)
	return len(piece), t.flush()
}

func (t *translation) importing(job rdb.SlotImport) {
	argv := []string{"CLUSTER", "SYNCSLOTS", "ESTABLISH", "NAME", job.Name, "SLOTSRANGE"}
	for _, r := range job.Ranges {
		argv = append(argv, strconv.Itoa(r.First), strconv.Itoa(r.Last))
	}
	t.b = resp.AppendCommand(t.b, argv...)
}

func appendItem(b []byte, it *rdb.Item, db *int) []byte {
	switch it.Kind {
	case rdb.ItemFunction:
		return resp.AppendCommand(b, "FUNCTION", "LOAD", string(it.Text))
	case rdb.ItemAux:
		if string(it.Name) == rdb.AuxIndexes {
			*db = -1
			return append(b, it.Text...)
		}
		if string(it.Name) == rdb.AuxSlotMap {
			return resp.AppendCommand(b, "CLUSTER", "SYNCSLOTS", "MAP", string(it.Text))
		}
		return b
	case rdb.ItemSelectDB, rdb.ItemResizeDB, rdb.ItemOpaqueAux, rdb.ItemCommand:
		return b
	case rdb.ItemKey:
	}
	return appendDeadline(appendValue(appendSelect(b, it.DB, db), it), it)
}

func appendRestore(b, key, payload []byte) []byte {
	return resp.AppendCommand(b, []byte("RESTORE"), key, []byte("0"), payload, []byte("REPLACE"))
}

func appendDeadline(b []byte, it *rdb.Item) []byte {
	if it.ExpireAt != store.NoExpire && !it.More {
		b = resp.AppendCommand(b, []byte("PEXPIREAT"), it.Key, strconv.AppendInt(nil, it.ExpireAt, 10))
	}
	return b
}

func appendSelect(b []byte, db int, selected *int) []byte {
	if db == *selected {
		return b
	}
	*selected = db
	return resp.AppendCommand(b, "SELECT", strconv.Itoa(db))
}

// commandElements is the most elements that one command adds to a value.
const commandElements = 64

// appendValue appends the commands that make a value.
func appendValue(b []byte, it *rdb.Item) []byte {
	kind := it.Value.Kind()
	if kind == nil && it.Begun {
		return append(b, "\r\n"...) // This ends the SET that beginString has begun.
	} else if kind == nil {
		return resp.AppendCommand(b, []byte("SET"), it.Key, it.Value.AppendText(nil))
	}
	emit := func(argv ...[]byte) { b = resp.AppendCommand(b, argv...) }
	if it.Payload == nil && kind.Type() == store.Opaque {
		if it.Payload = it.Value.OpaqueCommands(emit); it.Payload == nil {
			return b
		}
	}
	if it.Payload != nil {
		return appendRestore(b, it.Key, it.Payload)
	}
	elements, size := it.Value.Elements(), commandElements
	if kind.Type().Module() != "" {
		size = max(1, len(elements))
	}
	for batch := range slices.Chunk(elements, size) {
		kind.Commands(it.Key, batch, emit)
	}
	return b
}
