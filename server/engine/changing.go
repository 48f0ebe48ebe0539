package engine

import (
	"valkey/frontend/command"
	"valkey/server/engine/change"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
)

// mayChange is the admission rule that refuses a write while the data may not change (see package change). It is for
// writes that cannot be delayed, such as those in EXEC or in a script.
func mayChange(c *Call) Verdict {
	if !c.flags.Has(command.Write) {
		return Proceed()
	}
	return Refuse(c.engine.changeRefusal(c.muted&effects.ToReplicas == 0)).As(RefusedChange)
}

// changeRefusal returns why the running code may not change the data, or nil. replicated says that the change is meant
// for the replication stream: a module may make local changes on a replica, but cannot replicate from there.
func (e *Engine) changeRefusal(replicated bool) error {
	outermost := &e.calls[0]
	if acceptedElsewhere := e.States.Any(state.Loading) || e.depth > 0 && outermost.Client.Replays; acceptedElsewhere {
		return nil
	}
	if e.depth > 0 && outermost.Cmd == &callbackDecl {
		if err := e.moduleAccess.hooks.Outdated(); err != nil {
			return err
		}
	}
	if !e.States.Any(change.Closing) {
		return nil
	}
	by := e.author()
	if by != change.Command && replicated && e.Config.ReplicaReadOnly {
		by |= change.Message
	}
	switch obstacles := e.Changes.Obstacles(by); {
	case obstacles.Has(change.Replica):
		return ErrReadOnly
	case obstacles.Has(change.NoSet):
		return ErrNoSet
	case obstacles.Has(change.Restore):
		return ErrRestoring
	case obstacles != 0:
		return errWritesPaused
	}
	return nil
}

// author classifies the running code for package change, which decides whether data may change now. It returns
// change.Command for a client's write that has passed the admission checks, and otherwise change.Unadmitted. Those
// checks have not seen what a module calls outside such a write, and their verdict on a blocked command is out of date
// by the time the command is answered.
func (e *Engine) author() change.Author {
	for i := range e.depth {
		switch c := &e.calls[i]; {
		case c.answers, c.isNested() && !c.inLua():
			return change.Unadmitted
		case c.flags&(command.Write|command.MayReplicate) != 0:
			return change.Command
		}
	}
	return change.Unadmitted
}
