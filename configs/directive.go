package configs

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"sync"
)

// Flag says how a directive may be used.
type Flag uint

// The flags of a directive.
const (
	// Immutable directives can be set only at startup.
	Immutable Flag = 1 << iota
	// Sensitive directives never have their values logged.
	Sensitive
	// Hidden directives are found by CONFIG GET only under their exact names, never by a pattern.
	Hidden
	// Protected directives can be changed by CONFIG SET only as enable-protected-configs allows.
	Protected
	// DenyLoading directives cannot be changed by CONFIG SET while data is loading.
	DenyLoading
	// MultiArg directives have a list of words as their value.
	MultiArg
	// Debug directives are the ones that Valkey shows in its crash report. CONFIG INFO reports the flag.
	Debug
	// Own directives are unknown to Valkey 9.1. A CONFIG GET pattern finds them only if it matches no other directive.
	Own
	// Volatile directives take effect even when set to the same value, since the file that they name may have changed.
	Volatile
)

// Directive is one row of the table: everything there is to know about one directive.
type Directive struct {
	Name string
	// Alias is an older name, which is accepted wherever Name is.
	Alias string
	Flags Flag
	// Doc is a description of one or two lines, for the sample file.
	Doc string
	// Inert says why the directive has no effect here, although it is accepted and kept. It is empty if it has an effect.
	Inert string
	// Pending names the missing feature without which the directive has no effect. It is empty if it has an effect.
	Pending string
	// Topic is the heading under which the sample file lists the directive.
	Topic string
	// Module is the built-in module that the directive belongs to, or nil for the core server.
	Module *Module

	// library is the module name of the loaded library that registered the directive, if any. Such a directive has no
	// field in Server.
	library   string
	defaulted bool // see DefaultDirectives

	kind kind
	// index is the reflect index of the directive's field in Server, which may be in an embedded struct.
	index []int
}

// topic is a heading of the sample configuration file, and the directives under it. The fields pending and module apply
// to all of those directives.
type topic struct {
	title   string
	pending string
	module  *Module
	rows    []Directive
}

// table holds all directives, in order, with an index by name.
type table struct {
	rows []*Directive
	// byName is keyed by both the name and the alias, in lower case.
	byName map[string]*Directive
}

// loadTable returns the table of directives, which is built once and never changes.
var loadTable = sync.OnceValue(func() *table {
	t := &table{byName: map[string]*Directive{}}
	server := reflect.TypeFor[Server]()
	for _, topic := range topics() {
		for i := range topic.rows {
			d := &topic.rows[i]
			d.Topic, d.Module = topic.title, topic.module
			if d.Inert == "" && d.Pending == "" {
				d.Pending = topic.pending
			}
			field, ok := server.FieldByName(fieldName(d.Name))
			if !ok {
				panic(fmt.Sprintf("BUG: configs: no field %s for %s", fieldName(d.Name), d.Name))
			}
			d.index = field.Index
			t.add(d.Name, d)
			if d.Alias != "" {
				t.add(d.Alias, d)
			}
			t.rows = append(t.rows, d)
		}
	}
	return t
})

func (t *table) add(name string, d *Directive) {
	if t.byName[name] != nil {
		panic("BUG: configs: two directives are called " + name)
	}
	t.byName[name] = d
}

// fieldName is the name of a directive's field in Server.
func fieldName(name string) string {
	var b strings.Builder
	for word := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '-' || r == '.' }) {
		b.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return b.String()
}

// Field is the name of the directive's field in Server.
func (d *Directive) Field() string { return fieldName(d.Name) }

// Directives returns all directives in the order of the sample file. The caller must not modify them.
func Directives() []*Directive { return loadTable().rows }

// Lookup finds a directive by either of its names, in any case.
func Lookup(name string) (*Directive, bool) {
	d, ok := loadTable().byName[strings.ToLower(name)]
	return d, ok
}

// Has reports whether all of the flags are set.
func (d *Directive) Has(flags Flag) bool { return d.Flags&flags == flags }

// Default is the value that CONFIG GET shows if nothing sets another.
func (d *Directive) Default() string { return d.get(sharedDefaults()) }

// sharedDefaults must only be read. A Server is large, and each rewrite during a failover asks for many defaults.
var sharedDefaults = sync.OnceValue(func() *Server { return new(Defaults()) })

// field returns a pointer to the directive's field in s, or nil for a library's directive.
func (d *Directive) field(s *Server) any {
	if d.library != "" {
		return nil
	}
	return reflect.ValueOf(s).Elem().FieldByIndex(d.index).Addr().Interface()
}

func (d *Directive) set(s *Server, args []string) error { return d.kind.set(d.field(s), args) }

func (d *Directive) get(s *Server) string { return d.kind.get(d.field(s)) }

// Defaults returns a Server with every directive at its default. Its Dir is "/".
func Defaults() Server {
	var s Server
	for _, d := range Directives() {
		d.kind.reset(d.field(&s))
	}
	return s
}

// NoEffect returns the warning that d is set but has no effect; see [Server.Ineffective].
func (d *Directive) NoEffect() string {
	return "The directive " + d.Name + " is set but has no effect: " + cmp.Or(d.Inert, d.Pending+" is not supported")
}

// Ineffective returns the directives that have no effect here but were set to a non-default value. The server warns
// about them at startup.
func (s *Server) Ineffective() []*Directive {
	var all []*Directive
	for _, d := range Directives() {
		if (d.Inert != "" || d.Pending != "") && d.get(s) != d.Default() {
			all = append(all, d)
		}
	}
	return all
}
