package configs

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// Module is a built-in module as the configuration knows it. It is compiled in, and off until loadmodule names it.
type Module struct {
	// Name is the name in MODULE LIST. The names of its directives begin with it and a dot.
	Name string
	// File is the usual file name of the Valkey module library that this built-in module stands in for. No such file needs
	// to exist.
	File string
	// RedisFiles are the file names of Redis's library. Loaded under one of them, the module answers as Redis does; see
	// Server.AsRedis.
	RedisFiles []string
	// Prefix is the common prefix of the module's command names, in lower case.
	Prefix string
}

// The built-in modules.
var (
	JSONModule = Module{
		Name: "json", Prefix: "json.", File: "libjson.so", RedisFiles: []string{"rejson.so", "librejson.so"},
	}
	BloomModule  = Module{Name: "bf", Prefix: "bf.", File: "libvalkey_bloom.so", RedisFiles: []string{"redisbloom.so"}}
	SearchModule = Module{Name: "search", Prefix: "ft.", File: "libsearch.so", RedisFiles: []string{"redisearch.so"}}
)

// Modules returns all modules.
func Modules() []*Module { return []*Module{&JSONModule, &BloomModule, &SearchModule} }

// ModuleAt returns the built-in module that file, the name or path in a loadmodule line, refers to, or nil.
func ModuleAt(file string) *Module {
	for _, m := range Modules() {
		if strings.EqualFold(file, m.Name) || path.Base(file) == m.File || m.isRedisFile(file) {
			return m
		}
	}
	return nil
}

func (m *Module) isRedisFile(file string) bool { return slices.Contains(m.RedisFiles, path.Base(file)) }

// ModuleOfCommand returns the module that a command would belong to, or nil.
func ModuleOfCommand(name string) *Module {
	for _, m := range Modules() {
		if strings.HasPrefix(strings.ToLower(name), m.Prefix) {
			return m
		}
	}
	return nil
}

// Advice says how to switch the module on.
func (m *Module) Advice() string {
	return fmt.Sprintf("add the line 'loadmodule %s' to the configuration and restart (for clients of Redis's module: "+
		"'loadmodule %s')", m.Name, m.RedisFiles[0])
}

// ModuleList returns the names of the built-in modules, for an error message.
func ModuleList() string {
	var names []string
	for _, m := range Modules() {
		names = append(names, fmt.Sprintf("%s (%s)", m.Name, m.File))
	}
	return strings.Join(names, ", ")
}

// LoadedModule is a loadmodule line that names a built-in module.
type LoadedModule struct {
	*Module
	// Path is the name or path as the line has it.
	Path string
	Args []string

	// inFile is set if a configuration file has the line, so that a rewrite need not add it.
	inFile bool
}

// HasModule reports whether a module is on.
func (s *Server) HasModule(m *Module) bool {
	return slices.ContainsFunc(s.Loadmodule, func(l LoadedModule) bool { return l.Module == m })
}

// AsRedis reports whether m was loaded under the file name of Redis's library. Where Redis's module and Valkey's answer
// differently, this alone decides which is imitated.
func (s *Server) AsRedis(m *Module) bool {
	return slices.ContainsFunc(s.Loadmodule, func(l LoadedModule) bool { return l.Module == m && l.AsRedis() })
}

// AsRedis reports whether the loadmodule line names the library file of Redis's module, rather than Valkey's.
func (l LoadedModule) AsRedis() bool { return l.isRedisFile(l.Path) }

// has reports whether d exists in this server. A module's directive exists only while the module is on.
func (s *Server) has(d *Directive) bool { return d.Module == nil || s.HasModule(d.Module) }

