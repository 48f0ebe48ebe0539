package scripting

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/frontend/session"
	"valkey/server/lua"
)

// functions holds the loaded function libraries and the Lua state in which they run.
type functions struct {
	Libraries
	state *lua.State
	// scope is the metatable of the globals. Its __index is either calls or loads, and decides which globals code sees.
	scope *lua.Table
	// calls is the table of globals that a running function sees.
	calls lua.Value
	// loads is the table of globals that a library sees while it is being loaded.
	loads lua.Value

	// keys and values are reused as the argument tables of short, simple functions (see lua.Function.Brief), which cannot
	// keep a reference to them.
	keys, values *lua.Table

	// loading is the library being loaded, to which server.register_function adds. It is nil at other times.
	loading *library
	// target is the set of libraries that the library being loaded will join.
	target *Libraries
	// deadline is when the current load times out. It is zero outside a load.
	deadline time.Time
}

// Libraries is a set of libraries whose functions all have different names.
type Libraries struct {
	libraries map[string]*library
	// byName is keyed by the lower-case function name, since lookups ignore case.
	byName map[string]*function
	bytes  int
}

type library struct {
	name, code string
	functions  []*function
	// bytes estimates the memory of the functions registered so far, with their names and descriptions.
	bytes int
}

type function struct {
	name, description string
	described         bool
	main              *lua.Function
	flags             flags
}

// libraryBytes and functionBytes are the memory overhead of a library and of a function, besides their text.
const (
	libraryBytes  = 200
	functionBytes = 300
)

// loadTime is how long a library may take to register its functions.
const loadTime = 500 * time.Millisecond

// replayLoadTime replaces loadTime for a library from a primary or a file. Such a library has loaded in time before, so
// the limit should stop only one that never ends, however slow this machine is. Tests shorten it.
var replayLoadTime = 20 * loadTime

func newLibraries() Libraries {
	return Libraries{libraries: make(map[string]*library), byName: make(map[string]*function)}
}

// sorted lists the libraries by name.
func (l *Libraries) sorted() []*library {
	list := make([]*library, 0, len(l.libraries))
	for _, name := range slices.Sorted(maps.Keys(l.libraries)) {
		list = append(list, l.libraries[name])
	}
	return list
}

func (l *Libraries) find(name []byte) *function {
	if f := l.byName[string(name)]; f != nil {
		return f
	}
	return l.byName[strings.ToLower(string(name))]
}

// add adds lib and returns "". If one of its function names is already taken, it adds nothing and returns that name.
func (l *Libraries) add(lib *library) (taken string) {
	for _, f := range lib.functions {
		if l.byName[strings.ToLower(f.name)] != nil {
			return f.name
		}
	}
	l.libraries[lib.name] = lib
	l.bytes += libraryBytes + len(lib.code)
	for _, f := range lib.functions {
		l.byName[strings.ToLower(f.name)] = f
		l.bytes += functionBytes + len(f.name)
	}
	return ""
}

func (l *Libraries) remove(lib *library) {
	delete(l.libraries, lib.name)
	l.bytes -= libraryBytes + len(lib.code)
	for _, f := range lib.functions {
		delete(l.byName, strings.ToLower(f.name))
		l.bytes -= functionBytes + len(f.name)
	}
}

// join adds all libraries of o, or none if it returns an error. With replace, a library replaces an existing one of the
// same name.
func (l *Libraries) join(o *Libraries, replace bool) error {
	next := Libraries{libraries: maps.Clone(l.libraries), byName: maps.Clone(l.byName), bytes: l.bytes}
	list := o.sorted()
	for _, lib := range list {
		old := next.libraries[lib.name]
		if old != nil && !replace {
			return errRestoredExists(lib.name)
		}
		if old != nil {
			next.remove(old)
		}
	}
	for _, lib := range list {
		if taken := next.add(lib); taken != "" {
			return errFunctionExists(taken)
		}
	}
	*l = next
	return nil
}

// flushFunctions drops all libraries and replaces their Lua state with a new one.
func (s *Scripts) flushFunctions() {
	f := &s.functions
	f.Libraries = newLibraries()
	f.state = s.newState(false)
	real := f.state.Globals()
	f.calls = real.Value()
	f.loads = s.newLoadScope(f.state).Value()
	// Code gets an empty table as its globals. The metatable's __index can then be switched between f.calls and f.loads.
	globals := f.state.NewTable(0, 0)
	f.scope = f.state.NewTable(0, 1)
	f.scope.SetText("__index", f.calls)
	globals.SetMetatable(f.scope)
	globals.SetReadOnly(true)
	f.scope.SetReadOnly(true)
	f.state.SetGlobals(globals)
	f.keys, f.values = f.state.NewTable(0, 0), f.state.NewTable(0, 0)
	f.state.SetRoots(f.roots)
	s.librariesChanged()
}

// roots passes to keep the Lua values that only Go code references, so that the Lua state counts them as live.
func (f *functions) roots(keep func(lua.Value)) {
	for _, v := range []lua.Value{f.calls, f.loads, f.keys.Value(), f.values.Value()} {
		keep(v)
	}
	for _, set := range []*Libraries{&f.Libraries, f.target} {
		if set != nil {
			for _, fn := range set.byName {
				keep(fn.main.Value())
			}
		}
	}
	if f.loading != nil {
		for _, fn := range f.loading.functions {
			keep(fn.main.Value())
		}
	}
}

