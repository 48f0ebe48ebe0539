package replay

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"strconv"
	"sync"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/frontend/resp"
)

// downloadsAtOnce is how many segments are on their way or in memory. It hides the latency of the place.
const downloadsAtOnce = 32

// stream downloads the objects of a plan. It implements persist.Stream.
type stream struct {
	*Reader
	ctx  context.Context
	plan *catalog.Plan
}

func (s stream) Base(load func(io.Reader, int64) error) error {
	b := s.plan.Base
	var refusal error // If the object is intact, the load has failed for another reason.
	err := s.plan.Chain.ReadDump(s.ctx, b, func(stored io.Reader) error {
		return object.Unpack(stored, s.Keys, func(content *bufio.Reader) error {
			refusal = load(s.UI.Meter(s.ctx, content, "loaded"), b.Bytes)
			return nil
		})
	})
	return cmp.Or(err, refusal)
}

func (s stream) Commands(run func(io.Reader) error) error {
	ctx, stop := context.WithCancel(s.ctx)
	s.ctx = ctx
	c := &commands{stream: s, unread: resp.AppendCommand(nil, "SELECT", strconv.Itoa(s.plan.Base.DB))}
	defer c.downloads.Wait()
	defer stop()
	for range downloadsAtOnce {
		c.download(nil)
	}
	err := run(c)
	return cmp.Or(c.current.err, err)
}

// commands reads the pieces of a plan in order. It gives no byte of a segment before all of it is found intact.
type commands struct {
	stream
	downloads sync.WaitGroup
	// begun counts the downloads, and coming has the results of those that have not been read yet.
	begun   int
	coming  []chan piece
	current piece
	unread  []byte
}

type piece struct {
	commands []byte
	err      error
}

// download begins to fetch the next piece into buffer.
func (c *commands) download(buffer []byte) {
	if c.begun == len(c.plan.Pieces) {
		return
	}
	want, result := c.plan.Pieces[c.begun], make(chan piece, 1)
	c.begun++
	c.coming = append(c.coming, result)
	c.downloads.Go(func() { // The goroutine ends with its request, or with c.ctx.
		var p piece
		p.err = c.Catalog.Unpack(c.ctx, want.Name, c.Keys, func(content *bufio.Reader) (err error) {
			p.commands, err = object.ReadSegment(buffer[:0], content, want.Name, want.From, want.To)
			return err
		})
		result <- p
	})
}

func (c *commands) Read(b []byte) (int, error) {
	for len(c.unread) == 0 && c.current.err == nil {
		if len(c.coming) == 0 {
			return 0, io.EOF
		}
		c.UI.Progress("replayed %d of %d segments", c.begun-len(c.coming), len(c.plan.Pieces))
		used := c.current.commands
		c.current, c.coming = <-c.coming[0], c.coming[1:]
		c.unread = c.current.commands
		c.download(used)
	}
	if c.current.err != nil {
		return 0, c.current.err
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}
