package configs

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// HostProgram is the build of the server that loads libraries.
const HostProgram = "valkey-server-modules"

// Library is a shared library to be loaded: a loadmodule line that names no built-in module, or MODULE LOAD.
type Library struct {
	Path     string
	Args     []string
	Settings []Setting  // the CONFIG pairs of MODULE LOADEX
	Place    SourceLine // of the line; zero for MODULE LOAD

	// Without is empty if the server must not start without the library, which was chosen on purpose and may guard
	// access. For one that a distribution loads for everybody, it says what is missing then.
	Without string

	// Beside is the built-in module that the same line has switched on, or nil. The two share their name. Of a command
	// that both have, the library's runs only for keys of its own types.
	Beside *Module

	included bool // the line stands in an included file
}

// without returns Library.Without.
func (c *Config) without(l *Library) string {
	switch path.Base(l.Path) {
	case "redistimeseries.so":
		return "these commands are not available: TS.*"
	case "rediscompat.so":
		return "nothing is missing without it"
	case "redisgears.so":
		return "no trigger runs, and these commands are not available: TFUNCTION, TFCALL, RG.*"
	case "redisgraph.so":
		return "these commands are not available: GRAPH.*"
	case "libvalkey_ldap.so":
		isLDAP := func(o offer) bool { return strings.HasPrefix(o.Name, "ldap.") }
		if len(l.Args) == 0 && !slices.ContainsFunc(c.offered, isLDAP) {
			return "no ldap.* directive is set, so no login depends on it"
		}
	}
	return l.Without
}

// NoHost says why the static server cannot load a library, and what to do.
func NoHost() string {
	return fmt.Sprintf("This build of the server loads no libraries: install %s, beside valkey-server or on PATH. "+
		"The built-in modules are %s", HostProgram, ModuleList())
}

// NoteUnloaded makes the next rewrite remove the line of a library.
func (c *Config) NoteUnloaded(path string) {
	if !slices.Contains(c.unloaded, path) {
		c.unloaded = append(c.unloaded, path)
	}
}

// rewriteLibraries updates the arguments of the loaded libraries, and removes those that were unloaded. A line that was
// skipped, or added for the next start, stays. It returns the libraries that need a line.
func (c *Config) rewriteLibraries(r *rewriter) (missing []Library) {
	if c.LoadedLibraries == nil {
		return nil
	}
	missing = c.LoadedLibraries()
	for _, i := range r.free["loadmodule"] {
		words, _ := splitWords(r.lines[i])
		if len(words) < 2 {
			continue
		}
		switch at := slices.IndexFunc(missing, func(l Library) bool { return l.Path == words[1] }); {
		case at >= 0:
			r.lines[i] = "loadmodule " + loadmoduleText(words[1], missing[at].Args)
			missing = slices.Delete(missing, at, at+1)
		case slices.Contains(c.unloaded, words[1]):
			r.lines[i] = ""
		}
	}
	return slices.DeleteFunc(missing, func(l Library) bool {
		return slices.ContainsFunc(c.Libraries, func(line Library) bool { return line.included && line.Path == l.Path })
	})
}

// offer is a line that sets a directive which a library may register.
type offer struct {
	Setting
	place    SourceLine
	included bool
}

// refusal is the error for a line that no module takes.
func (o offer) refusal() *LoadError {
	if d, ok := Lookup(o.Name); ok {
		return &LoadError{SourceLine: o.place, Reason: "This directive belongs to a module that no loadmodule line names",
			Hint: "Add the line: loadmodule " + d.Module.Name}
	}
	// Matched by Valkey's tests: the whole text.
	return o.place.Refuse("Module Configuration detected without loadmodule directive or no ApplyConfig call: aborting")
}

// CheckTaken refuses the first line with a directive that none of the loaded libraries has. One of Redis's only gets a
// warning, as distributions set those for everybody.
func (c *Config) CheckTaken() error {
	for _, o := range c.offered {
		switch {
		case slices.ContainsFunc(c.Libraries, func(l Library) bool { return timeSeriesArgument(l, o.Name) != "" }):
		case isRedisOnly(o.Name):
			c.Warnings = append(c.Warnings, o.place.String()+": "+o.skipped())
		default:
			return o.refusal()
		}
	}
	return nil
}
