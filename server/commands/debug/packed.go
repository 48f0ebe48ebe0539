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
	// packedMax is the largest allowed threshold. It matches Valkey, whose list nodes store their size in 32 bits.
	packedMax = 1<<32 - 1<<20
)

// packedThreshold sets the size from which a list element gets a node to itself, for tests.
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

// elements writes the first elements of a value to the log, where Valkey prints them to standard output. It returns the
// error other if the value's encoding is not enc.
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

// shaped is implemented by a store.Kind that can describe the internal layout of its values, for DEBUG OBJECT.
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
