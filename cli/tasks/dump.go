package tasks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"strconv"
	"time"

	"valkey/cli/manual"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/store/rdb"
	"valkey/store/rdb/rdbcheck"
)

// transferSilenceMax is how long the transfer of a dump may stall once it has begun.
const transferSilenceMax = time.Minute

// dump describes an RDB file that inspect has verified.
type dump struct {
	*rdbcheck.Report
	// head holds the auxiliary fields at the start of the file.
	head    map[string]string
	version rdb.Version
	// partial is set if the dump has only some keys of a data set.
	partial bool
}

func (d *dump) String() string {
	text := report.Count(d.Keys(), "key")
	if d.Functions() > 0 {
		text += ", " + report.Count(d.Functions(), "function library")
	}
	return text + ", " + report.Size(d.Bytes)
}

// taken returns the formatted time of the dump's data. It prefers point-in-time to ctime, since a dump made from an AOF
// is newer than its data.
func (d *dump) taken() string {
	seconds, err := strconv.ParseInt(cmp.Or(d.head["point-in-time"], d.head["ctime"]), 10, 64)
	if err != nil || seconds == 0 {
		return "an unknown time"
	}
	return time.Unix(seconds, 0).Format("2006-01-02 15:04:05 MST")
}

// memory estimates the bytes that the keys take when they are loaded.
func (d *dump) memory() int64 { return max(sentinels.Row(d.head).Int("used-mem"), d.Bytes) }

// hasShrunkFrom reports whether a dump has less than half of an earlier one's keys or bytes.
func (d *dump) hasShrunkFrom(former *dump) bool {
	const noiseBytes = 4 << 10 // The size of a nearly empty dump says little.
	return 2*d.Keys() < former.Keys() || 2*d.Bytes+noiseBytes < former.Bytes
}

// inspect reads a whole dump with the server's own decoder, and checks its checksum.
func inspect(name string, from io.Reader) (*dump, error) {
	d := &dump{head: map[string]string{}}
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
		d.head[string(it.Name)] = string(it.Text)
	}
	d.partial = d.head[rdb.AuxPartial] != ""
	d.Report = rdbcheck.Check(io.MultiReader(&seen, from), rdbcheck.Options{NowMs: time.Now().UnixMilli()}, io.Discard)
	switch {
	case !d.Sound && d.Obstacles > 0:
		return nil, fmt.Errorf("%s holds a kind of value that cannot be checked here, at byte %d", name, d.Bytes)
	case !d.Sound:
		return nil, fmt.Errorf("%s is damaged or cut off at byte %d", name, d.Bytes)
	}
	return d, nil
}

// verify reads the dump in the open file f and checks its checksum, like [inspect], and also prints progress.
func (w *workspace) verify(ctx context.Context, name string, f io.ReaderAt) (*dump, error) {
	d, err := inspect(name, w.ui.Meter(ctx, whole(f), "checked"))
	if ctx.Err() != nil {
		return nil, report.ErrInterrupted
	}
	return d, err
}

func (w *workspace) verifyFile(ctx context.Context, name string) (*dump, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return w.verify(ctx, name, f)
}

func whole(f io.ReaderAt) io.Reader { return io.NewSectionReader(f, 0, math.MaxInt64) }

// streamPosition is a point in a primary's replication history.
type streamPosition struct {
	id     string
	offset int64
}

func positionOf(primary *remote.Node) streamPosition {
	return streamPosition{primary.Info["master_replid"], primary.Info.Int("master_repl_offset")}
}

// reaches fails if the dump may lack writes made before position p. A dump without a replication id, as from a server
// without replicas, passes.
func (d *dump) reaches(p streamPosition) error {
	id := d.head["repl-id"]
	offset, _ := strconv.ParseInt(d.head["repl-offset"], 10, 64) // An invalid offset counts as 0.
	switch {
	case id != "" && id != p.id:
		return errors.New("the dump is not of the primary's history: there was a failover, or the replica has lost data")
	case id != "" && offset < p.offset:
		return fmt.Errorf("the dump ends %d bytes before the primary's data", p.offset-offset)
	}
	return nil
}

// fetch downloads a dump from server with SYNC, over a separate connection.
func (w *workspace) fetch(ctx context.Context, server *remote.Node, to io.Writer) error {
	n := server.Another()
	defer n.Close()
	// A client that announces no version may get an older RDB format, which lacks some types.
	options := [][2]string{{"capa", "eof"}, {"capa", "stale-dump"}, {"version", manual.Version}}
	if !closesEarly(n) {
		options = append(options, [2]string{"rdb-only", "1"})
	}
	for _, option := range options {
		if _, err := n.Do("REPLCONF", option[0], option[1]); err != nil && !(option[0] == "version" && n.Conn != nil) {
			return err
		}
	}
	conn := n.Conn
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	conn.Queue("SYNC")
	if err := errors.Join(conn.SetDeadline(time.Now().Add(w.timeout)), conn.Flush()); err != nil {
		return n.Broken(err)
	}
	snapshot, err := conn.AwaitSnapshot(func(string) {})
	if err != nil {
		return n.Broken(err)
	}
	from := w.ui.Meter(ctx, patientReader{n, min(transferSilenceMax, w.timeout)}, "received")
	_, err = snapshot.CopyTo(to, from)
	if _, ofFile := errors.AsType[*fs.PathError](err); err != nil && !ofFile {
		return n.Broken(err)
	}
	return err
}

// closesEarly reports whether n may truncate a dump by closing the connection right after it, as release 0.4.0 does
// with TLS. Such a server is asked without rdb-only, so that it leaves the connection open.
func closesEarly(n *remote.Node) bool {
	return n.Target.TLS && lacksStep(n.Order("LOADRDB", "FITS", "0"))
}

// patientReader reads a node's raw stream, with silence as the timeout of each read.
type patientReader struct {
	n       *remote.Node
	silence time.Duration
}

func (p patientReader) Read(b []byte) (int, error) {
	if err := p.n.Conn.SetDeadline(time.Now().Add(p.silence)); err != nil {
		return 0, err
	}
	return p.n.Conn.Raw().Read(b)
}
