package debug

import (
	"fmt"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
)

const (
	// shownElements is how many elements of a value are written to the log.
	shownElements = 128
	// packedMax is the largest threshold: that of Valkey, whose nodes have 32 bits for their size.
	packedMax = 1<<32 - 1<<20
)

// packedThreshold sets how long an element of a list is that has a node of its own, for tests.
func packedThreshold(c *engine.Call) error {
	n, ok := configs.ParseMemory(string(c.Argv[2]))
	if !ok || n > packedMax {
		return errPackedMaximum
	}
	c.Server.Switches.ListLarge = int(n)
	c.Server.SetLimits()
	c.Reply.OK()
	return nil
}

func listpack(c *engine.Call) error { return elements(c, store.Listpack, errNotListpack, "Listpack") }

func quicklist(c *engine.Call) error {
	return elements(c, store.Quicklist, errNotQuicklist, "Quicklist")
}

// elements writes what a value holds to the log, which is where Valkey's standard output is.
func elements(c *engine.Call, enc store.Encoding, other resp.Error, name string) error {
	en := raw(c, c.Argv[2])
	if !en.Exists() {
		return engine.ErrNoKey
	}
	if en.Encoding() != enc {
		return other
	}
	c.Front.Host.Log(session.LogNotice, fmt.Sprintf("%s of %d elements:%s", name, en.Elements(), shape(en, false)))
	i := 0
	en.Kind().Walk(en.Value(), 0, shownElements, func(e store.Element) {
		if i < shownElements {
			c.Front.Host.Log(session.LogNotice, fmt.Sprintf("%d: %.128q %.128q", i, e.Key, e.Value))
		}
		i++
	})
	c.Reply.Simple(name + " structure printed on stdout")
	return nil
}

// shaped is a kind that has more to tell of how its values are stored.
type shaped interface {
	Shape(v store.Value, fast bool) string
}

func shape(en store.Entry, fast bool) string {
	if en.Type() != store.String {
		if k, ok := en.Kind().(shaped); ok {
			return k.Shape(en.Value(), fast)
		}
	}
	return ""
}
