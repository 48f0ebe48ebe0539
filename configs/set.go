package configs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/internal/glob"
)

// Setting is a directive's name and value, as CONFIG GET and SET have them.
type Setting struct {
	Name, Value string
}

// Situation is the state of the client and the server that decides whether CONFIG SET is allowed.
type Situation struct {
	// Loading is set while data is being loaded.
	Loading bool
	// Protected is set if the client may change protected directives.
	Protected bool
}

// ErrLoading refuses a directive that cannot be set while data is being loaded; on the wire it is -LOADING.
var ErrLoading = errors.New("not while loading")

// SetError is why CONFIG SET refused. Its text is Valkey's, without the code ERR.
type SetError struct {
	// Name is the directive's name, as the error text shows it.
	Name    string
	Unknown bool
	Reason  string
	// Rollback holds what went wrong when the old values were applied again, for the log; normally nil.
	Rollback error
}

func (e *SetError) Error() string {
	if e.Unknown {
		return fmt.Sprintf("Unknown option or number of arguments for CONFIG SET - '%s'", e.Name)
	}
	return fmt.Sprintf("CONFIG SET failed (possibly related to argument '%s') - %s", e.Name, e.Reason)
}

// Set changes several directives, all or none: every value is parsed and checked before anything changes, and the old
// values are restored if an OnChange callback fails. The error is ErrLoading or a *SetError.
func (c *Config) Set(settings []Setting, at Situation) error {
	rows, err := c.settable(settings, at)
	if err != nil {
		return err
	}
	before := make([]string, len(rows))
	for i, d := range rows {
		before[i] = d.get(&c.Server)
	}
	next := c.Server // Set values on a copy. Those of module libraries are not in it, and change at once.
	for i, d := range rows {
		if err := d.set(&next, setArgs(d, &next, settings[i].ourValue())); err != nil {
			rollback := c.restoreForeign(rows[:i+1], before)
			return &SetError{Name: strings.ToLower(settings[i].Name), Reason: Strerror(err), Rollback: rollback}
		}
	}
	hooks, names := c.changed(rows, settings, before, &next)
	old := c.Server
	c.Server = next
	for i, h := range hooks {
		err := h.apply()
		if err == nil {
			continue
		}
		c.Server = old
		refused := &SetError{Name: names[i], Reason: Strerror(err), Rollback: c.restoreForeign(rows, before)}
		for _, h := range hooks[:i+1] {
			refused.Rollback = errors.Join(refused.Rollback, h.apply())
		}
		return refused
	}
	c.changes++
	return nil
}

// settable looks up the directive of each setting. It returns an error if one cannot be set now, whatever the value.
func (c *Config) settable(settings []Setting, at Situation) ([]*Directive, error) {
	rows := make([]*Directive, len(settings))
	for i, s := range settings {
		d, ok := c.Lookup(s.Name)
		if !ok {
			return nil, &SetError{Name: s.Name, Unknown: true}
		}
		rows[i] = d
		switch {
		case d.Has(Immutable):
			return nil, &SetError{Name: s.Name, Reason: "can't set immutable config"}
		case d.Has(Protected) && !at.Protected:
			return nil, &SetError{Name: s.Name, Reason: "can't set protected config"}
		case d.Has(DenyLoading) && at.Loading:
			return nil, ErrLoading
		}
		// As in Valkey, a directive's name and alias do not count as duplicates: the later one wins.
		for _, before := range settings[:i] {
			if strings.EqualFold(before.Name, s.Name) {
				return nil, &SetError{Name: s.Name, Reason: "duplicate parameter"}
			}
		}
	}
	return rows, nil
}

// setArgs splits a CONFIG SET value into the words that the directive's kind parses. Unlike on a line of a file, quotes
// have no meaning. For save, it also clears the old save points.
func setArgs(d *Directive, s *Server, value string) []string {
	if d.Name == "save" {
		s.Save = nil
	}
	switch {
	case !d.Has(MultiArg):
		return []string{value}
	case value == "":
		return nil
	}
	return strings.Split(value, " ")
}

// changed returns the hooks of the directives that are volatile or have a new value in next, each hook once and in the
// order of settings. names has, for each hook, a directive that triggered it.
func (c *Config) changed(
	rows []*Directive, settings []Setting, before []string, next *Server,
) (hooks []*hook, names []string) {
	for i, d := range rows {
		h := c.hooks[d]
		if h == nil || slices.Contains(hooks, h) || !d.Has(Volatile) && d.get(next) == before[i] {
			continue
		}
		hooks = append(hooks, h)
		names = append(names, strings.ToLower(settings[i].Name))
	}
	return hooks, names
}

// Get returns the directives whose name equals or matches one of the patterns, sorted by name. An alias counts as a
// name, so a directive may appear twice. A hidden directive is found only by its exact name. A name without wildcards
// is returned as it was spelled in the request.
func (c *Config) Get(patterns ...string) []Setting {
	t := loadTable()
	found := map[string]Setting{} // keyed by lower-case name
	for _, pattern := range patterns {
		if !strings.ContainsAny(pattern, "[*?") {
			name := strings.ToLower(pattern)
			if _, done := found[name]; done {
				continue
			}
			if d, ok := c.Lookup(name); ok {
				found[name] = Setting{pattern, d.get(&c.Server)}
			}
			continue
		}
		for _, name := range c.matching(pattern) {
			if _, done := found[name]; !done {
				found[name] = Setting{name, t.byName[name].get(&c.Server)}
			}
		}
		for _, d := range c.foreign {
			if !d.Has(Hidden) && glob.MatchFold([]byte(pattern), []byte(d.Name)) {
				found[strings.ToLower(d.Name)] = Setting{d.Name, d.get(&c.Server)}
			}
		}
	}
	all := make([]Setting, 0, len(found))
	for _, s := range found {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b Setting) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// matching lists the directive names that match pattern. Directives that Valkey 9.1 lacks are listed only if none of
// Valkey's own matches, so that * yields Valkey's reply and hotkeys-* still works.
func (c *Config) matching(pattern string) []string {
	var common, own []string
	for name, d := range loadTable().byName {
		switch {
		case d.Has(Hidden) || !c.has(d) || !glob.MatchFold([]byte(pattern), []byte(name)):
		case d.Has(Own):
			own = append(own, name)
		default:
			common = append(common, name)
		}
	}
	if len(common) == 0 {
		return own
	}
	return common
}
