package json

import (
	"bytes"
	"errors"
	"fmt"

	"valkey/store"
	"valkey/store/mem"
)

// Check verifies the document's layout, the totals in every tree node, and every name index.
func (Kind) Check(v store.Value) error {
	if len(v.Body) == 0 {
		return nil
	}
	return trees{env: v.Env}.check(v.Body)
}

func (t trees) check(v []byte) error {
	if !isTree(v) {
		return checkPacked(v)
	}
	typ := typeOf(v)
	c := checking{trees: t, handle: v, serial: -1}
	root, _ := t.read(rootOf(v))
	if err := c.node(typ, rootOf(v), root.height); err != nil {
		return err
	}
	if indexOf(v) == 0 {
		if typ == Object && root.height > 0 {
			return errors.New("json: an object of several leaves has no index")
		}
		return nil
	}
	index := t.index(v)
	if index.Len() != root.count {
		return fmt.Errorf("json: an index of %d names for %d members", index.Len(), root.count)
	}
	return index.Check()
}

// checkPacked prints a packed value, parses the text again and compares the sizes. The bytes are not compared, because
// arithmetic can leave a Number such as "3", which parses as an Integer.
func checkPacked(v []byte) error {
	if oversized(v) {
		return fmt.Errorf("json: a packed value of %d bytes", len(v))
	}
	text := appendPacked(nil, v)
	p := Parser{Lenient: true}
	back, err := p.Parse(text, DepthMax)
	if err != nil {
		return fmt.Errorf("json: %q: %w", text, err)
	}
	if w := weighPacked(v); w.text != len(text) || w.elements != weighPacked(back.b).elements {
		return fmt.Errorf("json: %q weighs %v", text, w)
	}
	return nil
}

// checking is the state of a check of one tree.
type checking struct {
	trees
	handle []byte
	// serial is the serial number that the object's next member must exceed.
	serial int
}

func (c *checking) node(typ Type, r mem.Ref, height int) error {
	n, items := c.read(r)
	want := c.sum(typ, height, items)
	want.bytes += allocated(n.size)
	if *n != want {
		return fmt.Errorf("json: a node says %v, want %v", *n, want)
	}
	if fitting(typ, height, items, 8) != len(items) || n.count == 0 && r != rootOf(c.handle) {
		return fmt.Errorf("json: a node of %d items in %d bytes", n.count, n.size)
	}
	if height == 0 {
		return c.leaf(typ, items)
	}
	for slot := range len(items) / childBytes {
		ref, mark := childOf(items, slot)
		child, _ := c.read(ref)
		if typ == Object && mark <= c.serial || typ != Object && mark != child.count {
			return fmt.Errorf("json: a child of %d items has the mark %d", child.count, mark)
		}
		c.serial = mark - 1
		if err := c.node(typ, ref, height-1); err != nil {
			return err
		}
	}
	return nil
}

func (c *checking) leaf(typ Type, items []byte) error {
	for it := (item{}); typ != String && len(items) > 0; {
		items = it.next(typ, items)
		if typ == Object {
			var p itemPath
			found := c.findMember(&p, c.handle, contentOf(it.name))
			if it.serial <= c.serial || p.serial != it.serial || !bytes.Equal(found, it.value) {
				return fmt.Errorf("json: member %q, number %d, is out of place", contentOf(it.name), it.serial)
			}
			c.serial = it.serial
		}
		if err := c.check(it.value); err != nil {
			return err
		}
	}
	return nil
}
