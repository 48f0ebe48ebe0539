package hyperloglog

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bits"
)

// PFAdd adds elements.
var PFAdd = engine.Command{
	Spec: command.Spec{
		Name: "pfadd", Group: command.GroupHyperloglog, Since: "2.8.9",
		Complexity: "O(1) per element",
		Summary:    "Adds elements to the HyperLogLog at a key, which is created if missing.",
		Arity:      -2,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("element").Many().Opt()},
	},
	Run: pfAdd,
}

// sparseRoom is the size of addSparse's stack buffer: the default hll-sparse-max-bytes, plus some space for a change.
const sparseRoom = 3 << 10

func pfAdd(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.String)
	if err != nil {
		return err
	}
	changes := 0
	var b bits.HLL
	if w.Exists() {
		if b, err = hllOf(w.Entry()); err != nil {
			return err
		}
	}
	elements := c.Argv[2:]
	if b != nil && b.Dense() {
		changes = addDense(&w, b, elements)
	} else if changes, err = addSparse(&w, b, elements, int(c.Config.HllSparseMaxBytes)); err != nil {
		return err
	}
	if changes == 0 {
		w.Unshare()
		c.Reply.Int(0)
		return nil
	}
	w.DoneMany(changes, configs.NotifyString, "pfadd")
	c.Reply.Int(1)
	return nil
}

// addDense adds elements to a dense HyperLogLog. It does not start a write unless an element changes a register, which
// becomes rare as the HyperLogLog fills.
func addDense(w *engine.Write, b bits.HLL, elements [][]byte) (changes int) {
	for len(elements) > 0 && b.Has(elements[0]) {
		elements = elements[1:]
	}
	if len(elements) == 0 {
		return 0
	}
	b = w.Bytes(len(b), 0, len(b))
	_, changes, _ = b.AddAll(elements, 0)
	return changes
}

// addSparse adds elements to a copy of the sparse HyperLogLog old, and stores the copy if it changed. If old is nil it
// creates a HyperLogLog, which also counts as a change.
func addSparse(w *engine.Write, old bits.HLL, elements [][]byte, sparseMax int) (changes int, err error) {
	var room [sparseRoom]byte
	b := bits.HLL(append(room[:0], old...))
	if old == nil {
		b = bits.NewHLL(b)
		b.Stale()
		changes = 1
	}
	b, added, ok := b.AddAll(elements, sparseMax)
	if !ok {
		return 0, errCorrupt
	}
	changes += added
	if changes > 0 {
		keep(w, b)
	}
	return changes, nil
}
