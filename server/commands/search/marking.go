package search

import (
	"context"
	"slices"

	"valkey/frontend/command"
	"valkey/server/search"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

var markedArg = command.Block("fields", command.Int("count"), command.Str("field").Many()).Tok("FIELDS").Opt()

// markingArgs declares HIGHLIGHT and SUMMARIZE.
var markingArgs = []command.Arg{
	command.Block("summarize", command.Token("summarize", "SUMMARIZE"), markedArg,
		command.Int("fragments").Tok("FRAGS").Opt(), command.Int("words").Tok("LEN").Opt(),
		command.Str("separator").Tok("SEPARATOR").Opt()).Opt(),
	command.Block("highlight", command.Token("highlight", "HIGHLIGHT"), markedArg,
		command.Block("tags", command.Str("open"), command.Str("close")).Tok("TAGS").Opt()).Opt(),
}

// markBytesMax limits the length of a HIGHLIGHT tag or a SUMMARIZE separator, since a reply repeats it for each match.
const markBytesMax = 256

// marking holds the HIGHLIGHT and SUMMARIZE options of a query. They rewrite the values of TEXT fields on the node that
// replies to the client.
type marking struct {
	text.Rendering
	// highlighted and summarized hold the aliases that FIELDS names. An empty list means every TEXT field.
	highlighted, summarized []string

	marker *text.Marker
	// fields maps an identifier to the first TEXT field that has it.
	fields map[string]*schema.Field
}

func (k *marking) takeHighlight(args *schema.Args) (err error) {
	k.Highlight = true
	k.Open = "<b>"
	k.Close = "</b>"
	for err == nil {
		switch {
		case args.Take("FIELDS"):
			k.highlighted, err = takeList(args)
		case args.Take("TAGS"):
			if k.Open, err = takeMark(args); err == nil {
				k.Close, err = takeMark(args)
			}
		default:
			return nil
		}
	}
	return err
}

func (k *marking) takeSummarize(args *schema.Args) (err error) {
	k.Summarize = true
	k.Fragments = 3
	k.Words = 20
	k.Separator = "... "
	for err == nil {
		switch {
		case args.Take("FIELDS"):
			k.summarized, err = takeList(args)
		case args.Take("FRAGS"):
			k.Fragments, err = args.Int()
		case args.Take("LEN"):
			k.Words, err = args.Int()
		case args.Take("SEPARATOR"):
			k.Separator, err = takeMark(args)
		default:
			return nil
		}
	}
	return err
}

func takeMark(args *schema.Args) (string, error) {
	mark, err := args.Next()
	if len(mark) > markBytesMax {
		return "", errLongMark
	}
	return mark, err
}

// prepare validates the options against the index and sets up the marker for req's query. It does nothing without
// HIGHLIGHT or SUMMARIZE.
func (k *marking) prepare(req *request) error {
	s := req.ix.Schema
	if !k.Highlight && !k.Summarize {
		return nil
	}
	if !s.Offsets || slices.Contains(s.Hints, "NOHL") {
		return errNoHighlighting
	}
	for _, alias := range slices.Concat(k.highlighted, k.summarized) {
		if s.Field(alias) == nil {
			return errNoProperty(alias)
		}
	}
	k.marker = text.NewMarker(req.ix.Lexer, text.Language(s.Language), req.Query.Leaves())
	k.fields = map[string]*schema.Field{}
	for _, f := range slices.Backward(s.Fields) {
		if f.Type == schema.Text {
			k.fields[f.Identifier] = f
		}
	}
	return nil
}

// applyAll highlights or summarizes the values of rows in place.
func (k *marking) applyAll(ctx context.Context, rows []search.Row) error {
	if k.marker == nil {
		return nil
	}
	k.marker.Stop = func() bool { return ctx.Err() != nil }
	for i := range rows {
		k.apply(&rows[i])
		if ctx.Err() != nil {
			return search.ErrTimeout
		}
	}
	return nil
}

func (k *marking) apply(row *search.Row) {
	for i, v := range row.Values {
		f := k.fields[v.Name]
		if f == nil {
			continue
		}
		among := func(aliases []string) bool { return len(aliases) == 0 || slices.Contains(aliases, f.Alias) }
		r := k.Rendering
		r.NoStem = f.NoStem
		r.Highlight = r.Highlight && among(k.highlighted)
		r.Summarize = r.Summarize && among(k.summarized)
		if r.Highlight || r.Summarize {
			row.Values[i].Text = k.marker.Render(v.Text, f.TextNumber, r)
		}
	}
}
