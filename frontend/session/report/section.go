package report

import "strings"

// Section is one section of INFO: a heading and its rows.
type Section struct {
	Name, Title string
	Alias       string
	Usage       Usage
	// Rows appends the section's rows. It is nil for an empty section.
	Rows func(b []byte) []byte
}

// Usage says which arguments of INFO show a section, besides its name.
type Usage int

// The values of Usage.
const (
	ByDefault   Usage = iota
	InAll             // shown by "all" and "everything"
	WithModules       // shown by "modules" and "everything"
	ByName            // shown only by its name
)

// Names reports whether args, the arguments of INFO, include any of names, ignoring case.
func Names(args [][]byte, names ...string) bool {
	for _, arg := range args {
		for _, name := range names {
			if len(arg) == len(name) && strings.EqualFold(string(arg), name) {
				return true
			}
		}
	}
	return false
}

// Write writes the sections that were asked for, each once, in their order.
func Write(sections []Section, names [][]byte) []byte { return Append(nil, sections, names) }

// Append is like Write, but appends to the report in b.
func Append(b []byte, sections []Section, names [][]byte) []byte {
	shown := [ByName + 1]bool{
		ByDefault:   len(names) == 0 || Names(names, "default", "all", "everything"),
		InAll:       Names(names, "all", "everything"),
		WithModules: Names(names, "modules", "everything"),
	}
	for i := range sections {
		s := &sections[i]
		if !shown[s.Usage] && !Names(names, s.Name) && (s.Alias == "" || !Names(names, s.Alias)) {
			continue
		}
		if len(b) > 0 {
			b = append(b, "\r\n"...)
		}
		b = append(append(append(b, "# "...), s.Title...), "\r\n"...)
		if s.Rows != nil {
			b = s.Rows(b)
		}
	}
	return b
}
