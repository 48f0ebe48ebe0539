package json

import (
	"errors"
	"slices"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

// Get is JSON.GET.
var Get = engine.Command{
	Spec: command.Spec{
		Name: "json.get", Since: since, Complexity: forBytes,
		Summary: "Returns the values at one or more paths as JSON text.",
		Arity:   -2, Flags: reads, Keys: firstKey(command.RO, command.Access),
		Args: []command.Arg{
			keyArg, command.Str("indent").Tok("INDENT").Opt(), command.Str("newline").Tok("NEWLINE").Opt(),
			command.Str("space").Tok("SPACE").Opt(), command.Token("noescape", "NOESCAPE").Opt(), pathArg.Opt().Many(),
		},
	},
	Run: handler(0, get),
}

// MGet is JSON.MGET.
var MGet = engine.Command{
	Spec: command.Spec{
		Name: "json.mget", Since: since, Complexity: forBytes,
		Summary: "Returns the values at one path in several documents.",
		Arity:   -3, Flags: reads, Keys: []command.KeySpec{command.KeyRange(1, -2, 1, command.RO, command.Access)},
		Args: []command.Arg{keyArg.Many(), pathArg},
	},
	Run: handler(0, mget),
}

// getOptions parses the arguments of JSON.GET in words. It appends the paths to paths, and stores the formatting
// options in f.
func getOptions(paths, words [][]byte, f *json.Format) ([][]byte, error) {
	for i := 0; i < len(words); i++ {
		var option *[]byte
		switch word := words[i]; {
		case command.IsToken(word, "INDENT"):
			option = &f.Indent
		case command.IsToken(word, "NEWLINE"):
			option = &f.Newline
		case command.IsToken(word, "SPACE"):
			option = &f.Space
		case command.IsToken(word, "NOESCAPE"):
			// NOESCAPE is ignored: only quotes, backslashes and control characters are ever escaped.
			continue
		default:
			paths = append(paths, word)
			continue
		}
		i++
		if i == len(words) {
			return nil, errSyntax
		}
		*option = words[i]
	}
	return paths, nil
}

func get(c *call) error {
	f := json.Format{BytesMax: spaceBytesMax, HasRoom: c.finder.HasRoom}
	paths, err := getOptions(make([][]byte, 0, 8), c.Argv[2:], &f)
	if err != nil {
		return err
	}
	doc, err := c.read(1)
	if err != nil {
		return c.nullIfNoKey(err)
	}
	switch len(paths) {
	case 0:
		c.text = f.Append(c.text, doc, 0)
	case 1:
		c.compile(paths[0])
		err = c.print(doc, &f, 0)
	default:
		err = c.printEach(doc, &f, paths)
	}
	switch {
	case err != nil:
		return err
	case f.Exceeded():
		return errSpace
	case f.Starved():
		return engine.ErrNoMemory
	}
	c.Reply.Bulk(c.text)
	return nil
}

// print appends the values at the compiled path to c.text: the first value for a legacy path, and otherwise an array of
// all.
func (c *call) print(doc json.Value, f *json.Format, level int) error {
	hits, err := c.find(path.ToRead, doc)
	switch {
	case err != nil:
		return err
	case c.path.Legacy():
		c.text = f.Append(c.text, hits[0], level)
		return nil
	}
	c.text = append(c.text, '[')
	for i, v := range hits {
		c.text = f.Append(f.AppendSeparator(c.text, i == 0, level+1), v, level+1)
	}
	if len(hits) > 0 || level > 0 {
		c.text = f.AppendBreak(c.text, level)
	}
	c.text = append(c.text, ']')
	return nil
}

// printEach appends to c.text an object with one member per path. If any path is a JSONPath, all are treated as
// JSONPaths.
func (c *call) printEach(doc json.Value, f *json.Format, paths [][]byte) error {
	mixed := slices.ContainsFunc(paths, func(text []byte) bool { return !c.reading().IsLegacy(text) })
	c.text = append(c.text, '{')
	for i, text := range paths {
		c.compile(text)
		if mixed {
			c.path.AsJSONPath()
		}
		c.text = f.AppendName(f.AppendSeparator(c.text, i == 0, 1), text)
		if err := c.print(doc, f, 1); err != nil {
			return err
		}
	}
	c.text = append(f.AppendBreak(c.text, 0), '}')
	return nil
}

func mget(c *call) error {
	last := len(c.Argv) - 1
	c.compile(c.Argv[last])
	f := json.Format{HasRoom: c.finder.HasRoom}
	for i := 1; i < last; i++ {
		doc, err := c.read(i)
		if err == nil {
			err = c.print(doc, &f, 0)
		}
		if err != nil && !isAbsence(err) && (!c.redis || !errors.Is(err, errNoDocument)) {
			return err
		}
		c.numbers = append(c.numbers, len(c.text))
	}
	if f.Starved() {
		return engine.ErrNoMemory
	}
	c.replyTexts()
	return nil
}

// replyTexts replies with an array of pieces of c.text, whose end offsets are in c.numbers. An empty piece becomes
// null.
func (c *call) replyTexts() {
	c.Reply.Array(len(c.numbers))
	from := 0
	for _, to := range c.numbers {
		if from == to {
			c.Reply.Null()
		} else {
			c.Reply.Bulk(c.text[from:to])
		}
		from = to
	}
}
