package hyperloglog

import (
	"bytes"
	"fmt"
	"math"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bits"
)

// PFDebug shows the internal representation of a HyperLogLog.
var PFDebug = engine.Command{
	Spec: command.Spec{
		Name: "pfdebug", Group: command.GroupHyperloglog, Since: "2.8.9",
		Complexity: "N/A",
		Summary:    "Shows the inside of a HyperLogLog.",
		Arity:      3,
		Flags:      command.Write | command.DenyOOM | command.Admin,
		DocFlags:   command.DocSyscmd,
		Keys:       []command.KeySpec{command.KeyAt(2, command.RW, command.Access)},
		Args:       []command.Arg{command.Str("subcommand"), command.KeyArg("key", 0)},
	},
	Run: pfDebug,
}

// PFSelfTest checks the implementation.
var PFSelfTest = engine.Command{
	Spec: command.Spec{
		Name: "pfselftest", Group: command.GroupHyperloglog, Since: "2.8.9",
		Complexity: "N/A",
		Summary:    "Tests how HyperLogLogs keep their registers and count.",
		Arity:      1,
		Flags:      command.Admin,
		DocFlags:   command.DocSyscmd,
	},
	Run: pfSelfTest,
}

func pfDebug(c *engine.Call) error {
	if c.Is(1, "simd") {
		return pfDebugSIMD(c)
	}
	w, err := c.Write(c.Key(2), store.String)
	switch {
	case err != nil:
		return err
	case !w.Exists():
		return errMissing
	}
	b, err := hllOf(w.Entry())
	if err != nil {
		return err
	}
	switch {
	case c.Is(1, "getreg"):
		if _, err = makeDense(&w, b); err != nil {
			return err
		}
		var all bits.Raw
		bits.HLL(w.Entry().Bytes(nil)).MergeInto(&all)
		c.Reply.Array(len(all))
		for _, n := range all {
			c.Reply.Int(int64(n))
		}
	case c.Is(1, "decode"):
		if b.Dense() {
			return errNotSparse
		}
		c.Reply.Bulk(decode(b))
	case c.Is(1, "encoding"):
		if b.Dense() {
			c.Reply.Simple("dense")
		} else {
			c.Reply.Simple("sparse")
		}
	case c.Is(1, "todense"):
		n, err := makeDense(&w, b)
		if err != nil {
			return err
		}
		c.Reply.Int(n)
	default:
		return errSubcommand(c.Argv[1])
	}
	return nil
}

// pfDebugSIMD switches the SIMD merging of registers on or off. For an argument other than ON or OFF, Valkey sends an
// error followed by the current state; this server sends only the error.
func pfDebugSIMD(c *engine.Call) error {
	on := c.Is(2, "on")
	if !on && !c.Is(2, "off") {
		return errOnOff
	}
	c.Server.Switches.NoSIMD = !on
	if on && bits.HasSIMD() {
		c.Reply.Simple("enabled")
	} else {
		c.Reply.Simple("disabled")
	}
	return nil
}

// makeDense converts a sparse HyperLogLog to the dense encoding. It returns the number of changes: 1, or 0 if b was
// already dense.
func makeDense(w *engine.Write, b bits.HLL) (changes int64, err error) {
	if b.Dense() {
		return 0, nil
	}
	dense, ok := bytes.Clone(b), false
	if dense, ok = bits.HLL(dense).ToDense(); !ok {
		return 0, errCorrupt
	}
	keep(w, dense)
	w.DoneMany(1, 0, "")
	return 1, nil
}

// decode lists the runs of a sparse HyperLogLog for PFDEBUG DECODE: "v" for a run of values, "z" for a short run of
// zeroes and "Z" for a long one.
func decode(b bits.HLL) []byte {
	const shortMax = 64
	var text []byte
	b.Runs(func(n int, value byte) {
		switch {
		case value > 0:
			text = fmt.Appendf(text, "v:%d,%d ", value, n)
		case n > shortMax:
			text = fmt.Appendf(text, "Z:%d ", n)
		default:
			text = fmt.Appendf(text, "z:%d ", n)
		}
	})
	return bytes.TrimRight(text, " ")
}

const (
	testRounds   = 100
	testElements = 1_000_000
	// testError is the largest relative error that PFSELFTEST accepts: six times the standard error.
	testError = 6 * 1.04 / 128
)

// pfSelfTest checks that registers read back as written. It then adds elements to a sparse and a dense HyperLogLog, and
// checks both estimates at each power of ten.
func pfSelfTest(c *engine.Call) error {
	var values, read bits.Raw
	for range testRounds {
		for i := range values {
			values[i] = byte(c.Rand.IntN(bits.RegisterMax + 1))
		}
		read = bits.Raw{}
		values.Dense(bits.NewHLL(nil)).MergeInto(&read)
		if read != values {
			return errRegisters
		}
	}
	dense, _ := bits.NewHLL(nil).ToDense()
	sparse := bits.NewHLL(nil)
	seed, next := c.Rand.Uint64(), 1
	for i := 1; i <= testElements; i++ {
		var element [8]byte
		for j := range element {
			element[j] = byte((uint64(i) ^ seed) >> (8 * j))
		}
		dense, _, _ = dense.Add(element[:], 0)
		sparse, _, _ = sparse.Add(element[:], int(c.Config.HllSparseMaxBytes))
		if i < next {
			continue
		}
		next *= 10
		n, _ := dense.Count()
		if m, _ := sparse.Count(); m != n {
			return errForms
		}
		if math.Abs(float64(n)-float64(i)) > math.Ceil(testError*float64(i)) {
			return errEstimate
		}
	}
	c.Reply.OK()
	return nil
}
