//go:build cgo

package modhost

import (
	"math"
	"sync/atomic"
	"syscall"
	"unsafe"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/waiting"
)

// BlockedClient is a command that a module answers later. It outlives its client's wait, which a timeout or a lost
// connection may end, and lasts until the module has called UnblockClient. If it waits for keys, it ends with the wait
// instead.
type BlockedClient struct {
	handle
	module *Module
	// The fields from clientID to replies are set when the command blocks, so threads read them without the lock.
	clientID uint64
	db       int
	proto    int
	argv     [][]byte
	// args holds the arguments as the module received them.
	args   stringList
	onKeys bool
	// task tracks the command while the module works on it in the background, and so may still change data. It is nil for
	// a command blocked on keys, which goes through the admission checks again when it wakes.
	task *task
	// replies collects what the module writes through thread-safe contexts, until the client is answered.
	replies *replies

	// client is nil once the wait has ended, or if the command could not block.
	client *session.Client
	// answered is true if a reply or a timeout has ended the wait, so that onDisconnect is not called.
	answered bool
	// replied is true if UnblockClient has ended the wait with a reply.
	replied bool
	// withheld is the reply of a command that a keyspace notification callback has blocked after it ran, or nil.
	withheld     []byte
	onReply      callback
	onTimeout    callback
	onDisconnect callback
	freeData     callback
	data         unsafe.Pointer
	// answer, if not nil, replaces onReply. API functions that block a client themselves, such as BlockClientOnAuth, set
	// it.
	answer func(c *engine.Call) error

	unblocked atomic.Bool
	// startedNs is the monotonic time of the last BlockedClientMeasureTimeStart, or 0 before the first.
	startedNs atomic.Int64
	// workedNs is the sum of the times that the module has measured. It is added to the command's duration.
	workedNs atomic.Int64
}

// blockedClients holds the blocked clients of all modules.
type blockedClients struct {
	byClient map[*session.Client]*BlockedClient
	// count is each module's number of blocked clients and of its own calls that have blocked ([promise]). These keep the
	// module loaded. No entry is 0.
	count map[*Module]int
}

func (all *blockedClients) open() {
	all.byClient, all.count = map[*session.Client]*BlockedClient{}, map[*Module]int{}
}

func (all *blockedClients) hold(m *Module) { all.count[m]++ }

func (all *blockedClients) release(m *Module) {
	all.count[m]--
	if all.count[m] == 0 {
		delete(all.count, m)
	}
}

// deadlineSlackMs lets a timer of the same length fire before a wait times out, as in Valkey.
const deadlineSlackMs = 2

// unblocksOnDeletion is the flag of BlockClientOnKeysWithFlags.
const unblocksOnDeletion = 1

func apiBlockClient(ctx *Context, onReply, onTimeout, freeData callback, timeoutMs int64) (*BlockedClient, error) {
	b := &BlockedClient{onReply: onReply, onTimeout: onTimeout, freeData: freeData}
	return b.block(ctx, timeoutMs, waiting.For{Kind: session.BlockLibrary})
}

func apiBlockClientOnKeys(ctx *Context, onReply, onTimeout, freeData callback, timeoutMs int64, keys []*String,
	data unsafe.Pointer) (*BlockedClient, error) {
	return apiBlockClientOnKeysWithFlags(ctx, onReply, onTimeout, freeData, timeoutMs, keys, data, 0)
}

func apiBlockClientOnKeysWithFlags(ctx *Context, onReply, onTimeout, freeData callback, timeoutMs int64, keys []*String,
	data unsafe.Pointer, flags int) (*BlockedClient, error) {
	b := &BlockedClient{onReply: onReply, onTimeout: onTimeout, freeData: freeData, data: data, onKeys: true}
	return b.block(ctx, timeoutMs, waiting.For{
		Kind: session.BlockKeys, Keys: appendBytes(nil, keys), Type: waiting.AnyType, OnGone: flags&unblocksOnDeletion != 0,
	})
}

