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
	Path string
	Args []string
	// Settings holds the CONFIG pairs of MODULE LOADEX.
	Settings []Setting
	// Place is the loadmodule line. It is zero for MODULE LOAD.
	Place SourceLine

	// Without marks the library as optional, and says what is missing if it cannot be loaded. That applies to libraries
	// that a distribution loads for everybody. If it is empty, the server must not start without the library, which was
	// chosen on purpose and may guard access.
	Without string

	// Beside is the built-in module of the same name that the same configuration line has enabled, or nil. For a command
	// that both the library and that module define, the library's version runs only on keys of the library's types.
	Beside *Module

	// included is set if the line is in an included file.
	included bool
}

// without computes the value of l.Without, from the library's file name.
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

// offer is a configuration line for a directive that does not exist yet, but that a library may register when it loads.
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

// CheckTaken returns an error for the first line whose directive none of the loaded libraries has registered. A
// directive of Redis's modules only gets a warning, as distributions set those for everybody.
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
