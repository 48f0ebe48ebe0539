package configs

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// Description is what CONFIG INFO reports about a directive under one of its names.
type Description struct {
	Name  string
	Alias string // the directive's other name, if it has two
	Flags []string
	Domain
}

// Domain describes the values that a directive accepts.
type Domain struct {
	Type   string   // bool, numeric, string, enum or special
	Values []string // the allowed words of an enum
	Range  []string // the minimum and maximum of a number
}

// Describe returns descriptions of the directives that Get finds for patterns, sorted by name. An alias comes right
// after its main name.
func (c *Config) Describe(patterns ...string) []Description {
	var all []Description
	for _, s := range c.Get(patterns...) {
		d, _ := c.Lookup(s.Name)
		all = append(all, d.describe(strings.EqualFold(s.Name, d.Alias)))
	}
	slices.SortFunc(all, func(a, b Description) int { return strings.Compare(a.sortKey(), b.sortKey()) })
	return all
}

func (d Description) sortKey() string {
	if slices.Contains(d.Flags, "alias") {
		return d.Alias + " " + d.Name
	}
	return d.Name
}

func (d *Directive) describe(asAlias bool) Description {
	out := Description{Name: d.Name, Alias: d.Alias, Domain: domainOf(d.kind)}
	if asAlias {
		out.Name, out.Alias = d.Alias, d.Name
	}
	for _, flag := range []struct {
		name string
		set  bool
	}{
		{"immutable", d.Has(Immutable)}, {"sensitive", d.Has(Sensitive)}, {"debug", d.Has(Debug)},
		{"multi-arg", d.Has(MultiArg)}, {"hidden", d.Flags&(Hidden|Own) != 0}, {"protected", d.Has(Protected)},
		{"deny-loading", d.Has(DenyLoading)}, {"alias", asAlias}, {"module", d.Module != nil || d.library != ""},
		{"volatile", d.Has(Volatile)},
	} {
		if flag.set {
			out.Flags = append(out.Flags, flag.name)
		}
	}
	return out
}

func domainOf(k kind) Domain {
	if k, ok := k.(interface{ domain() Domain }); ok {
		return k.domain()
	}
	return Domain{Type: "special"}
}

// The domain methods describe each kind for CONFIG INFO. A kind without one is reported as "special".

func (yesno) domain() Domain { return Domain{Type: "bool"} }

func (text) domain() Domain { return Domain{Type: "string"} }

func (subnets) domain() Domain { return Domain{Type: "string"} }

func (fraction) domain() Domain { return Domain{Type: "string"} }

func (k enum[T]) domain() Domain { return Domain{Type: "enum", Values: k.words} }

func (shutdownOptions) domain() Domain {
	d := Domain{Type: "enum"}
	for _, w := range shutdownWords {
		d.Values = append(d.Values, w.word)
	}
	return d
}

func (k number) domain() Domain {
	return Domain{Type: "numeric", Range: []string{strconv.FormatInt(k.min, 10), strconv.FormatInt(k.max, 10)}}
}

func (wideMemory) domain() Domain {
	return unsigned{max: math.MaxUint64}.domain()
}

func (k unsigned) domain() Domain {
	return Domain{Type: "numeric", Range: []string{strconv.FormatUint(k.min, 10), strconv.FormatUint(k.max, 10)}}
}

func (k choice) domain() Domain {
	d := Domain{Type: "enum"}
	for _, c := range k.choices {
		d.Values = append(d.Values, c.Word)
	}
	return d
}

func (v keptValue[T]) domain() Domain { return domainOf(v.kind) }