// block blocks the command of ctx. If that command must not wait, the client gets an error, and the module gets a
// BlockedClient that behaves as if its client had disconnected.
func (b *BlockedClient) block(ctx *Context, timeoutMs int64, wait waiting.For) (*BlockedClient, error) {
	c, notified := ctx.origin, ctx.purpose == forNotification
	switch {
	case c == nil, notified && !c.MayBlock():
		return nil, syscall.EINVAL
	case c.Client.Block != nil, c.Client.Class() != session.ClassNormal:
		return nil, syscall.ENOTSUP
	}
	cl := c.Client
	b.handle = newHandle(b)
	b.module = ctx.module
	b.clientID = cl.ID
	b.db = ctx.db
	b.proto = c.Reply.Proto
	b.replies = newReplies(b.proto)
	b.argv, _ = session.CopyArgv(c.Argv)
	// In Valkey the arguments last as long as the wait, so modules point into them without retaining them.
	b.args, ctx.args = ctx.args, stringList{}
	host.blocked.hold(b.module)
	if err := mayBlock(ctx, timeoutMs); err != nil {
		ctx.replyError(err)
		if b.onKeys {
			host.mailbox.post(b.free)
		}
		return b, nil
	}
	if notified {
		b.withheld = host.access.TakeReply(c)
	} else {
		cl.DB = ctx.db
	}
	if timeoutMs != 0 {
		wait.Deadline = max(clock.Now().AddMs(timeoutMs+deadlineSlackMs), 1)
	}
	if !b.onKeys {
		b.task = host.changes.begin(c)
	}
	wait.TimedOut = (*resp.Writer).NullArray
	c.Block(wait)
	cl.Block.OnTimeout, cl.Block.OnEnd = b.timeOut, b.waitEnded
	cl.Block.Uninterruptible = !b.onTimeout.exists()
	b.client, host.blocked.byClient[cl] = cl, b
	return b, nil
}

func mayBlock(ctx *Context, timeoutMs int64) error {
	switch {
	case timeoutMs > math.MaxInt64-apiMilliseconds()-2*deadlineSlackMs:
		return errBlockTimeout
	case host.access.InLua():
		return errBlockInScript
	case !ctx.origin.MayBlock():
		return errBlockInExec
	case ctx.purpose == forReply || ctx.purpose == forTimeout:
		return errBlockInReply
	}
	return nil
}

// waitEnded runs at the end of the wait, whatever has ended it.
func (b *BlockedClient) waitEnded() {
	cl := b.client
	b.client = nil
	delete(host.blocked.byClient, cl)
	if !b.answered && b.onDisconnect.exists() {
		host.mailbox.post(func() { b.disconnected(cl) })
	}
	if b.onKeys && !b.unblocked.Swap(true) {
		host.mailbox.post(b.free)
	}
}

func (b *BlockedClient) disconnected(cl *session.Client) {
	if b.module == nil { // A thread has unblocked the client meanwhile, and b has been freed.
		return
	}
	ctx := host.enter(b.module, cl)
	ctx.blocked = b
	b.onDisconnect.call(ctx.word(), b.word())
	ctx.leave()
}

// callAsCommand calls f to answer the command, and reports whether f has succeeded.
func (b *BlockedClient) callAsCommand(f callback, c *engine.Call, p purpose) bool {
	ctx := host.enterCommand(b.module, c, p)
	ctx.blocked = b
	if c.Retrying() {
		ctx.readyKey = newString(nil, host.engine.Waiting.ServedKey())
		defer ctx.readyKey.release()
	}
	ok := ctx.callWithArguments(f, c.Argv)
	if !ok && c.Retrying() {
		ctx.replies().discard()
	}
	ctx.leave()
	return ok
}

// retry asks the module whether the key that has woken the command lets it answer.
func (b *BlockedClient) retry(c *engine.Call) {
	if b.answered = !b.unblocked.Load() && b.callAsCommand(b.onReply, c, forReply); !b.answered {
		c.Block(waiting.For{Kind: session.BlockKeys})
	}
}

// timeOut ends the wait at its deadline, or for CLIENT UNBLOCK.
func (b *BlockedClient) timeOut() {
	b.answered = true
	host.access.Answer(b.client, func(c *engine.Call) error {
		c.NoEffect()
		if err := b.task.verdict(c.Client); err != nil {
			return err
		}
		c.Reply.Raw(b.withheld)
		switch {
		case b.onTimeout.exists():
			b.callAsCommand(b.onTimeout, c, forTimeout)
		case b.withheld == nil:
			c.Reply.NullArray()
		}
		c.StartNs -= b.workedNs.Load()
		return nil
	})
}

