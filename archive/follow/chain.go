package follow

import (
	"cmp"
	"context"
	"sync"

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
	users    usersWatch
	// last is the last segment in the outbox. In a new chain it has only an End.
	last object.Segment

	// file holds the open segment from the offset fileAt on.
	file   *spoolFile
	fileAt int64
	writer object.SegmentWriter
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
		c.err = c.writer.Begin(c.file, c.Recipients)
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
	c.outbox.add(upload{s.Name(c.name), content, func(isStored bool) {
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
