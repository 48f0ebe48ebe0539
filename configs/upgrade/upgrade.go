// Package upgrade finds what behaves differently after an upgrade from a release before 0.5.0, which corrected the
// behaviour of the built-in modules when they are loaded under Redis's names. A server logs the findings when it loads
// older data, and valkey-cli upgrade-check prints them for a running fleet. Both describe the server with the same
// type, Server, so they cannot disagree.
package upgrade

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"valkey/configs"
)

// Server is what the upgrade checks need to know about a server.
type Server struct {
	Modules  []configs.LoadedModule
	Settings []configs.Adopted
	Users    []string // Users has the lines of ACL LIST.
	Indexes  []Index

	// MayBe030 is true unless the server's release is known to be later than 0.3.0.
	MayBe030 bool
}

// Index is the definition of a search index.
type Index struct {
	DB     int
	Name   string
	Fields []Field
	JSON   bool
}

// Field is a field of an index. Type is TEXT, TAG, NUMERIC, GEO or VECTOR.
type Field struct{ Identifier, Type string }

// Catalog is the part of the search module that the upgrade checks use.
type Catalog interface{ Indexes() []Index }

// Finding is one thing that behaves differently after the upgrade.
type Finding struct {
	// Kind is "module", "setting", "user", "role" or "index", and Name identifies the one affected.
	Kind, Name string
	// Change describes the change, with the same text for all findings of one check. It also says how to use Restore.
	Change string
	// Detail is what the change means for this particular finding, or "".
	Detail string
	// Restore is the line of the configuration, or the command, that brings the former behaviour back.
	Restore string
}

// Findings returns the server's findings, in a fixed order. There are none unless modules are loaded under Redis's
// names.
func (s *Server) Findings() []Finding {
	return slices.Concat(s.modules(), s.settings(), s.users(), s.indexes())
}

func (s *Server) asRedis(m *configs.Module) bool {
	return slices.ContainsFunc(s.Modules, func(l configs.LoadedModule) bool { return l.Module == m && l.AsRedis() })
}

const (
	namesChange = "The data may be of release 0.3.0, in which Redis's name of a module gave the answers of " +
		"Valkey's module"
	pathsChange = "JSON paths have RedisJSON's meaning in releases after 0.4.0, so a program's writes may leave " +
		"other documents. Valkey's name of the module restores paths and numbers, but also brings valkey-json's " +
		"replies, negative indexes and deadlines"
	pathsDetail = "a filter on an object tests its members, != matches a missing member, a computed 7.0 keeps its " +
		"fraction, and a write whose path selects a value twice fails"
	settingChange = "A setting of Redis's modules, which release 0.4.0 did not apply, takes effect. To keep the former " +
		"value, make this its last line in the configuration"
	libraryChange = "A setting of a library, which release 0.4.0 did not apply, takes effect. To keep the former " +
		"value, turn its line into a comment"
	queriesChange = "Queries follow RediSearch's rules in releases after 0.4.0, and may find other keys. Valkey's " +
		"name of the module restores the former rules, but also brings valkey-search's replies and order"
	indexPathsChange = "An index has JSON paths with RedisJSON's meaning in releases after 0.4.0, and may hold other " +
		"values. Valkey's name of the JSON module restores them"
)

func valkeyName(m *configs.Module) string { return "loadmodule " + m.Name }

func (s *Server) modules() (found []Finding) {
	for _, m := range s.Modules {
		f := Finding{Kind: "module", Name: path.Base(m.Path), Restore: valkeyName(m.Module)}
		if m.AsRedis() && s.MayBe030 {
			f.Change, f.Detail = namesChange, fmt.Sprintf("to keep those answers, write '%s' instead", f.Restore)
			found = append(found, f)
		}
		if m.AsRedis() && m.Module == &configs.JSONModule {
			f.Change, f.Detail = pathsChange, pathsDetail
			found = append(found, f)
		}
	}
	return found
}

func (s *Server) settings() (found []Finding) {
	for _, a := range s.Settings {
		f := Finding{Kind: "setting", Name: a.Name, Change: libraryChange, Restore: "# " + a.Name}
		if a.Ours != nil {
			f.Change, f.Restore = settingChange, a.Name+" "+a.Former
			f.Detail = fmt.Sprintf("it is %s instead of %s", a.Value, a.Former)
		}
		found = append(found, f)
	}
	return found
}

func (s *Server) indexes() (found []Finding) {
	for _, ix := range s.Indexes {
		f := Finding{Kind: "index", Name: ix.Name}
		where := fmt.Sprintf("in database %d, ", ix.DB)
		if s.asRedis(&configs.SearchModule) {
			f.Change, f.Restore = queriesChange, valkeyName(&configs.SearchModule)
			f.Detail = where + strings.Join(ix.queryChanges(), "; ")
			found = append(found, f)
		}
		if paths := ix.changedPaths(); len(paths) > 0 && s.asRedis(&configs.JSONModule) {
			f.Change, f.Restore = indexPathsChange, valkeyName(&configs.JSONModule)
			f.Detail = where + "by " + strings.Join(paths, " and ")
			found = append(found, f)
		}
	}
	return found
}

func (ix *Index) queryChanges() []string {
	has := func(types ...string) bool {
		return slices.ContainsFunc(ix.Fields, func(f Field) bool { return slices.Contains(types, f.Type) })
	}
	changes := []string{"operators bind otherwise and stray punctuation is a blank"}
	if has("TEXT") {
		changes = append(changes, "a prefix shorter than search-min-prefix finds nothing")
	}
	if has("TEXT", "TAG") {
		changes = append(changes, "a sharp s no longer matches ss")
	}
	if has("NUMERIC", "GEO", "VECTOR") {
		changes = append(changes, "a key with a malformed number, place or vector is left out as a whole")
	}
	return changes
}

// changedPaths returns the index's JSON paths whose meaning has changed: those with a filter, a negative index, or a
// first member name that begins with "$".
func (ix *Index) changedPaths() (paths []string) {
	for _, f := range ix.Fields {
		text := strings.ReplaceAll(f.Identifier, " ", "")
		has := func(part string) bool { return strings.Contains(text, part) }
		isMember := len(text) > 1 && text[0] == '$' && text[1] != '.' && text[1] != '['
		if ix.JSON && (isMember || slices.ContainsFunc([]string{"[?", "[-", ",-", ":-"}, has)) {
			paths = append(paths, f.Identifier)
		}
	}
	return paths
}
