package search

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/search"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/server/search/text"
)

const (
	// timeoutMaxMs is the longest TIMEOUT, and the one that TIMEOUT 0 stands for.
	timeoutMaxMs = 60_000

	// defaultDialect is the dialect that a shard assumes unless the sender names another.
	defaultDialect = 2
	// arraysDialect is the first dialect in which RediSearch returns all values of a JSON path, as an array.
	arraysDialect = 3
	dialectMax    = 4
)

// options holds the arguments that FT.SEARCH and FT.AGGREGATE have in common.
type options struct {
	query.Options
	config   *configs.Config
	synonyms func(*search.Index) synonyms

	timeout      time.Duration
	someShards   bool
	consistent   bool
	localOnly    bool
	namesDialect bool
	// withCount makes an aggregation count the rows beyond its last LIMIT too. A search always counts them.
	withCount bool
	// words holds the options as arguments to forward to other shards, including the defaults configured on this node.
	words []string
}

// optionArgs declares the options that FT.SEARCH and FT.AGGREGATE have in common.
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
	command.Token("nostopwords", "NOSTOPWORDS").Opt(),
	command.Str("language").Tok("LANGUAGE").Opt(),
	command.Str("scorer").Tok("SCORER").Opt(),
	command.Block("infields", command.Int("count"), command.Str("field").Many()).Tok("INFIELDS").Opt(),
	command.Block("inkeys", command.Int("count"), command.Str("name").Many()).Tok("INKEYS").Opt(),
	command.OneOf("counting",
		command.Token("withcount", "WITHCOUNT"), command.Token("withoutcount", "WITHOUTCOUNT")).Opt(),
	command.Block("params", command.Int("count"),
		command.Block("param", command.Str("name"), command.Str("value")).Many()).Tok("PARAMS").Opt(),
}

func (m *module) newOptions() *options {
	c := m.server.Config
	o := &options{
		Options: query.Options{Redis: m.asRedis(), RedisGrammar: m.asRedis()},
		config:  c, synonyms: m.synonyms, timeout: m.defaultTimeout(),
		someShards: c.SearchEnablePartialResults, consistent: c.SearchEnableConsistentResults,
	}
	if c.SearchDefaultDialect != defaultDialect {
		o.useDialect(int(c.SearchDefaultDialect))
	}
	if c.SearchDefaultScorer != "" {
		o.Scorer = c.SearchDefaultScorer
		o.words = append(o.words, "SCORER", o.Scorer)
	}
	return o
}

func (o *options) useDialect(n int) {
	o.Dialect = n
	o.words = append(o.words, "DIALECT", strconv.Itoa(n))
}

// admitVectors is called for a vector query. It switches to dialect 2 if dialect 1 is only the configured default:
// RediSearch has no vector queries in dialect 1, so the query must have been written for a later dialect.
func (o *options) admitVectors() {
	if o.Dialect == 1 && !o.namesDialect {
		o.useDialect(defaultDialect)
	}
}

// takeAll parses all remaining arguments. It offers each first to the callback own, which parses the arguments specific
// to the command, and then to o.take.
func (o *options) takeAll(args *schema.Args, own func(*schema.Args) (taken bool, err error)) error {
	for args.More() {
		taken, err := own(args)
		if !taken {
			taken, err = o.take(args)
		}
		if err != nil {
			return err
		}
		if !taken {
			return errUnexpected(args.Words[args.At])
		}
	}
	return nil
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
		o.Dialect, err = takeDialect(args)
		o.namesDialect = true
	case "WITHCOUNT", "WITHOUTCOUNT":
		o.withCount = option == "WITHCOUNT"
		return true, nil
	case "TIMEOUT":
		err = o.takeTimeout(args)
	case "PARAMS":
		err = schema.ValueError(option, o.takeParams(args))
	default:
		taken, err = o.takeMatching(option, args)
		if !taken {
			args.At = start
			return false, nil
		}
	}
	o.words = append(o.words, args.Words[start:args.At]...)
	return true, err
}

// takeMatching parses the values of option if it is one that narrows or ranks the matches, and reports whether it is.
func (o *options) takeMatching(option string, args *schema.Args) (taken bool, err error) {
	switch option {
	case "NOSTOPWORDS":
		o.NoStopWords = true
	case "LANGUAGE":
		o.Language, err = args.Next()
	case "SCORER":
		o.Scorer, err = args.Next()
	case "EXPANDER":
		var name string
		name, err = args.OneOf("DEFAULT", "SBSTEM", "SYNONYM")
		o.NoSynonyms, o.NoStems = name == "SBSTEM", name == "SYNONYM"
	case "INFIELDS":
		o.InFields, err = takeList(args)
	case "INKEYS":
		o.InKeys, err = takeList(args)
	case "FILTER":
		err = o.takeFilter(args, 3)
	case "GEOFILTER":
		err = o.takeFilter(args, 5)
	default:
		return false, nil
	}
	return true, schema.ValueError(option, err)
}

// takeList reads a count followed by that number of words, and returns the words.
func takeList(args *schema.Args) ([]string, error) {
	words, whole, err := args.List()
	if err == nil && !whole {
		err = schema.ErrMissingArgument
	}
	return words, err
}

func (o *options) takeFilter(args *schema.Args, words int) error {
	if args.Left() < words {
		return schema.ErrMissingArgument
	}
	o.Filters = append(o.Filters, args.Words[args.At:args.At+words])
	args.At += words
	return nil
}

func (o *options) near() *query.Near {
	if o.Near == nil {
		o.Near = &query.Near{Slop: text.AnySlop}
	}
	return o.Near
}

func takeDialect(args *schema.Args) (int, error) {
	n, err := args.Int()
	if err == nil && (n < 1 || n > dialectMax) {
		return 0, errDialect
	}
	return n, schema.ValueError("DIALECT", err)
}

// takeTimeout parses the value of TIMEOUT. 0, which means no limit to RediSearch's clients, becomes timeoutMaxMs. A
// larger value is capped when the module runs as RediSearch, and is an error otherwise.
func (o *options) takeTimeout(args *schema.Args) error {
	ms, err := args.Int()
	if ms > timeoutMaxMs && !o.Redis {
		return errTimeoutRange(timeoutMaxMs)
	}
	o.timeout = time.Duration(min(cmp.Or(ms, timeoutMaxMs), timeoutMaxMs)) * time.Millisecond
	return schema.ValueError("TIMEOUT", err)
}

func (o *options) takeParams(args *schema.Args) error {
	words, err := takeList(args)
	switch {
	case err != nil:
		return err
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
