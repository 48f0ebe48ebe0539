package bloom

import (
	"math"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bloom"
)

// Info is BF.INFO.
var Info = engine.Command{
	Spec: command.Spec{
		Name: "bf.info", Since: since, Complexity: "O(1)",
		Summary: "Returns the properties of a Bloom filter, or one of them.",
		Arity:   -2, Flags: reads, Keys: readKey,
		Args: []command.Arg{keyArg, command.OneOf("property",
			command.Token("capacity", "CAPACITY"), command.Token("size", "SIZE"), command.Token("filters", "FILTERS"),
			command.Token("items", "ITEMS"), command.Token("error", "ERROR"), command.Token("expansion", "EXPANSION"),
			command.Token("tightening", "TIGHTENING"), command.Token("maxscaledcapacity", "MAXSCALEDCAPACITY"),
		).Opt()},
	},
	Run: info,
}

// property is one entry of the reply of BF.INFO. word is the argument that selects only that entry.
type property struct {
	word, title string
	write       func(c *engine.Call, b bloom.Bloom)
}

// properties lists the entries of BF.INFO. The last scalingOnly of them apply only to a value that can scale.
var properties = []property{
	{"capacity", "Capacity", func(c *engine.Call, b bloom.Bloom) { c.Reply.Int(b.Capacity()) }},
	{"size", "Size", func(c *engine.Call, b bloom.Bloom) { c.Reply.Int(b.Size()) }},
	{"filters", "Number of filters", func(c *engine.Call, b bloom.Bloom) { c.Reply.Int(int64(b.Filters())) }},
	{"items", "Number of items inserted", func(c *engine.Call, b bloom.Bloom) { c.Reply.Int(b.Items()) }},
	{"error", "Error rate", func(c *engine.Call, b bloom.Bloom) { c.Reply.Double(b.Settings().Rate) }},
	{"expansion", "Expansion rate", func(c *engine.Call, b bloom.Bloom) {
		if n := b.Settings().Expansion; n != 0 {
			c.Reply.Int(int64(n))
		} else {
			c.Reply.Null()
		}
	}},
	{"tightening", "Tightening ratio", func(c *engine.Call, b bloom.Bloom) { c.Reply.Double(b.Settings().Tightening) }},
	{"maxscaledcapacity", "Max scaled capacity", func(c *engine.Call, b bloom.Bloom) {
		s := b.Settings()
		// MaxInt64 cannot be reached, so there is always an error. It only says which limit ended the growth.
		total, _ := s.Reach(b.FirstCapacity(), math.MaxInt64, c.Config.BfBloomMemoryUsageLimit)
		c.Reply.Int(total)
	}},
}

const scalingOnly = 2

// redisProperties is properties reordered to begin with the five entries of RedisBloom, which its clients read by
// position. RedisBloom does not report the error rate.
var redisProperties = slices.Concat(properties[:4], properties[5:6], properties[4:5], properties[6:])

func info(c *engine.Call) error {
	if len(c.Argv) > 3 {
		return session.ErrArity(c.Cmd)
	}
	en, err := c.ReadTyped(c.Key(1), store.Bloom)
	if err != nil {
		return err
	}
	if !en.Exists() {
		return errNotFound
	}
	b, list := bloom.At(en.Value()), properties
	if c.Config.AsRedis(&configs.BloomModule) {
		list = redisProperties
	}
	if b.Settings().Expansion == 0 {
		list = list[:len(list)-scalingOnly]
	}
	if len(c.Argv) == 2 {
		c.Reply.Array(2 * len(list))
		for _, p := range list {
			c.Reply.Simple(p.title)
			p.write(c, b)
		}
		return nil
	}
	i := slices.IndexFunc(list, func(p property) bool { return c.Is(2, p.word) })
	if i < 0 {
		return errInfoField
	}
	if c.Config.AsRedis(&configs.BloomModule) { // RedisBloom's clients expect a single property to be wrapped in an array.
		c.Reply.Array(1)
	}
	list[i].write(c, b)
	return nil
}
