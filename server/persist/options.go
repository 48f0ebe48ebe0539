package persist

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/server/aof"
	"valkey/server/engine/observe"
	"valkey/server/repl"
	"valkey/server/snapshot"
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// Options returns the configured options for a snapshot in RDB version v that is written to out.
func (j *Jobs) Options(out snapshot.Target, v rdb.Version, aofBase bool) snapshot.Options {
	c := j.config
	o := snapshot.Options{
		Version: v, Compress: c.Rdbcompression.On(), Checksum: c.Rdbchecksum, Aux: j.snapshotAux(aofBase),
		Functions: j.scripts.Codes(), KeyDelay: j.keyDelay.Load,
		Store: j.store, Out: out, FS: j.fs, Spill: j.tempFile("spill"), Wake: j.wake,
		Room: j.engine.Memory.Headroom().Heap,
	}
	folder := filepath.Dir(o.Spill)
	o.DiskFree = func() int64 {
		if free, known := j.freeSpace(folder); known {
			return free
		}
		return math.MaxInt64
	}
	switch c.MaxmemoryPolicy {
	case configs.PolicyAllkeysLRU, configs.PolicyVolatileLRU:
		o.Aging = rdb.AgingIdle
	case configs.PolicyAllkeysLFU, configs.PolicyVolatileLFU:
		o.Aging = rdb.AgingFreq
	default:
	}
	j.addSlots(&o)
	return o
}

// FileCodec returns the codec that rdbcompression selects for whole files, or None.
func (s *server) FileCodec() envelope.Codec {
	switch s.config.Rdbcompression {
	case configs.RdbcompressionLZ4:
		return envelope.LZ4
	case configs.RdbcompressionZstd:
		return envelope.Zstd
	default:
		return envelope.None
	}
}

func (j *Jobs) snapshotAux(aofBase bool) []snapshot.Aux {
	base := "0"
	if aofBase {
		base = "1"
	}
	aux := []snapshot.Aux{
		{Name: "valkey-ver", Value: j.version},
		{Name: "redis-bits", Value: strconv.Itoa(strconv.IntSize)},
		{Name: "ctime", Value: strconv.FormatInt(j.engine.Wall().Seconds(), 10)},
		{Name: "used-mem", Value: strconv.FormatUint(j.engine.Memory.Used(), 10)},
	}
	aux = slices.Concat(aux, j.historyAux(), j.needsAux(), j.meaningAux())
	return slices.Concat(aux, []snapshot.Aux{{Name: "aof-base", Value: base}}, j.indexesAux())
}

// historyAux returns the aux fields with the data's replication position, so that a server that loads the snapshot can
// resume from there. Without a backlog the data has no position, and there are no fields.
func (j *Jobs) historyAux() []snapshot.Aux {
	h := j.history
	if !h.Active() {
		return nil
	}
	aux := []snapshot.Aux{
		{Name: auxDB, Value: strconv.Itoa(max(h.DB(), 0))},
		{Name: auxID, Value: h.DataID()},
		{Name: auxOffset, Value: strconv.FormatInt(h.Offset(), 10)},
	}
	// A rewind stands for a full sync. The fields by which a replica finds that its primary has lost data would make one
	// that cannot rewind refuse this snapshot.
	hasRewound := h.Elected() && j.isReplica()
	spans := h.Earlier()
	switch id, upTo := h.Second(); {
	case id == repl.NoID:
	case hasRewound:
		spans = append(slices.Clip(spans), repl.Span{ID: id, End: upTo - 1})
	default:
		aux = append(aux, snapshot.Aux{Name: snapshot.SecondID, Value: id},
			snapshot.Aux{Name: snapshot.SecondOffset, Value: strconv.FormatInt(upTo, 10)})
	}
	if len(spans) > 0 {
		aux = append(aux, snapshot.Aux{Name: snapshot.Earlier, Value: repl.FormatSpans(spans)})
	}
	if from := aof.Source(h.Source()); from != (aof.Source{}) {
		aux = append(aux, snapshot.Aux{Name: auxSource, Value: string(from.Append(nil))})
	}
	if text := h.RecordText(); text != "" {
		aux = append(aux, snapshot.Aux{Name: snapshot.SyncSet, Value: text},
			snapshot.Aux{Name: snapshot.SyncAncestry, Value: h.AncestryText()})
	}
	if j.unplaced > 0 && !hasRewound {
		aux = append(aux, snapshot.Aux{Name: snapshot.UnplacedStart, Value: strconv.FormatInt(j.unplaced, 10)})
	}
	if j.bornEmpty && !hasRewound {
		aux = append(aux, snapshot.Aux{Name: snapshot.EmptyStart, Value: "1"})
	}
	return aux
}

// The aux fields that hold a snapshot's replication position.
const (
	auxDB     = "repl-stream-db"
	auxID     = "repl-id"
	auxOffset = "repl-offset"
	auxSource = "repl-source"
)

// tempFile returns a new, unique path for a temporary file in dir.
func (j *Jobs) tempFile(extension string) string {
	j.files++
	return shell.PathInDir(j.config, fmt.Sprintf("temp-%d-%d.%s", os.Getpid(), j.files, extension))
}

// snapshotNow makes a whole snapshot without releasing the engine lock.
func (j *Jobs) snapshotNow(o snapshot.Options) error {
	job, err := snapshot.Start(o)
	if err == nil {
		err = job.Drain().Err
	}
	j.announce(observe.SnapshotEnded, err)
	return err
}
