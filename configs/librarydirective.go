package configs

import (
	"errors"
	"fmt"
	"slices"
)

// Applier is a library's callback for when CONFIG SET has changed some of its directives. An Applier that several
// directives share is called once. See Config.OnChange.
type Applier = hook

// NewApplier makes an Applier of a function.
func NewApplier(apply func() error) *Applier { return &hook{apply} }

// ErrDirectiveTaken means that a directive of that name exists.
var ErrDirectiveTaken = errors.New("a directive of that name exists")

// AddDirective adds the directive module.name of a library. apply may be nil.
func (c *Config) AddDirective(module, name string, flags Flag, v Value, apply *Applier) error {
	d := &Directive{Name: module + "." + name, Flags: flags, library: module, kind: v}
	if _, taken := c.Lookup(d.Name); taken {
		return ErrDirectiveTaken
	}
	if v.isList() {
		d.Flags |= MultiArg
	}
	c.foreign = append(c.foreign, d)
	if apply != nil {
		c.hook(d, apply)
	}
	return nil
}

// RemoveDirectives removes the directives of a library.
func (c *Config) RemoveDirectives(module string) {
	c.foreign = slices.DeleteFunc(c.foreign, func(d *Directive) bool {
		if d.library == module {
			delete(c.hooks, d)
			delete(c.inherited, d)
			delete(c.included, d)
		}
		return d.library == module
	})
}

// Lookup finds a directive that this server has now, by either of its names, in any case.
func (c *Config) Lookup(name string) (*Directive, bool) {
	if d, ok := Lookup(name); ok && c.has(d) {
		return d, true
	}
	if d, ok := c.standIn(name); ok {
		return d, true
	}
	i := slices.IndexFunc(c.foreign, func(d *Directive) bool { return d.answersTo(name) })
	if i < 0 {
		return nil, false
	}
	return c.foreign[i], true
}

// InitDirectives sets each directive of a library to its initial value: the last match in settings, or else its last
// line in the configuration, or else its default. It returns the settings that match no directive.
func (c *Config) InitDirectives(module string, settings []Setting) (unused []Setting, err error) {
	unused = slices.Clone(settings)
	for _, d := range c.foreign {
		if d.library != module {
			continue
		}
		o, given := c.takeOffer(d)
		unused = slices.DeleteFunc(unused, func(s Setting) bool {
			mine := d.answersTo(s.Name)
			if mine {
				o, given = offer{Setting: s}, true
			}
			return mine
		})
		v := d.kind.(Value)
		if given {
			err = v.start(setArgs(d, &c.Server, o.Value))
		} else if !d.defaulted {
			err = v.startWithDefault()
		}
		if err != nil {
			// Matched by Valkey's tests: the whole text.
			return nil, fmt.Errorf("Issue during loading of configuration %s : %w", d.Name, err) //nolint:staticcheck // so
		}
		if o.included {
			c.inherited[d], c.included[d] = d.get(&c.Server), true
		}
	}
	return unused, nil
}

// DefaultDirectives sets each directive of a module library to its default. The library may then change the values, and
// InitDirectives keeps those changes unless the configuration sets the directive.
func (c *Config) DefaultDirectives(module string) error {
	for _, d := range c.foreign {
		if d.library != module {
			continue
		}
		if err := d.kind.(Value).startWithDefault(); err != nil {
			return fmt.Errorf("the default of %s: %w", d.Name, err)
		}
		d.defaulted = true
	}
	return nil
}

// takeOffer removes the configuration lines that set d from c.offered, and returns the last of them.
func (c *Config) takeOffer(d *Directive) (last offer, found bool) {
	c.offered = slices.DeleteFunc(c.offered, func(o offer) bool {
		mine := d.answersTo(o.Name)
		if mine {
			last, found = o, true
		}
		return mine
	})
	return last, found
}

// restoreForeign rolls back the directives in rows that belong to libraries, setting rows[i] to old[i].
func (c *Config) restoreForeign(rows []*Directive, old []string) (err error) {
	for i, d := range rows {
		if d.library != "" {
			err = errors.Join(err, d.set(&c.Server, setArgs(d, &c.Server, old[i])))
		}
	}
	return err
}
