package replay

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"io"
	"strconv"
	"sync"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/frontend/resp"
)

const (
	// downloadsAtOnce is how many pieces are on their way or in memory. It hides the latency of the place.
	downloadsAtOnce = 32
	// aheadBytesMax bounds their size. A piece of over an eighth of it is not held in memory, but replayed as it arrives.
	aheadBytesMax = 80 << 20
)

// stream downloads the objects of a plan. It implements persist.Stream.
type stream struct {
	*Reader
	ctx  context.Context
	plan *catalog.Plan
}

func (s stream) Base(load func(io.Reader, int64) error) error {
	b := s.plan.Base
	ctx, stop := context.WithCancelCause(s.ctx)
	defer stop(nil)
	var refusal error // If the object is intact, the load has failed for another reason.
	err := s.plan.Chain.ReadDump(ctx, b, func(stored io.Reader) error {
		return object.Unpack(stored, s.Keys, func(content *bufio.Reader) error {
			refusal = load(s.Guard.watch(s.UI.Meter(ctx, content, "loaded"), stop), b.Bytes)
			return nil
		})
	})
	return cmp.Or(context.Cause(ctx), err, refusal)
}

func (s stream) Commands(run func(io.Reader) error) error {
	ctx, stop := context.WithCancelCause(s.ctx)
	s.ctx = ctx
	c := &commands{stream: s}
	defer c.downloads.Wait()
	defer stop(nil)
	selection := bytes.NewReader(resp.AppendCommand(nil, "SELECT", strconv.Itoa(s.plan.Base.DB)))
	err := run(s.Guard.watch(io.MultiReader(selection, c), stop))
	if err != nil && c.err == nil && c.current != nil { // Damage is the better explanation.
		_, c.err = io.Copy(io.Discard, c.current)
	}
	return cmp.Or(context.Cause(ctx), c.err, err)
}

// commands reads the pieces of a plan in order.
type commands struct {
	stream
	downloads sync.WaitGroup
	// done counts the pieces that have been read, and current is the next, or nil.
	done    int
	current io.Reader
	// coming has the downloads that follow it, and aheadBytes the size of those and of current.
	coming     []chan download
	aheadBytes int64
	err        error
}

type download struct {
	commands io.Reader
	err      error
}

func (c *commands) Read(b []byte) (n int, err error) {
	for n == 0 && c.err == nil {
		if c.done == len(c.plan.Pieces) {
			return 0, io.EOF
		}
		if c.current == nil {
			c.err = c.advance()
			continue
		}
		if n, err = c.current.Read(b); err == io.EOF {
			c.aheadBytes -= sizeOf(c.plan.Pieces[c.done])
			c.done, c.current = c.done+1, nil
		} else {
			c.err = err
		}
	}
	return n, c.err
}

// advance waits for the next piece. It leaves c.current nil if the plan has had to change.
func (c *commands) advance() error {
	c.UI.Progress("replayed %d of %d segments", c.done, len(c.plan.Pieces))
	for _, piece := range c.plan.Pieces[c.done+len(c.coming):] {
		if len(c.coming) == downloadsAtOnce || c.aheadBytes+sizeOf(piece) > aheadBytesMax {
			break
		}
		c.begin(piece)
	}
	next := <-c.coming[0]
	c.coming = c.coming[1:]
	if next.err != nil && c.plan.Replan(c.ctx, c.done, next.err) {
		c.coming, c.aheadBytes = nil, 0
		return nil
	}
	c.current = next.commands
	return next.err
}

// sizeOf returns what a piece counts against aheadBytesMax. The offsets include messages, which are not stored.
func sizeOf(piece catalog.Piece) int64 { return min(piece.To-piece.From, aheadBytesMax) }

func (c *commands) begin(piece catalog.Piece) {
	result := make(chan download, 1)
	c.coming = append(c.coming, result)
	isLarge := sizeOf(piece) > aheadBytesMax/8
	c.aheadBytes += sizeOf(piece)
	c.downloads.Go(func() { // The goroutine ends with its request, or with c.ctx.
		if isLarge {
			from, to := io.Pipe()
			defer context.AfterFunc(c.ctx, func() { from.CloseWithError(c.ctx.Err()) })()
			result <- download{commands: from}
			to.CloseWithError(c.plan.Copy(c.ctx, to, piece, c.Keys))
			return
		}
		whole := bytes.NewBuffer(make([]byte, 0, sizeOf(piece)))
		err := c.plan.Copy(c.ctx, whole, piece, c.Keys)
		result <- download{whole, err}
	})
}
