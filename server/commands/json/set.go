package json

import (
	"bytes"
	"errors"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/json"
	"valkey/store/json/path"
)

// Set is JSON.SET.
var Set = engine.Command{
	Spec: command.Spec{
		Name: "json.set", Since: since, Complexity: "O(N) for N bytes that are stored",
		Summary: "Stores a document, replaces the values at a path, or adds a member.",
		Arity:   -4, Flags: command.Write | command.DenyOOM, Keys: firstKey(command.RW, command.Update),
		Args: []command.Arg{
			keyArg, pathArg, valueArg, command.OneOf("condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt(),
		},
	},
	Run: handler(5, set),
}

// MSet is JSON.MSET.
var MSet = engine.Command{
	Spec: command.Spec{
		Name: "json.mset", Since: since, Complexity: "O(N) for N bytes that are stored",
		Summary: "Does JSON.SET several times, or not at all if one is wrong.",
		Arity:   -4, Flags: command.Write | command.DenyOOM,
		Keys: []command.KeySpec{command.KeyRange(1, -3, 3, command.RW, command.Update)},
		Args: []command.Arg{command.Block("data", keyArg, pathArg, valueArg).Many()},
	},
	Run: handler(0, mset),
}

// Merge is JSON.MERGE.
var Merge = engine.Command{
	Spec: command.Spec{
		Name: "json.merge", Since: since, Complexity: "O(N) for N bytes of the patch, for each value at the path",
		Summary: "Applies a merge patch (RFC 7396) to the values at a path.",
		Arity:   4, Flags: command.Write | command.DenyOOM, Keys: firstKey(command.RW, command.Update),
		Args: []command.Arg{keyArg, pathArg, valueArg},
	},
	Run: handler(0, merge),
}

func set(c *call) error {
	var nx, xx bool
	if len(c.Argv) == 5 {
		if nx, xx = command.IsToken(c.Argv[4], "NX"), command.IsToken(c.Argv[4], "XX"); !nx && !xx {
			return errSyntax
		}
	}
	replaces, adds, err := c.locate(1, errNotRoot)
	if err != nil {
		absent := errors.Is(err, errNotRoot) || errors.Is(err, errNotStatic)
		return c.nullIf(c.redis && xx && absent, err)
	}
	if c.redis && replaces+adds == 0 {
		return c.replyNoPlace()
	}
	if nx && replaces > 0 || xx && adds > 0 {
		c.Reply.Null()
		return nil
	}
	v, err := c.accept(1, replaces+adds)
	if err != nil {
		return err
	}
	c.store(1, v)
	c.done("json.set")
	if c.keepsDeadline(1) {
		c.Effect(c.Argv...)
		c.recordDeadline(c.Argv[1])
	}
	c.Reply.OK()
	return nil
}

// replyNoPlace replies null, as RedisJSON does when the parent of a path is missing. A replayed command gets an error
// instead: Redis propagates only writes that it has made, so on Redis the parent existed or json-auto-create-deep-paths
// created it, and skipping the write must not look like a success.
func (c *call) replyNoPlace() error { return c.nullIf(!c.Replayed(), path.ErrMissing) }

// locate, accept and store are the three steps of setting a value. Each takes i, the index of the key argument, which
// the path and the value follow.

// locate opens the key, and counts the values that the path would replace and add. It returns errNewKey if the key does
// not exist and the path is not the root.
func (c *call) locate(i int, errNewKey error) (replaces, adds int, err error) {
	c.byResult = false
	switch err := c.open(i); {
	case err != nil:
		return 0, 0, err
	case path.IsRoot(c.Argv[i+1]) && c.write.Exists():
		return 1, 0, nil
	case path.IsRoot(c.Argv[i+1]):
		return 0, 1, nil
	case !c.write.Exists():
		return 0, 0, errNewKey
	}
	c.compile(c.Argv[i+1])
	hits, err := c.search(path.ToSet, c.document())
	switch {
	case c.redis && errors.Is(err, path.ErrMissing):
		return 0, 0, nil
	case c.redisPaths && err == nil && len(hits) == 0 && !c.path.IsStatic():
		return 0, 0, errNotStatic
	}
	return len(hits), len(c.finder.Additions()), err
}

// accept parses the value, and checks that storing the given number of copies stays within the limits on size and
// nesting.
func (c *call) accept(i, copies int) (json.Value, error) {
	c.parser.Reset()
	v, err := c.parse(c.Argv[i+2])
	switch {
	case err != nil:
		return v, err
	case path.IsRoot(c.Argv[i+1]):
		return v, c.afford(0, v.Bytes())
	}
	return v, c.admit(v, copies)
}

func (c *call) store(i int, v json.Value) {
	if path.IsRoot(c.Argv[i+1]) {
		switch expires := c.write.Exists() && c.write.Entry().ExpireAt() != store.NoExpire; {
		case expires && !c.redis:
			c.write.SetExpire(store.NoExpire)
		case expires && c.Client.Multi == nil:
			// This server logs a JSON.SET that keeps the TTL inside a transaction that sets the TTL again. So if it logged this
			// lone JSON.SET, keeping the TTL on replay is wrong.
			c.suggest(engine.WrongIfOurs)
		}
		c.editor.Set(c.edit(), nil, v)
		return
	}
	trails := c.finder.Trails()
	if c.redisPaths {
		trails = outermost(trails)
	}
	for n, trail := range trails {
		if n == 0 || c.leadsSomewhere(trail) { // An enclosing value may have been replaced, taking this one with it.
			c.editor.Set(c.edit(), trail, v)
		}
	}
	for _, trail := range c.finder.Additions() {
		c.editor.Set(c.edit(), c.aliased(trail), v)
	}
}

// keepsDeadline reports whether c.store has replaced a whole document and kept the key's TTL, as RedisJSON does.
func (c *call) keepsDeadline(i int) bool {
	return c.redis && path.IsRoot(c.Argv[i+1]) && c.write.Entry().ExpireAt() != store.NoExpire
}

func (c *call) leadsSomewhere(trail json.Trail) bool {
	_, ok := c.document().At(trail)
	return ok
}

// aliased redirects the trail of a new member to an existing member, if the new name is the JSON Pointer escape of the
// existing one: "a~1b" for "a/b". valkey-json sets the existing member in that case.
func (c *call) aliased(trail json.Trail) json.Trail {
	last := &trail[len(trail)-1]
	if !c.redisPaths && mayBeAliased(trail) {
		name := last.Name
		last.Name = bytes.ReplaceAll(bytes.ReplaceAll(name, []byte("~1"), []byte("/")), []byte("~0"), []byte("~"))
		if !c.leadsSomewhere(trail) {
			last.Name = name
		}
	}
	return trail
}

func mayBeAliased(trail json.Trail) bool { return bytes.IndexByte(trail[len(trail)-1].Name, '~') >= 0 }

// mset validates each key, path and value against the current data, and then applies them in order. A triple that
// earlier ones have made invalid is skipped. It is also left out of the propagated command, since a replica does not
// enforce the limits and might apply it.
func mset(c *call) error {
	if len(c.Argv)%3 != 1 {
		return errArity(c.Call)
	}
	for i := 1; i < len(c.Argv); i += 3 {
		if _, err := c.prepare(i); err != nil {
			return err
		}
	}
	applied := append(make([][]byte, 0, len(c.Argv)), c.Argv[0])
	for i := 1; i < len(c.Argv); i += 3 {
		v, err := c.prepare(i)
		if err != nil {
			continue
		}
		c.store(i, v)
		c.announce("json.mset")
		if !c.byResult {
			applied = append(applied, c.Argv[i:i+3]...)
		}
		if len(applied) > 1 && (c.byResult || c.keepsDeadline(i)) {
			c.Effect(applied...)
			applied = applied[:1]
		}
		if c.byResult {
			c.recordValues(c.Argv[i])
		} else if c.keepsDeadline(i) {
			c.recordDeadline(c.Argv[i])
		}
	}
	if len(applied) < len(c.Argv) && len(applied) > 1 {
		c.Effect(applied...)
	}
	c.Reply.OK()
	return nil
}

func (c *call) prepare(i int) (json.Value, error) {
	replaces, adds, err := c.locate(i, errSyntax)
	if err == nil && c.redis && replaces+adds == 0 {
		err = path.ErrMissing
	}
	if err != nil {
		return json.Value{}, err
	}
	return c.accept(i, replaces+adds)
}

func merge(c *call) error {
	replaces, adds, err := c.locate(1, errNotRoot)
	if err != nil {
		return err
	}
	if c.redis && replaces+adds == 0 {
		return c.replyNoPlace()
	}
	patch, err := c.accept(1, replaces+adds)
	if err != nil {
		return err
	}
	switch whole := path.IsRoot(c.Argv[2]); {
	case whole && replaces > 0 && patch.Type() == json.Object:
		if err := c.afford(c.document().Bytes(), patch.Bytes()); err != nil {
			return err
		}
		fallthrough
	case whole:
		c.editor.Merge(c.edit(), nil, patch)
	default:
		for _, trail := range append(innermostFirst(c.finder.Trails()), c.finder.Additions()...) {
			c.editor.Merge(c.edit(), trail, patch)
		}
	}
	if patch.Type() == json.Null {
		c.doneDeleting("json.merge")
	} else {
		c.done("json.merge")
	}
	c.Reply.OK()
	return nil
}