// apiUnblockClient needs no lock.
func apiUnblockClient(b *BlockedClient, data unsafe.Pointer) error {
	switch {
	case b == nil:
		return syscall.EINVAL
	case b.onKeys && !b.onTimeout.exists():
		return syscall.ENOTSUP
	case !b.unblocked.Swap(true):
		host.mailbox.post(func() { b.finish(data) })
	}
	return nil
}

func apiAbortBlock(b *BlockedClient) error {
	b.onReply, b.onDisconnect = callback{}, callback{}
	return apiUnblockClient(b, nil)
}

// finish completes UnblockClient under the lock: it answers the client, if the client is still waiting.
func (b *BlockedClient) finish(data unsafe.Pointer) {
	if !b.onKeys {
		b.data = data
	}
	if b.task != nil && b.onReply.exists() { // The callback may write.
		host.changes.start(b.task, b.conclude)
	} else {
		b.conclude()
	}
}

func (b *BlockedClient) conclude() {
	switch {
	case b.client == nil:
	case b.onKeys:
		b.timeOut()
	default:
		b.answered = true
		b.replied = true
		host.access.Answer(b.client, b.reply)
	}
	b.free()
}

func (b *BlockedClient) reply(c *engine.Call) error {
	c.NoEffect()
	c.StartNs -= b.workedNs.Load()
	if b.answer != nil {
		return b.answer(c)
	}
	if err := b.task.verdict(c.Client); err != nil {
		return err
	}
	mark := len(c.Reply.Buf)
	c.Reply.Raw(b.withheld)
	if b.onReply.exists() {
		b.callAsCommand(b.onReply, c, forReply)
	}
	if err := b.task.failure; err != nil {
		c.Reply.Cut(mark)
		return err
	}
	b.replies.moveTo(b.module, c)
	return nil
}

func (b *BlockedClient) free() {
	if b.data != nil && b.freeData.exists() {
		ctx := host.enter(b.module, nil)
		ctx.blocked, ctx.db = b, b.db
		b.freeData.call(ctx.word(), uintptr(b.data))
		ctx.leave()
	}
	host.blocked.release(b.module)
	host.changes.end(b.task)
	b.module = nil
	b.args.free(&host.strings)
	b.replies.free()
	b.release()
}

func apiSetDisconnectCallback(b *BlockedClient, f callback) { b.onDisconnect = f }

func apiIsBlockedReplyRequest(ctx *Context) bool { return ctx.purpose == forReply }

func apiIsBlockedTimeoutRequest(ctx *Context) bool { return ctx.purpose == forTimeout }

func apiGetBlockedClientHandle(ctx *Context) *BlockedClient { return ctx.blocked }

func apiGetBlockedClientReadyKey(ctx *Context) *String { return ctx.readyKey }

func apiBlockedClientDisconnected(ctx *Context) bool {
	return ctx.purpose == forCallback && ctx.blocked != nil && !ctx.blocked.replied
}

func apiGetBlockedClientPrivateData(ctx *Context) unsafe.Pointer {
	if ctx.blocked == nil {
		return nil
	}
	return ctx.blocked.data
}

func apiBlockClientGetPrivateData(b *BlockedClient) unsafe.Pointer { return b.data }

func apiBlockClientSetPrivateData(b *BlockedClient, data unsafe.Pointer) { b.data = data }

func apiBlockedClientMeasureTimeStart(b *BlockedClient) error {
	b.startedNs.Store(monotonicNs())
	return nil
}

func apiBlockedClientMeasureTimeEnd(b *BlockedClient) error {
	started := b.startedNs.Load()
	if started == 0 {
		return errFailed
	}
	b.workedNs.Add(monotonicNs() - started)
	return nil
}

func apiSignalKeyAsReady(ctx *Context, key *String) {
	host.engine.Waiting.KeyFilled(ctx.db, key.bytes(), waiting.AnyType)
}
