package report

import "strings"

// Section is a heading and what stands below it.
type Section struct {
	Name, Title string
	Alias       string
	Usage       Usage
	Rows        func(b []byte) []byte // nil for none
}

// Usage says when a section is shown.
type Usage int

// The usages.
const (
	ByDefault   Usage = iota
	InAll             // also when all or everything is asked for
	WithModules       // also when everything or modules is asked for
	ByName            // only when its name is
)

// Names reports whether the arguments of INFO name any of these sections or sets of sections.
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

// Append is Write that continues a report.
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
