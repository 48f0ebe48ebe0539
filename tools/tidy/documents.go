package tidy

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	fence    = regexp.MustCompile("(?ms)^```.*?^```$")
	mdCode   = regexp.MustCompile("`([^`\n]+)`")
	pathLike = regexp.MustCompile(`^\.{0,2}[\w.\-]*(/[\w.\-]+)+/?$|^[\w\-]+\.(go|md|conf|txt|yaml)$`)
)

// codeName matches folder.Type and folder.type.field, which are names in the code rather than paths.
var codeName = regexp.MustCompile(`\.[A-Z]\w*$|(^|/)\w+\.\w+\.\w+$`)

// ownFolders lists the repository's top-level folders. A path in a document that begins with one is taken to be ours.
var ownFolders = []string{
	".ci", "cli", "cmd", "configs", "dist", "docs", "frontend", "frontport", "internal", "protocol", "quorum",
	"sentinel", "server", "store",
	"testenv", "tools",
}

// withoutFences blanks a document's fenced blocks, which are diagrams and examples. Lines keep their numbers.
func withoutFences(document string) string {
	return fence.ReplaceAllStringFunc(document, func(block string) string {
		return strings.Repeat("\n", strings.Count(block, "\n"))
	})
}

// checkDocPaths requires every code span of a document that looks like a path to exist. It skips the change log and the
// ADRs, which describe the past.
func checkDocPaths(t *tree) (out []finding) {
	for _, doc := range sortedKeys(t.texts) {
		if path.Ext(doc) != ".md" || doc == "CHANGELOG.md" || under(doc, "docs/adr") {
			continue
		}
		for i, l := range strings.Split(withoutFences(t.texts[doc]), "\n") {
			for _, m := range mdCode.FindAllStringSubmatch(l, -1) {
				for word := range strings.FieldsSeq(m[1]) {
					if p, ok := ownPath(word); ok && !t.named(path.Dir(doc), p) {
						out = append(out, finding{doc, i + 1, "names " + word + ", which does not exist"})
					}
				}
			}
		}
	}
	return out
}

// ownPath reports whether a word of a code span means a file or folder of the repository, and returns the path.
func ownPath(word string) (string, bool) {
	word = strings.TrimSuffix(strings.TrimSuffix(word, "..."), "/")
	word = strings.TrimPrefix(word, "./")
	if !pathLike.MatchString(word) || codeName.MatchString(word) {
		return "", false
	}
	first, _, nested := strings.Cut(word, "/")
	return word, !nested || slices.Contains(ownFolders, first)
}

// named reports whether the path p exists, relative to the root or to the document's folder dir. A name without a slash
// may be anywhere.
func (t *tree) named(dir, p string) bool {
	if t.paths[p] || t.paths[path.Join(dir, p)] {
		return true
	}
	if strings.Contains(p, "/") {
		return false
	}
	for e := range t.paths {
		if path.Base(e) == p {
			return true
		}
	}
	return false
}

// locksPath is the document that lists every mutex, in the order in which they may be taken.
const locksPath = "ARCHITECTURE.md"

var lockRow = regexp.MustCompile("(?m)^\\| *`([\\w./]+)` *\\|")

// checkLocks requires the section Locks of ARCHITECTURE.md to list exactly the mutexes in the code. Tests and test
// support are exempt.
func checkLocks(t *tree) (out []finding) {
	listed := map[string]bool{}
	_, section, _ := strings.Cut(t.texts[locksPath], "## Locks\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range lockRow.FindAllStringSubmatch(section, -1) {
		listed[m[1]] = true
	}
	for _, f := range t.files {
		if r := roomOf(rooms, f.dir); f.test || r != nil && r.floor == floorT {
			continue
		}
		for _, m := range mutexes(f) {
			if !listed[m.text] {
				out = append(out, finding{f.path, t.line(m.pos), m.text + " is not in " + locksPath})
			}
			delete(listed, m.text)
		}
	}
	for _, name := range sortedKeys(listed) {
		out = append(out, finding{path: locksPath, text: name + " is no mutex of the code"})
	}
	return out
}

// located is a name with its source position.
type located struct {
	pos  token.Pos
	text string
}

// mutexes finds every declared sync.Mutex and sync.RWMutex of a file, named folder.Type.field, or folder.name for a
// variable. A mutex inside an anonymous struct has the name of that struct's field.
func mutexes(f *file) (out []located) {
	sync := f.importName("sync")
	if sync == "" {
		return nil
	}
	var fields func(name string, s *ast.StructType)
	declared := func(name string, typ ast.Expr) {
		switch x := typ.(type) {
		case *ast.StructType:
			fields(name, x)
		case *ast.ArrayType:
			if isMutex(sync, x.Elt) {
				out = append(out, located{typ.Pos(), name})
			}
		default:
			if isMutex(sync, typ) {
				out = append(out, located{typ.Pos(), name})
			}
		}
	}
	fields = func(name string, s *ast.StructType) {
		for _, fl := range s.Fields.List {
			if len(fl.Names) == 0 && isMutex(sync, fl.Type) {
				out = append(out, located{fl.Pos(), name})
			}
			for _, n := range fl.Names {
				declared(name+"."+n.Name, fl.Type)
			}
		}
	}
	f.inspect(func(n ast.Node) {
		switch n := n.(type) {
		case *ast.TypeSpec:
			if s, ok := n.Type.(*ast.StructType); ok {
				fields(f.dir+"."+n.Name.Name, s)
			}
		case *ast.ValueSpec:
			for _, id := range n.Names {
				declared(f.dir+"."+id.Name, n.Type)
			}
		}
	})
	return out
}

func isMutex(sync string, e ast.Expr) bool {
	if p, ok := e.(*ast.StarExpr); ok {
		e = p.X
	}
	sel, ok := e.(*ast.SelectorExpr)
	if !ok || sel.Sel.Name != "Mutex" && sel.Sel.Name != "RWMutex" {
		return false
	}
	id, ok := sel.X.(*ast.Ident)
	return ok && id.Name == sync
}
