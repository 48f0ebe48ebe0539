//go:build cgo

package modhost

import (
	"syscall"
	"unsafe"

	"valkey/frontend/command"
)

// positions collects the answers of a command's function when it is asked which arguments are keys, or channels.
type positions struct {
	asked    question
	argc     int
	keys     []command.KeyRef
	channels []command.ChannelRef
}

// The flags of a channel.
const (
	channelIsPattern = 1 << iota
	channelPublish
	channelSubscribe
	channelUnsubscribe
	channelFlagEnd
)

// ask calls the module's command function to fill p with the positions of keys or channels. It does not set up a
// running command in the engine for that, as the engine may be in any state.
func (cmd *Command) ask(p *positions, argv [][]byte) {
	ctx := host.takeContext(cmd.module)
	p.argc = len(argv)
	ctx.client = &ctx.own
	ctx.positions = p
	ctx.callWithArguments(cmd.function, argv)
	ctx.collect()
	ctx.recycle()
}

// findKeys is a command.KeyFinder.
func (cmd *Command) findKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	p := &positions{asked: asksKeys, keys: dst}
	cmd.ask(p, argv)
	return p.keys, nil
}

// findChannels is a command.ChannelFinder.
func (cmd *Command) findChannels(argv [][]byte) []command.ChannelRef {
	p := &positions{asked: asksChannels}
	cmd.ask(p, argv)
	return p.channels
}

// takes reports whether an answer is valid: q is the question being asked, and at is the index of an argument.
func (p *positions) takes(q question, at int) bool { return p.asks(q) && at > 0 && at < p.argc }

func (p *positions) asks(q question) bool { return p != nil && p.asked == q }

func apiIsKeysPositionRequest(ctx *Context) bool { return ctx.positions.asks(asksKeys) }

func apiIsChannelsPositionRequest(ctx *Context) bool { return ctx.positions.asks(asksChannels) }

func apiKeyAtPos(ctx *Context, at int) {
	apiKeyAtPosWithFlags(ctx, at, int(command.RW|command.Access|command.Update))
}

func apiKeyAtPosWithFlags(ctx *Context, at, flags int) {
	if p := ctx.positions; p.takes(asksKeys, at) {
		p.keys = append(p.keys, command.KeyRef{Index: at, Flags: command.KeyFlag(flags) & keyFlags})
	}
}

func apiChannelAtPosWithFlags(ctx *Context, at, flags int) {
	if p := ctx.positions; p.takes(asksChannels, at) && flags&(channelPublish|channelSubscribe) != 0 {
		p.channels = append(p.channels, command.ChannelRef{Index: at, Pattern: flags&channelIsPattern != 0})
	}
}

func apiGetCommandKeys(ctx *Context, args []*String, count *int32) (*int32, error) {
	return apiGetCommandKeysWithFlags(ctx, args, count, nil)
}

// errNone sets errno to 0, which lets a module distinguish an empty result from a failure.
const errNone = syscall.Errno(0)

// apiGetCommandKeysWithFlags returns arrays that the module frees.
func apiGetCommandKeysWithFlags(_ *Context, args []*String, count *int32, flagsOut **int32) (*int32, error) {
	argv := appendBytes(nil, args)
	cmd, known := host.engine.Cmds.Find(argv)
	switch {
	case !known:
		return nil, syscall.ENOENT
	case !cmd.HasKeys():
		return nil, errNone
	case !cmd.ArityOK(len(argv)):
		return nil, syscall.EINVAL
	}
	keys, _ := cmd.AppendKeys(argv, nil) // A malformed command has no keys.
	*count = int32(len(keys))
	if len(keys) == 0 {
		return nil, errNone
	}
	column := func(of func(command.KeyRef) int) *int32 {
		out := cMake[int32](len(keys))
		for i, k := range keys {
			out[i] = int32(of(k))
		}
		return unsafe.SliceData(out)
	}
	if flagsOut != nil {
		*flagsOut = column(func(k command.KeyRef) int { return int(k.Flags) })
	}
	return column(func(k command.KeyRef) int { return k.Index }), nil
}