// newLoadScope builds the globals that a library sees while it is being loaded. It can register functions, but cannot
// read anything that might differ by the time they run.
func (s *Scripts) newLoadScope(state *lua.State) *lua.Table {
	api := state.NewTable(0, 0)
	state.Register(api, "register_function", s.registerFunction)
	s.addFacts(state, api)
	refuseMissing(state, api)
	scope := state.NewTable(0, 2)
	scope.SetText("server", api.Value())
	scope.SetText("redis", api.Value())
	refuseMissing(state, scope)
	lock(scope)
	return scope
}

// loadLibrary compiles a library and adds it to the set to. quick applies the short time limit, loadTime, which is for
// libraries from clients.
func (s *Scripts) loadLibrary(to *Libraries, code string, replace, quick bool) (*library, error) {
	name, body, err := readLibraryShebang(code)
	if err != nil {
		return nil, err
	}
	old := to.libraries[name]
	if old != nil && !replace {
		return nil, errLibraryExists(name)
	}
	lib := &library{name: name, code: code}
	if err := s.register(to, lib, body, quick); err != nil {
		return nil, err
	}
	if len(lib.functions) == 0 {
		return nil, errNoneRegistered
	}
	if old != nil {
		to.remove(old)
	}
	if taken := to.add(lib); taken != "" {
		if old != nil {
			to.add(old)
		}
		return nil, errFunctionExists(taken)
	}
	s.librariesChanged()
	return lib, nil
}

// register runs a library's code, which registers its functions.
func (s *Scripts) register(to *Libraries, lib *library, body string, quick bool) error {
	f := &s.functions
	f.scope.SetText("__index", f.loads)
	f.loading, f.target = lib, to
	limit := replayLoadTime
	if quick {
		limit = loadTime
	}
	f.deadline = time.Now().Add(limit)
	defer func() {
		f.scope.SetText("__index", f.calls)
		f.loading = nil
		f.target = nil
		f.deadline = time.Time{}
	}()
	main, err := f.state.Load("@user_function", body)
	if err != nil {
		return errCompileFunction(err)
	}
	_, err = f.state.Run(main)
	if raised, ok := errors.AsType[*lua.Error](err); ok {
		text, _ := errorOf(raised.Value)
		if raised.Cause != nil {
			text = raised.Cause.Error()
		}
		if !quick && errors.Is(raised.Cause, errLoadTime) {
			s.server.Front.Host.Log(session.LogWarning, "== CRITICAL == A library from the primary or from a file has not "+
				"registered its functions in time and is NOT loaded. No server accepts such a library: check where it came from",
				session.LogText("library", lib.name), session.LogInt("limit_ms", limit.Milliseconds()))
		}
		return errRegister(text)
	}
	seen := map[string]bool{}
	for _, of := range lib.functions {
		of.flags = of.flags.of(of.main)
		switch {
		case !isName(of.name):
			return errFunctionName
		case seen[of.name]:
			return errFunctionTwice
		}
		seen[of.name] = true
	}
	return nil
}

// readLibraryShebang reads the name of a library from its first line.
func readLibraryShebang(code string) (name, body string, err error) {
	if !strings.HasPrefix(code, "#!") {
		return "", "", errNoMetadata
	}
	words, body, ok := cutShebang(code)
	if !ok || len(words) == 0 {
		return "", "", errMetadata
	}
	named := false
	for _, word := range words[1:] {
		switch {
		case len(word) < len("name=") || !strings.EqualFold(word[:len("name=")], "name="):
			return "", "", errMetadataValue(word)
		case named:
			return "", "", errNameTwice
		}
		name, named = word[len("name="):], true
	}
	switch language := words[0][len("#!"):]; {
	case !named:
		return "", "", errNoName
	case !isName(name):
		return "", "", errLibraryName
	case !strings.EqualFold(language, engineName):
		return "", "", errNoEngine(language)
	}
	return name, body, nil
}

func isName(s string) bool {
	for _, c := range []byte(s) {
		if c != '_' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') {
			return false
		}
	}
	return s != ""
}

// Read compiles libraries into a new set, leaving the current ones in use. quick applies the short time limit,
// loadTime, which is for libraries from clients.
func (s *Scripts) Read(codes [][]byte, quick bool) (*Libraries, error) {
	l := newLibraries()
	for _, code := range codes {
		if _, err := s.loadLibrary(&l, string(code), false, quick); err != nil {
			return nil, err
		}
	}
	return &l, nil
}

// Replace replaces all current libraries with l. A nil l removes them all.
func (s *Scripts) Replace(l *Libraries) {
	if l == nil {
		none := newLibraries()
		l = &none
	}
	s.functions.Libraries = *l
	s.librariesChanged()
}

// Join adds l to the current libraries. A library whose name is taken replaces the old one if replace is set. Otherwise
// Join returns an error and adds nothing.
func (s *Scripts) Join(l *Libraries, replace bool) error {
	defer s.librariesChanged()
	return s.functions.join(l, replace)
}

// Codes returns the source code of every library.
func (s *Scripts) Codes() (codes [][]byte) {
	for _, lib := range s.functions.sorted() {
		codes = append(codes, []byte(lib.code))
	}
	return codes
}
