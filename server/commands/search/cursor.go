package search

import (
	"cmp"
	"context"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search/schema"
)

// Cursor is FT.CURSOR.
var Cursor = engine.Command{
	Spec: command.Spec{
		Name: "ft.cursor", Since: sinceAdded, Complexity: "Depends on subcommand.",
		Summary: "Groups the commands for the cursors of FT.AGGREGATE.", Arity: -2,
	},
	Sub: []engine.Command{
		{
			Spec: command.Spec{
				Name: "read", Since: sinceAdded, Complexity: "O(N) for N rows",
				Summary: "Returns the next rows of a cursor.", Arity: -4, Flags: command.Readonly,
				Args: []command.Arg{indexArg, command.Int("cursor"), command.Int("count").Tok("COUNT").Opt()},
			},
			Run: handler((*module).readCursor),
		},
		{
			Spec: command.Spec{
				Name: "del", Since: sinceAdded, Complexity: "O(1)",
				Summary: "Closes a cursor.", Arity: 4, Flags: command.Readonly | command.Fast,
				Args: []command.Arg{indexArg, command.Int("cursor")},
			},
			Run: handler((*module).deleteCursor),
		},
	},
}

const (
	defaultPageRows = 1000
	// idleMaxMs is both the limit and the default of MAXIDLE.
	idleMaxMs = 300_000
)

// paging holds the COUNT and MAXIDLE arguments of WITHCURSOR.
type paging struct{ count, idleMs int }

func takePaging(args *schema.Args) (*paging, error) {
	var count, idleMs int
	var err error
	for err == nil {
		switch {
		case args.Take("COUNT"):
			count, err = args.Int()
		case args.Take("MAXIDLE"):
			idleMs, err = args.Int()
		default:
			return &paging{cmp.Or(count, defaultPageRows), min(cmp.Or(idleMs, idleMaxMs), idleMaxMs)}, nil
		}
	}
	return nil, schema.ValueError("WITHCURSOR", err)
}

// cursor parses an index name and a cursor id from args, and returns that cursor, or nil if there is none. It fails if
// the user has lost access to the index.
func (m *module) cursor(c *engine.Call, args *schema.Args) (k *cursor, id int, err error) {
	name, _ := args.Next()
	ix, err := m.index(c, name)
	if err != nil {
		return nil, 0, err
	}
	id, err = args.Int()
	return m.cursors.find(c, ix, id), id, schema.ValueError("CURSOR", err)
}

func (m *module) readCursor(c *engine.Call) error {
	args := arguments(c)
	k, id, err := m.cursor(c, args)
	count := 0
	if err == nil && args.Take("COUNT") {
		count, err = args.Int()
		err = schema.ValueError("COUNT", err)
	}
	switch {
	case err != nil:
		return err
	case args.More():
		return errUnexpected(args.Words[args.At])
	case k == nil:
		return errCursorNotFound(id)
	}
	p, layout := m.cursors.read(k, cmp.Or(count, k.count)), m.layout(c)
	return m.start(c, m.defaultTimeout(), &job{work: func(_ context.Context, w *resp.Writer) error {
		p.write(w, layout)
		return nil
	}})
}

func (m *module) deleteCursor(c *engine.Call) error {
	k, _, err := m.cursor(c, arguments(c))
	if err != nil || k == nil {
		return cmp.Or[error](err, errNoCursor)
	}
	m.cursors.remove(k)
	c.Reply.OK()
	return nil
}
