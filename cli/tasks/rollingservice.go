package tasks

import (
	"context"
	"slices"
	"strconv"

	"valkey/cli/remote"
)

// seen returns the fleets whose servers accept the task's login.
func (t *rolling) seen() []*fleet {
	return slices.DeleteFunc(slices.Clone(t.fleets), func(f *fleet) bool { return slices.Contains(t.unseen, f.name) })
}

// checkDisks adds a note for servers without the space for a dump, which they may need to write on shutdown or in a
// full sync. It neither fails nor asks, since most restarts need no dump, and the command may be what frees the space.
func (t *rolling) checkDisks(ctx context.Context, p *plan, fleets []*fleet) error {
	for _, f := range fleets {
		short, err := shortDisks(t.runner, f.servers(), spaceForData, dumpSize(ctx, t.runner, f))
		if err != nil {
			return err
		}
		if short != "" {
			p.note("a server without room for a copy of its data may not stop, or not return:%s", short)
		}
	}
	return nil
}

// prepareHandBack registers a failover back to the current primary of f, for use if the next primary accepts no writes.
func (t *rolling) prepareHandBack(f *fleet) {
	t.addHandBack(f, probeKey, func() error { return t.orderReturn(f) })
}

// orderReturn requests a coordinated failover back to f.primary, the server that was the primary when f was read.
func (t *rolling) orderReturn(f *fleet) error {
	former := f.primary.Target
	return t.dir.anySentinel(func(s *remote.Node) error {
		_, err := s.Do("SENTINEL", "FAILOVER", f.name, "COORDINATED", "TO", former.Host, strconv.Itoa(former.Port))
		return err
	})
}

func (t *rolling) addHandBack(f *fleet, key string, order func() error) {
	if t.wait.service == nil || slices.Contains(t.unseen, f.name) {
		return
	}
	t.handBacks = append(t.handBacks, func() error {
		if leads, _ := tryWrite(f.primary, key); leads || f.checkWrites(key) == nil {
			return nil
		}
		t.ui.Say("      handing back to %s", f.primary.Target.Address())
		return order()
	})
}
