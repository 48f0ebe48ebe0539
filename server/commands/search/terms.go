package search

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/plan"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// TagVals is FT.TAGVALS.
var TagVals = engine.Command{
	Spec: command.Spec{
		Name: "ft.tagvals", Since: sinceAdded, Complexity: "O(N) for N different tags",
		Summary: "Returns the different tags of a field.", Arity: 3, Flags: command.Readonly | command.DenyOOM,
		Args: []command.Arg{indexArg, command.Str("field")},
	},
	Run: handler((*module).tagValues),
}

// shardTerms answers this shard's part of FT.TAGVALS or FT.SPELLCHECK:
//
//	FT._SHARD TERMS index definition TAGS field
//	FT._SHARD TERMS index definition SIMILAR distance [word]...
//
// The reply is the number of documents and then, for the field or for each word, terms with their counts.
var shardTerms = engine.Command{
	Spec: command.Spec{
		Name: "terms", Since: sinceAdded, DocFlags: command.DocSyscmd, Complexity: "O(N) for N terms",
		Summary: "Returns tags or words that this shard has indexed.", Arity: -6,
		Flags: command.Readonly | command.DenyOOM,
		Args: []command.Arg{
			indexArg, command.Str("definition"), command.Str("kind"), command.Str("argument").Many(),
		},
	},
	Run: handler((*module).answerTerms),
}

// similarMax is the most suggestions that a shard returns for one word.
const similarMax = 1000

// termQuery asks an index for the tags of field or, if field is nil, for the indexed words within distance edits of
// each of words.
type termQuery struct {
	field    *schema.Field
	words    []string
	distance int
}

// terms is the answer to a termQuery.
type terms struct {
	documents int
	// lists has a single map with the tags of a field, or else one map of spelling suggestions for each word of the query.
	// A map gives the number of documents that have each suggestion; for tags that number is always 0.
	lists []map[string]int
}

func tagsOf(s *schema.Schema, alias string) (termQuery, error) {
	switch f := s.Field(alias); {
	case f == nil:
		return termQuery{}, errNoSuchField
	case f.Type != schema.Tag:
		return termQuery{}, errNoTagField
	default:
		return termQuery{field: f}, nil
	}
}

func (m *module) tagValues(c *engine.Call) error {
	ix, err := m.index(c, string(c.Argv[1]))
	if err != nil {
		return err
	}
	q, err := tagsOf(ix.Schema, string(c.Argv[2]))
	if err != nil {
		return err
	}
	l := m.layout(c)
	return m.findTerms(c, ix, q, m.isLocal(ix), func(w *resp.Writer, found terms) {
		l.writeSet(w, slices.Sorted(maps.Keys(found.lists[0])))
	})
}

func (m *module) answerTerms(c *engine.Call) error {
	args := arguments(c)
	ix, err := m.sharedIndex(c, args.Words[0], args.Words[1])
	if err != nil {
		return err
	}
	args.At = 2
	var q termQuery
	kind, err := args.OneOf("TAGS", "SIMILAR")
	switch kind {
	case "TAGS":
		q, err = tagsOf(ix.Schema, args.Words[args.At])
	case "SIMILAR":
		q.distance, err = takeDistance(args)
		q.words = args.Words[args.At:]
	}
	if err != nil {
		return err
	}
	return m.findTerms(c, ix, q, true, writeTerms)
}

// findTerms answers q from this node if alone is true, and otherwise from all shards.
func (m *module) findTerms(
	c *engine.Call, ix *search.Index, q termQuery, alone bool, write func(*resp.Writer, terms),
) error {
	if !alone && inline(c) {
		return errCannotWait
	}
	var others []*target
	if !alone {
		others = m.targets(c.Client.HasShardPorts(), m.otherPrimary)
	}
	turn := enter(c, ix)
	db := ix.DB()
	someShards := c.Config.SearchEnablePartialResults
	return m.start(c, m.defaultTimeout(), &job{work: func(ctx context.Context, w *resp.Writer) error {
		all, err := q.read(ctx, turn)
		if err != nil {
			return err
		}
		parts, errs := askAll(others, func(t *target) (terms, error) { return q.ask(ctx, t, db, ix.Schema) })
		for i, t := range others {
			if errs[i] != nil && !someShards && !t.optional() {
				return errShard(t, errs[i])
			}
			all.add(parts[i])
		}
		write(w, all)
		return nil
	}})
}

func (t *terms) add(part terms) {
	t.documents += part.documents
	for i, list := range part.lists {
		for term, n := range list {
			t.lists[i][term] += n
		}
	}
}

func (q termQuery) empty() (none terms) {
	for range len(q.words) + oneIf(q.field != nil) {
		none.lists = append(none.lists, map[string]int{})
	}
	return none
}

func (q termQuery) read(ctx context.Context, turn *search.Turn) (terms, error) {
	found := q.empty()
	limits := text.Limits{Expansions: similarMax, Stop: func() bool { return ctx.Err() != nil }}
	var failure error
	err := turn.Read(ctx, func(f *plan.Fields) {
		found.documents = f.Stats().Documents
		if q.field != nil {
			for tag := range f.TagValues(q.field) {
				found.lists[0][string(tag)] = 0
			}
		}
		for i := 0; i < len(q.words) && failure == nil; i++ {
			var similar []text.Suggestion
			similar, failure = f.Similar(q.words[i], q.distance, limits)
			for _, s := range similar {
				found.lists[i][s.Word] = s.Documents
			}
		}
	})
	return found, cmp.Or(err, failure)
}

func (q termQuery) ask(ctx context.Context, t *target, db int, s *schema.Schema) (terms, error) {
	words := []string{shardCommand, "TERMS", s.Name, definitionChecksum(s)}
	if q.field != nil {
		words = append(words, "TAGS", q.field.Alias)
	} else {
		words = slices.Concat(words, []string{"SIMILAR", strconv.Itoa(q.distance)}, q.words)
	}
	v, err := t.do(ctx, db, words)
	found := q.empty()
	if err == nil && len(v.Elems) != 1+len(found.lists) {
		err = errNodeGarbled
	}
	if err != nil {
		return found, err
	}
	found.documents = int(v.Elems[0].Int)
	for i, list := range v.Elems[1:] {
		for rest := list.Elems; len(rest) >= 2; rest = rest[2:] {
			found.lists[i][rest[0].Str] = int(rest[1].Int)
		}
	}
	return found, nil
}

func writeTerms(w *resp.Writer, found terms) {
	w.Array(1 + len(found.lists))
	w.Int(int64(found.documents))
	for _, list := range found.lists {
		w.Array(2 * len(list))
		for _, term := range slices.Sorted(maps.Keys(list)) {
			w.BulkString(term)
			w.Int(int64(list[term]))
		}
	}
}
