package frontport

import (
	"errors"
	"time"

	"valkey/frontport/core"
)

var errForgotten = errors.New("the connection is dead, although the server takes new ones")

// ownLinks watches a loop's connections of type core.OwnLink, which have no pings.
type ownLinks struct {
	watcher flowWatch
	// byWire includes closed wires until the next round.
	byWire map[*wire]*ownLink
}

type ownLink struct {
	*core.OwnLink
	flow
}

func (o *ownLinks) add(w *wire, k *core.OwnLink) {
	o.byWire[w] = &ownLink{OwnLink: k}
}

// failForgotten returns how soon it must be called again.
func (o *ownLinks) failForgotten() time.Duration {
	if len(o.byWire) == 0 {
		return time.Hour
	}
	hasBegun, wait := o.watcher.nextRound()
	if !hasBegun {
		return wait
	}
	for w, k := range o.byWire {
		if w.dropped {
			delete(o.byWire, w)
		} else if state, isForgotten := o.watcher.look(w.fd, &k.flow); isForgotten {
			o.watcher.port.stats.deadFlows.Add(1)
			k.Fail(errForgotten)
		} else {
			k.Endure(state)
		}
	}
	return wait
}
