package engine

import (
	"valkey/frontend/command"
	"valkey/server/engine/effects"
)

// Effect records a command that replicas and the append-only file run in place of the executed one. A handler may call
// it several times. If it never does, and has changed data, the command itself is recorded.
func (c *Call) Effect(argv ...[]byte) { c.EffectIn(c.Client.DB, argv...) }

// EffectIn is Effect in another database.
func (c *Call) EffectIn(db int, argv ...[]byte) {
	c.ownEffects = true
	c.Server.Effects.RecordCommand(c.unmuted(effects.ToAll), db, argv, effects.Known{Request: c.lastingArgv()})
}

// EffectTo records the command itself as an effect for the sinks in to, even if it has changed no data, as for PUBLISH.
func (c *Call) EffectTo(to effects.Sinks) {
	c.ownEffects = true
	c.recordItself(to)
}

// Replicate records a command for the replicas only, without a SELECT: it runs in whichever database is current.
func (c *Call) Replicate(argv ...[]byte) {
	c.ownEffects = true
	c.Server.Effects.Record(c.unmuted(effects.ToReplicas), effects.AnyDB, argv)
}

// InStream reports whether the replication stream carries the call's effects. It does not if a script or module has
// switched that off, or if a module makes the call while a replica runs the stream.
func (c *Call) InStream() bool {
	if outermost := c.engine.calls[0].Client; outermost.Replays {
		return c.Client == outermost
	}
	return c.unmuted(effects.ToReplicas) != 0
}

// NoEffect keeps the command itself from being propagated to the AOF and the replicas.
func (c *Call) NoEffect() { c.ownEffects = true }

// WantsEffects reports whether anything consumes effects. If not, a handler can skip building one.
func (c *Call) WantsEffects() bool { return c.Server.Effects.Wanted() }

func (c *Call) recordItself(to effects.Sinks) {
	known := effects.Known{Cmd: c.Cmd, Hash: c.hash, Hashed: c.hashed, Request: c.lastingArgv()}
	c.Server.Effects.RecordCommand(c.unmuted(to), c.Client.DB, c.Argv, known)
}

// lastingArgv returns the arguments of a long request if they stay intact until its effects are propagated, else nil.
func (c *Call) lastingArgv() [][]byte {
	if c.Size < effects.LongArgumentMin || c.engine.depth != 1 || c.Cmd.Flags.Has(command.Yields) {
		return nil
	}
	return c.Argv
}

// unmuted returns the sinks in to, minus those that a calling script or module has switched off. It notes a write
// that thus bypasses the AOF.
func (c *Call) unmuted(to effects.Sinks) effects.Sinks {
	if to&c.muted&effects.ToAOF != 0 {
		c.Server.Effects.NoteGap()
	}
	return to &^ c.muted
}

var wordDel = effects.Deletion(false)
