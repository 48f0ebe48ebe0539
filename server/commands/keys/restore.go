package keys

import (
	"errors"
	"math"
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/store"
	"valkey/store/rdb"
)

// Dump returns a value in a form that RESTORE takes.
var Dump = engine.Command{
	Spec: command.Spec{
		Name: "dump", Group: command.GroupGeneric, Since: "2.6.0",
		Complexity: "O(1) for the key, O(N) for a value of N bytes or elements",
		Summary:    "Returns a value in the form of the data file.",
		Arity:      2,
		Flags:      command.Readonly,
		Tips:       []string{"nondeterministic_output"},
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0)},
	},
	Run: dump,
}

// Restore creates a key from a DUMP payload.
var Restore = engine.Command{
	Spec: command.Spec{
		Name: "restore", Group: command.GroupGeneric, Since: "2.6.0",
		Complexity: "O(1) for the key, O(N) for a value of N bytes or elements, O(N*log(N)) for a sorted set",
		Summary:    "Makes a key of a value that DUMP returned.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM,
		Categories: command.CategoryDangerous,
		Keys:       []command.KeySpec{command.KeyAt(1, command.OW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Int("ttl"),
			command.Str("serialized-value"),
			command.Token("replace", "REPLACE").Opt().From("3.0.0"),
			command.Token("absttl", "ABSTTL").Opt().From("5.0.0"),
			command.Int("seconds").Tok("IDLETIME").Opt().From("5.0.0"),
			command.Int("frequency").Tok("FREQ").Opt().From("5.0.0"),
		},
		History: []command.Change{
			{Version: "3.0.0", Text: "Takes `REPLACE`."},
			{Version: "5.0.0", Text: "Takes `ABSTTL`."},
			{Version: "5.0.0", Text: "Takes `IDLETIME` and `FREQ`."},
		},
	},
	Run: restore,
}

// RestoreAsking is the RESTORE that one cluster node sends to another while a slot migrates. It implies ASKING.
var RestoreAsking = engine.Command{Spec: askingSpec(Restore.Spec), Run: restore}

func askingSpec(s command.Spec) command.Spec {
	s.Name = "restore-asking"
	s.Group = command.GroupServer
	s.Since = "3.0.0"
	s.Summary = "Makes a key of a value that another node of the cluster sends."
	s.Flags |= command.Asking
	s.Categories |= command.CategoryKeyspace
	s.DocFlags = command.DocSyscmd
	return s
}

var wordAbsTTL = []byte("ABSTTL")

func dump(c *engine.Call) error {
	k := c.Key(1)
	en := c.Read(k)
	if !en.Exists() {
		c.Reply.Null()
		return nil
	}
	return c.ReplyPayload(k, en)
}

func restore(c *engine.Call) error {
	var o restoreOptions
	if err := o.parse(c); err != nil {
		return err
	}
	k := c.Key(1)
	w := o.open(c, k)
	if !o.replace && w.Exists() {
		return errBusyKey
	}
	ttl, err := c.Int(2)
	if err != nil {
		return err
	}
	if ttl < 0 {
		return errRestoreTTL
	}
	value, ready, err := payload(c)
	if err != nil || !ready {
		return err
	}
	at := ttl
	if ttl != 0 && !o.absolute {
		at += c.Wall().Ms()
	}
	if ttl != 0 && c.Past(at) {
		if w.Delete() {
			c.Effect(effects.Deletion(c.Config.LazyfreeLazyServerDel), k.Name)
			w.Done(configs.NotifyGeneric, "del")
		}
		c.Reply.OK()
		return nil
	}
	if err := o.store(c, &w, &value, at); err != nil {
		return err
	}
	if c.WantsEffects() {
		restoreEffect(c, w.Entry(), at, ttl != 0 && !o.absolute)
	}
	c.Reply.OK()
	return nil
}

// restoreEffect records the RESTORE with an absolute expiry time and with a payload that Valkey 9.1 can read. If the
// command already has both, it is replicated unchanged.
func restoreEffect(c *engine.Call, en store.Entry, at int64, relative bool) {
	native := rdb.PayloadVersion(c.Argv[3]).Native()
	if native && !relative {
		return
	}
	argv := slices.Clone(c.Argv)
	if !native {
		c.Server.WarnOfPayload(en)
		argv[3] = rdb.DumpPayload(en, c.Config.Rdbcompression.On())
	}
	if relative {
		argv[2] = strconv.AppendInt(nil, at, 10)
		argv = append(argv, wordAbsTTL)
	}
	c.Effect(argv...)
}

// restoreOptions holds the options of RESTORE. idle and freq are -1 if not given.
type restoreOptions struct {
	replace, absolute bool
	idle, freq        int64
}

func (o *restoreOptions) parse(c *engine.Call) (err error) {
	o.idle, o.freq = -1, -1
	for i := 4; i < len(c.Argv); i++ {
		more := i+1 < len(c.Argv)
		switch {
		case c.Is(i, "replace"):
			o.replace = true
		case c.Is(i, "absttl"):
			o.absolute = true
		case c.Is(i, "idletime") && more && o.freq == -1:
			i++
			if o.idle, err = c.Int(i); err != nil {
				return err
			}
			if o.idle < 0 {
				return errRestoreIdle
			}
		case c.Is(i, "freq") && more && o.idle == -1:
			i++
			if o.freq, err = c.Int(i); err != nil {
				return err
			}
			if o.freq < 0 || o.freq > 255 {
				return errRestoreFreq
			}
		default:
			return engine.ErrSyntax
		}
	}
	return nil
}

// open starts the write to key k. With REPLACE the key is taken as it is, without first deleting it if it has expired.
func (o *restoreOptions) open(c *engine.Call, k engine.KeyName) engine.Write {
	if o.replace {
		return c.WriteAsIs(k)
	}
	return c.WriteAny(k)
}

// store creates the key with the expiry time at, in Unix milliseconds; 0 means no expiry.
func (o *restoreOptions) store(c *engine.Call, w *engine.Write, value *rdb.Value, at int64) error {
	if at == 0 {
		at = store.NoExpire
	}
	if err := w.Put(value, at); err != nil {
		return refused(c, err)
	}
	if o.idle >= 0 {
		w.Entry().SetIdle(uint32(min(o.idle, math.MaxUint32)))
	}
	if o.freq >= 0 {
		w.Entry().SetFreq(uint8(o.freq))
	}
	w.Done(configs.NotifyGeneric, "restore")
	return nil
}

// refused returns the error for a payload that failed to load. It logs the cause, which the reply does not give.
func refused(c *engine.Call, err error) error {
	if errors.Is(err, store.ErrNoMemory) {
		return c.Starved()
	}
	c.Front.Host.Log(session.LogVerbose, "RESTORE refuses a value", session.LogErr(err))
	return errPayloadData
}

// payload decodes the DUMP payload in argument 3. ready is false if the decoding was handed to a background task, after
// which the command runs again.
func payload(c *engine.Call) (v rdb.Value, ready bool, err error) {
	p := c.Argv[3]
	version := rdb.PayloadVersion(p)
	if !version.Accepted(c.Config.RdbVersionCheck == configs.RdbVersionRelaxed) {
		return v, true, engine.ErrPayload
	}
	v, ready, err = c.ReadPayload(1, 3)
	if !ready {
		return v, false, nil
	}
	c.Stats.PayloadsChecked++
	switch unsupported, ok := errors.AsType[*rdb.UnsupportedError](err); {
	case errors.Is(err, rdb.ErrPayloadSum):
		err = engine.ErrPayload
	case ok:
		err = c.RefuseValue(1, unsupported)
	case err != nil:
		err = refused(c, err)
	case v.Empty():
		err = errPayloadData
	}
	return v, true, err
}
