package search

import (
	"cmp"
	"context"
	"strings"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// timeoutMaxMs is the longest TIMEOUT.
const timeoutMaxMs = 60_000

// options are the arguments that FT.SEARCH and FT.AGGREGATE have in common.
type options struct {
	query.Options
	config *configs.Config

	timeout    time.Duration
	someShards bool
	consistent bool
	localOnly  bool
	words      []string // that they were read from, for other shards
}

// optionArgs declares them.
var optionArgs = []command.Arg{
	command.OneOf("shards", command.Token("allshards", "ALLSHARDS"), command.Token("someshards", "SOMESHARDS")).Opt(),
	command.OneOf("consistency",
		command.Token("consistent", "CONSISTENT"), command.Token("inconsistent", "INCONSISTENT")).Opt(),
	command.Token("localonly", "LOCALONLY").Opt(),
	command.Int("dialect").Tok("DIALECT").Opt(),
	command.Int("timeout").Tok("TIMEOUT").Opt(),
	command.Token("verbatim", "VERBATIM").Opt(),
	command.Token("inorder", "INORDER").Opt(),
	command.Int("slop").Tok("SLOP").Opt(),
	command.Block("params", command.Int("count"),
		command.Block("param", command.Str("name"), command.Str("value")).Many()).Tok("PARAMS").Opt(),
}

func (m *module) newOptions() *options {
	c := m.engine.Config
	return &options{
		config: c, timeout: m.defaultTimeout(),
		someShards: c.SearchEnablePartialResults, consistent: c.SearchEnableConsistentResults,
	}
}

// take reads the next argument if it is one of the options, and reports whether it was.
func (o *options) take(args *schema.Args) (taken bool, err error) {
	start := args.At
	word, _ := args.Next()
	switch option := strings.ToUpper(word); option {
	case "ALLSHARDS", "SOMESHARDS":
		o.someShards = option == "SOMESHARDS"
	case "CONSISTENT", "INCONSISTENT":
		o.consistent = option == "CONSISTENT"
	case "LOCALONLY":
		o.localOnly = true
	case "VERBATIM":
		o.Verbatim = true
	case "INORDER":
		o.near().InOrder = true
	case "SLOP":
		o.near().Slop, err = args.Int()
		err = schema.ValueError(option, err)
	case "DIALECT":
		err = dialect(args)
	case "TIMEOUT":
		err = o.takeTimeout(args)
	case "PARAMS":
		err = schema.ValueError(option, o.takeParams(args))
	default:
		args.At = start
		return false, nil
	}
	o.words = append(o.words, args.Words[start:args.At]...)
	return true, err
}

func (o *options) near() *query.Near {
	if o.Near == nil {
		o.Near = &query.Near{Slop: text.AnySlop}
	}
	return o.Near
}

// dialect accepts the dialects that are all the same here.
func dialect(args *schema.Args) error {
	n, err := args.Int()
	if err == nil && (n < 2 || n > 4) {
		return errDialect
	}
	return schema.ValueError("DIALECT", err)
}

// takeTimeout takes 0, which is no limit to RediSearch's clients, for the longest time.
func (o *options) takeTimeout(args *schema.Args) error {
	ms, err := args.Int()
	if ms > timeoutMaxMs {
		return errTimeoutRange(timeoutMaxMs)
	}
	o.timeout = time.Duration(cmp.Or(ms, timeoutMaxMs)) * time.Millisecond
	return schema.ValueError("TIMEOUT", err)
}

func (o *options) takeParams(args *schema.Args) error {
	words, whole, err := args.List()
	switch {
	case err != nil:
		return err
	case !whole:
		return schema.ErrMissingArgument
	case len(words)%2 != 0:
		return errOddParams
	case o.Params == nil:
		o.Params = map[string]string{}
	}
	for ; len(words) > 0; words = words[2:] {
		if _, defined := o.Params[words[0]]; defined {
			return errParamTwice(words[0])
		}
		o.Params[words[0]] = words[1]
	}
	return nil
}

// request is a query on an index, with how it is to be run.
type request struct {
	search.Request
	ix      *search.Index
	source  string // of the query
	options *options
}

// request parses a query into a request for all of its matches, without any values.
func (o *options) request(ix *search.Index, source string) (*request, error) {
	c := o.config
	q, err := query.Parse(source, ix.Schema, ix.Lexer, o.Options, query.Limits{
		Bytes: int(c.SearchQueryStringBytes), Depth: int(c.SearchQueryStringDepth),
		Terms: int(c.SearchQueryStringTermsCount), Fuzziness: int(c.SearchFuzzyMaxDistance),
		TagPrefixBytes: int(c.SearchTagMinPrefixLength), K: int(c.SearchMaxVectorKnn), EF: int(c.SearchMaxVectorEfRuntime),
	})
	if err != nil {
		return nil, err
	}
	return &request{
		Request: search.Request{Query: q, Count: search.All, Expansions: int(c.SearchMaxTermExpansions)},
		ix:      ix, source: source, options: o,
	}, nil
}

// replier writes the reply for a result, outside the engine lock. ctx ends with the command's time.
type replier func(ctx context.Context, w *resp.Writer, res *search.Result) error

// run answers a request, from all shards in a cluster.
func (m *module) run(c *engine.Call, req *request, reply replier) error {
	var find func(ctx context.Context) (*search.Result, error)
	switch {
	case req.options.localOnly || m.isLocal(req.ix):
		turn := enter(c, req.ix)
		find = func(ctx context.Context) (*search.Result, error) { return turn.Search(ctx, &req.Request) }
	case inline(c):
		return errCannotWait
	default:
		find = m.gather(req)
	}
	m.queries.begin(req.Query)
	return m.start(c, req.options.timeout, &job{query: true, work: func(ctx context.Context, w *resp.Writer) error {
		res, err := find(ctx)
		if err != nil {
			return err
		}
		return reply(ctx, w, res)
	}})
}