// loadModule handles a loadmodule line: it switches a built-in module on, or records a library to be loaded later.
func (l *loader) loadModule(place SourceLine, file string, args []string) error {
	m := ModuleAt(file)
	switch {
	case l.sentinel != nil:
		l.warn(place, "a sentinel has no modules, so the line is skipped")
	case m == nil:
		l.libraries = append(l.libraries, Library{Path: file, Args: args, Place: place, included: l.depth > 0})
	case l.server.HasModule(m):
		l.warn(place, "Module name is busy: %s is on already, so the line is skipped", m.Name)
	default:
		l.server.Loadmodule = append(l.server.Loadmodule, LoadedModule{m, file, args, place.File != ""})
		if !m.isRedisFile(file) {
			return l.moduleArgs(place, m, args)
		}
		if m == &BloomModule {
			l.addRedisBloom(place, file, args)
		}
		rest, err := l.redisArgs(place, m, args)
		return cmp.Or(err, l.moduleArgs(place, m, rest))
	}
	return nil
}

// moduleArgs takes the arguments of a module as valkey-search does: "--name value" sets its directive of that name.
func (l *loader) moduleArgs(place SourceLine, m *Module, args []string) error {
	var unknown []string
	for len(args) > 0 {
		if args[0] == "--use-coordinator" { // This is the only argument without a value.
			args = slices.Concat(args[:1], []string{"yes"}, args[1:])
		}
		name, dashed := strings.CutPrefix(args[0], "--")
		d, known := Lookup(m.Name + "." + name)
		if !dashed || !known || len(args) < 2 {
			unknown = append(unknown, args[0])
			args = args[1:]
			continue
		}
		if err := l.set(place, d, args[1:2]); err != nil {
			return err
		}
		args = args[2:]
	}
	if len(unknown) > 0 { // Only the first is logged, since a value may be a password.
		l.warn(place, "%s and any other unknown arguments have no effect on the built-in module: use its directives, %s.*",
			unknown[0], m.Name)
	}
	return nil
}

// moduleLine is a line that sets a module's directive. It is checked at the end, since its loadmodule line may come
// later.
type moduleLine struct {
	// module is nil if no built-in module has the directive.
	module *Module
	offer
}

// isModuleDirective reports whether a name has the form module.directive.
func isModuleDirective(name string) bool { return strings.Contains(name, ".") }

func (l *loader) noteModuleLine(place SourceLine, m *Module, name string, args []string) {
	setting := Setting{name, strings.Join(args, " ")}
	l.moduleLines = append(l.moduleLines, moduleLine{m, offer{setting, place, l.depth > 0}})
}

// finishModules offers the module directives that no built-in module takes to the libraries. If there are no libraries,
// it returns an error for the first of them.
func (l *loader) finishModules(c *Config) error {
	l.finishRedisModules(c)
	c.Adopted = l.adopted(c)
	for _, line := range l.moduleLines {
		switch {
		case line.module != nil && c.HasModule(line.module):
		case len(l.libraries) > 0:
			c.offered = append(c.offered, line.offer)
		default:
			return line.refusal()
		}
	}
	for i := range l.libraries {
		l.libraries[i].Without = c.without(&l.libraries[i])
	}
	c.Libraries = l.libraries
	return nil
}

// rewriteModules adds a loadmodule line for each module that no file names, since the rewritten file has that module's
// directives.
func (c *Config) rewriteModules(r *rewriter) {
	named := map[*Module]bool{}
	for _, i := range r.free["loadmodule"] {
		if words, _ := splitWords(r.lines[i]); len(words) > 1 {
			named[ModuleAt(words[1])] = true
		}
	}
	missing := c.rewriteLibraries(r)
	delete(r.free, "loadmodule") // the other lines stay as they are
	for _, m := range c.Loadmodule {
		if !m.inFile && !named[m.Module] {
			r.put("loadmodule", line{loadmoduleText(m.Path, m.Args), true})
		}
	}
	for _, l := range missing {
		r.put("loadmodule", line{loadmoduleText(l.Path, l.Args), true})
	}
}

func loadmoduleText(path string, args []string) string {
	words := []string{Word(path)}
	for _, arg := range args {
		words = append(words, Word(arg))
	}
	return strings.Join(words, " ")
}
