package follow

import (
	"cmp"
	"context"
	"hash"
	"io"
	"sync"

	"github.com/rs/zerolog"

	"valkey/archive/object"
)

// fileBytes is the size from which a spool file takes no further segment. Sharing files saves descriptors in an outage.
const fileBytes = 1 << 20

// chain is the chain that a follower extends. It implements segmentSink, and belongs to the follower's goroutine.
type chain struct {
	*archiver
	name     string
	outbox   *outbox
	progress *progress
	health   *health
	sums     *checksums
	users    usersWatch
	log      zerolog.Logger
	// last is the last segment in the outbox. In a new chain it has only an End.
	last object.Segment

	// file holds the open segment from the offset fileAt on.
	file   *spoolFile
	fileAt int64
	writer object.SegmentWriter
	sum    hash.Hash32
	// err is why the open segment is incomplete.
	err error

	// stopKeeper is nil until a primary has accepted the chain.
	stopKeeper context.CancelFunc
	keeper     sync.WaitGroup
}

func (c *chain) begin() error {
	if c.file != nil && c.file.size >= fileBytes {
		c.releaseFile()
	}
	if c.err = c.spool.checkLimit(); c.err == nil && c.file == nil {
		c.file, c.err = c.spool.create()
	}
	if c.err == nil {
		c.fileAt = c.file.size
		c.sum.Reset()
		c.err = c.writer.Begin(io.MultiWriter(c.file, c.sum), c.Recipients)
	}
	return c.err
}

func (c *chain) add(offset int64, b []byte) error {
	c.err = cmp.Or(c.err, c.writer.Add(offset, b))
	return c.err
}

func (c *chain) finish(s object.Segment) error {
	if c.err == nil {
		c.err = c.writer.Finish(s.Name(c.name))
	}
	if c.err != nil {
		return c.err
	}
	file, content := c.file, c.file.from(c.fileAt)
	file.holders.Add(1)
	c.spool.queued.Add(content.Size())
	if len(c.Recipients) > 0 {
		c.sums.add(s.Name(c.name), c.sum.Sum32())
	}
	c.outbox.add(upload{s.Name(c.name), content, c.name, s, func(isStored bool) {
		c.spool.queued.Add(-content.Size())
		file.release()
		if isStored {
			c.progress.store(s)
		}
	}})
	c.last = s
	c.progress.hasBegun.Store(true)
	return nil
}

func (c *chain) noteUnknown(name string, offset int64) {
	n := &object.Note{Offset: offset, Second: c.last.Next, Writer: c.id, Kind: object.UnknownCommand}
	if c.progress.unknown.Swap(n) == nil {
		c.log.Warn().Str("command", name).Msg("A restore cannot run this command. If it is a renamed one, add " +
			"--rename-command")
	}
}

func (c *chain) noteRepeated(second, offset int64) {
	n := object.Note{Offset: offset, Second: second, Writer: c.id, Kind: object.RepeatedSecond}
	c.outbox.add(upload{name: n.Name(c.name), content: object.Section(nil)})
}

func (c *chain) wantsEverySecond() bool {
	return c.progress.awaitsBase.Load() || c.last.Next <= c.progress.baseSecond.Load()
}

func (c *chain) releaseFile() {
	if c.file != nil {
		c.file.release()
		c.file = nil
	}
}

// close stops the work on the chain. What is in the outbox is still uploaded.
func (c *chain) close() {
	if c.stopKeeper != nil {
		c.stopKeeper()
		c.keeper.Wait()
	}
}
