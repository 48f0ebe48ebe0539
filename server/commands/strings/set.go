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

// Set stores a string, under conditions and with a deadline if wanted.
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
			// IFNE, IFDEQ and IFDNE of Redis 8.4 are accepted but not declared: SET's hints must stay Valkey's.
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

// findSetKeys tells SET's key with what GET, an option, makes of it.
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
	if len(c.Argv) == 3 { // nearly all calls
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

// set stores the value if the condition holds. With GET the reply is what was there before, whether or not it does.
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

// open looks the present value up. Only SET without GET or a comparison goes over a value of another type.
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

// put stores a string as the whole of a change.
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

// Words of effects.
var (
	wordKeepTTL   = []byte("KEEPTTL")
	wordPersist   = []byte("PERSIST")
	wordPExpireAt = []byte("PEXPIREAT")
	wordPXAT      = []byte("PXAT")
	wordSet       = []byte("SET")
)

// effect records the SET with an absolute deadline and without GET. Conditions hold elsewhere as they did here;
// those that Valkey lacks are left out.
func (o *options) effect(c *engine.Call, at int64) {
	switch {
	case !c.WantsEffects():
	case o.condition > ifEqual || o.get && session.EqualFold(o.operand, "get"):
		o.effectPlain(c, at)
	case o.Timed() && o.Lifetime != args.AtMillis && len(c.Argv) == 5: // by the name it came with: see rename-command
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

// effectPlain records the SET without its condition.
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

// effectSetAt records a SET of the first key with a deadline.
func effectSetAt(c *engine.Call, value []byte, at int64) {
	if c.WantsEffects() {
		c.Effect(wordSet, c.Argv[1], value, wordPXAT, strconv.AppendInt(nil, at, 10))
	}
}
