package dumps

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/store/rdb"
	"valkey/store/rdb/rdbcheck"
)

// Dump describes an RDB file that inspect has verified.
type Dump struct {
	*rdbcheck.Report
	// Head holds the auxiliary fields at the start of the file.
	Head    map[string]string
	version rdb.Version
	// Partial is set if the dump has only some keys of a data set.
	Partial bool
}

func (d *Dump) String() string {
	text := report.Count(d.Keys(), "key")
	if d.Functions() > 0 {
		text += ", " + report.Count(d.Functions(), "function library")
	}
	return text + ", " + report.Size(d.Bytes)
}

// Taken returns the formatted time of the dump's data. It prefers point-in-time to ctime, since a dump made from an AOF
// is newer than its data.
func (d *Dump) Taken() string {
	seconds, err := strconv.ParseInt(cmp.Or(d.Head["point-in-time"], d.Head["ctime"]), 10, 64)
	if err != nil || seconds == 0 {
		return "an unknown time"
	}
	return time.Unix(seconds, 0).Format("2006-01-02 15:04:05 MST")
}

// HasSlotMap reports whether the dump is that of a strict cluster's shard.
func (d *Dump) HasSlotMap() bool { return d.Head[rdb.AuxSlotMap] != "" }

// Memory estimates the bytes that the keys take when they are loaded.
func (d *Dump) Memory() int64 { return max(sentinels.Row(d.Head).Int("used-mem"), d.Bytes) }

// HasShrunkFrom reports whether a dump has less than half of an earlier one's keys or bytes.
func (d *Dump) HasShrunkFrom(former *Dump) bool {
	const noiseBytes = 4 << 10 // The size of a nearly empty dump says little.
	return 2*d.Keys() < former.Keys() || 2*d.Bytes+noiseBytes < former.Bytes
}

// inspect reads a whole dump with the server's own decoder, and checks its checksum.
func inspect(name string, from io.Reader) (*Dump, error) {
	d := &Dump{Head: map[string]string{}}
	var seen bytes.Buffer
	in := rdb.NewReader(io.TeeReader(from, &seen), rdb.ReadOptions{Relaxed: true})
	switch err := in.Begin(); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%s is empty, or too short for an RDB file", name)
	case err != nil:
		return nil, fmt.Errorf("%s is not an RDB file: %w", name, err)
	}
	d.version = in.Version()
	for it, err := in.Next(); err == nil && it.Kind == rdb.ItemAux; it, err = in.Next() {
		d.Head[string(it.Name)] = string(it.Text)
	}
	d.Partial = d.Head[rdb.AuxPartial] != ""
	d.Report = rdbcheck.Check(io.MultiReader(&seen, from), rdbcheck.Options{NowMs: time.Now().UnixMilli()}, io.Discard)
	switch {
	case !d.Sound && d.Obstacles > 0:
		return nil, fmt.Errorf("%s holds a kind of value that cannot be checked here, at byte %d", name, d.Bytes)
	case !d.Sound:
		return nil, fmt.Errorf("%s is damaged or cut off at byte %d", name, d.Bytes)
	}
	return d, nil
}

// Verify reads the dump in the open file f and checks its checksum, like [inspect], and also prints progress.
func (w *Workspace) Verify(ctx context.Context, name string, f io.ReaderAt) (*Dump, error) {
	d, err := inspect(name, w.ui.Meter(ctx, Whole(f), "checked"))
	if ctx.Err() != nil {
		return nil, report.ErrInterrupted
	}
	return d, err
}

// VerifyFile is like Verify, for a file that is not open.
func (w *Workspace) VerifyFile(ctx context.Context, name string) (*Dump, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return w.Verify(ctx, name, f)
}

// Whole returns a reader of f from its start, which leaves its offset alone.
func Whole(f io.ReaderAt) io.Reader { return io.NewSectionReader(f, 0, math.MaxInt64) }

// Position is a point in a primary's replication history.
type Position struct {
	ID     string
	Offset int64
}

// PositionOf returns the position in a server's last INFO.
func PositionOf(primary *remote.Node) Position {
	return Position{primary.Info["master_replid"], primary.Info.Int("master_repl_offset")}
}

// Reaches fails if the dump may lack writes made before position p. A dump without a replication id, as from a server
// without replicas, passes.
func (d *Dump) Reaches(p Position) error {
	id := d.Head["repl-id"]
	offset, _ := strconv.ParseInt(d.Head["repl-offset"], 10, 64) // An invalid offset counts as 0.
	switch {
	case id != "" && id != p.ID:
		return errors.New("the dump is not of the primary's history: there was a failover, or the replica has lost data")
	case id != "" && offset < p.Offset:
		return fmt.Errorf("the dump ends %d bytes before the primary's data", p.Offset-offset)
	}
	return nil
}
