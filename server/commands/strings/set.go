package strings

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// Set stores a string, with optional conditions and an optional expiry time.
var Set = engine.Command{
	Spec: command.Spec{
		Name: "set", Group: command.GroupString, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Stores a string at a key, replacing a value of any type.",
		Arity:      -3,
		Flags:      command.Write | command.DenyOOM,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.RW, command.Access|command.Update|command.VariableFlags).
				Note("RW and ACCESS because of `GET`, which is optional."),
		},
		FindKeys: findSetKeys,
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Str("value"),
			// IFNE, IFDEQ and IFDNE of Redis 8.4 are accepted but not declared, so that SET's syntax hints stay the same as
			// Valkey's.
			command.OneOf("condition",
				command.Token("nx", "NX").From("2.6.12"),
				command.Token("xx", "XX").From("2.6.12"),
				command.Str("comparison-value").Tok("IFEQ").From("8.1.0").
					Says("Stores only where the present string equals this one.")).Opt(),
			command.Token("get", "GET").Opt().From("6.2.0"),
			command.OneOf("expiration",
				command.Int("seconds").Tok("EX").From("2.6.12"),
				command.Int("milliseconds").Tok("PX").From("2.6.12"),
				command.UnixTime("unix-time-seconds").Tok("EXAT").From("6.2.0"),
				command.UnixTime("unix-time-milliseconds").Tok("PXAT").From("6.2.0"),
				command.Token("keepttl", "KEEPTTL").From("6.0.0")).Opt(),
		},
		History: []command.Change{
			{Version: "2.6.12", Text: "Takes the options `EX`, `PX`, `NX` and `XX`."},
			{Version: "6.0.0", Text: "Takes the option `KEEPTTL`."},
			{Version: "6.2.0", Text: "Takes the options `GET`, `EXAT` and `PXAT`."},
			{Version: "7.0.0", Text: "`GET` goes together with `NX`."},
			{Version: "8.1.0", Text: "Takes the condition `IFEQ`."},
		},
	},
	Run: set,
}

// findSetKeys returns SET's key, flagged as also being read if the call has the GET option.
func findSetKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	flags := command.OW | command.Update
	for _, a := range argv[3:] {
		if command.IsToken(a, "GET") {
			flags = command.RW | command.Access | command.Update
			break
		}
	}
	return append(dst, command.KeyRef{Index: 1, Flags: flags}), nil
}

func set(c *engine.Call) error {
	if len(c.Argv) == 3 { // The fast path: nearly all calls have no options.
		w := c.WriteAny(c.Key(1))
		put(&w, c.Argv[2], store.NoExpire)
		c.Reply.OK()
		return nil
	}
	var o options
	if err := o.parse(c, 3, takesConditions|takesEqual); err != nil {
		return err
	}
	at, err := o.Deadline(&c.Call)
	if err != nil {
		return err
	}
	return o.set(c, at)
}

// set stores the value if the condition holds. With GET it replies with the old value, whether or not the condition
// holds.
func (o *options) set(c *engine.Call, at int64) error {
	w, err := o.open(c)
	if err != nil {
		return err
	}
	holds, err := o.holds(w.Entry())
	if err != nil {
		return err
	}
	switch {
	case o.get:
		replyValue(c, w.Entry())
	case holds:
		c.Reply.OK()
	default:
		c.Reply.Null()
	}
	switch {
	case !holds:
	case !o.Timed() || !c.Past(at):
		put(&w, c.Argv[2], at)
		o.effect(c, at)
	case w.Exists():
		w.DeletePast()
	}
	return nil
}

// open starts the write to SET's key. With GET or a comparison, an existing value must be a string; otherwise SET
// overwrites any type.
func (o *options) open(c *engine.Call) (engine.Write, error) {
	switch k := c.Key(1); {
	case o.get:
		return c.ReadWrite(k, store.String)
	case o.condition >= ifEqual:
		return c.Write(k, store.String)
	default:
		return c.WriteAny(k), nil
	}
}

func (o *options) holds(found store.Entry) (bool, error) {
	switch cond := o.condition; {
	case cond == always:
		return true, nil
	case !found.Exists():
		return cond == ifMissing || cond == ifUnequal || cond == ifDigestUnequal, nil
	case cond < ifEqual:
		return cond == ifExists, nil
	default:
		return cond.compare(found, o.operand)
	}
}

// put stores value with the expiry time at, ends the write, and publishes the keyspace events.
func put(w *engine.Write, value []byte, at int64) {
	w.SetString(value, at)
	w.Done(configs.NotifyString, "set")
	if at >= 0 {
		w.Event(configs.NotifyGeneric, "expire")
	}
}

// replyValue writes a string, or null where there is none.
func replyValue(c *engine.Call, en store.Entry) {
	if !en.Exists() {
		c.Reply.Null()
		return
	}
	c.ReplyString(en)
}

// Command names and options for building effects.
var (
	wordKeepTTL   = []byte("KEEPTTL")
	wordPersist   = []byte("PERSIST")
	wordPExpireAt = []byte("PEXPIREAT")
	wordPXAT      = []byte("PXAT")
	wordSet       = []byte("SET")
)

// effect propagates the SET to replicas and the AOF, with an absolute expiry time and without GET. A condition can
// stay, since it will hold on a replica as it did here, but conditions that Valkey lacks are dropped.
func (o *options) effect(c *engine.Call, at int64) {
	switch {
	case !c.WantsEffects():
	case o.condition > ifEqual || o.get && session.EqualFold(o.operand, "get"):
		o.effectPlain(c, at)
	case o.Timed() && o.Lifetime != args.AtMillis && len(c.Argv) == 5:
		// Keep the command name that the client used, which rename-command may have changed.
		c.Effect(c.Argv[0], c.Argv[1], c.Argv[2], wordPXAT, strconv.AppendInt(nil, at, 10))
	case o.Timed() && o.Lifetime != args.AtMillis:
		effectSetAt(c, c.Argv[2], at)
	case o.get && !o.Timed():
		argv := append([][]byte(nil), c.Argv[:3]...)
		for _, a := range c.Argv[3:] {
			if !session.EqualFold(a, "get") {
				argv = append(argv, a)
			}
		}
		c.Effect(argv...)
	}
}

// effectPlain propagates the SET, without its condition, to replicas and the AOF.
func (o *options) effectPlain(c *engine.Call, at int64) {
	switch {
	case o.Timed():
		effectSetAt(c, c.Argv[2], at)
	case o.Lifetime == args.KeepTTL:
		c.Effect(wordSet, c.Argv[1], c.Argv[2], wordKeepTTL)
	default:
		c.Effect(wordSet, c.Argv[1], c.Argv[2])
	}
}

// effectSetAt propagates a SET of the command's first key to value, with the option PXAT at, to replicas and the AOF.
func effectSetAt(c *engine.Call, value []byte, at int64) {
	if c.WantsEffects() {
		c.Effect(wordSet, c.Argv[1], value, wordPXAT, strconv.AppendInt(nil, at, 10))
	}
}
