package configs

// overruling detects lines that have no effect because a rewrite has added a line for the same directive further down.
type overruling struct {
	// marked is the path of the main file once its rewriteMark has been read, and empty before.
	marked string
	// last holds the latest line for each setting, by name.
	last map[string]setting
}

// setting is the latest line that has set a directive, with its value.
type setting struct {
	place SourceLine
	value string
}

// cumulative are the directives whose lines add to each other.
var cumulative = []string{"save", "client-output-buffer-limit"}

// noteSetting warns if a line that CONFIG REWRITE has added (below [rewriteMark]) overrides an earlier line.
func (l *loader) noteSetting(place SourceLine, name, value string) {
	o := &l.overruling
	generated := o.marked != "" && place.File == o.marked
	if earlier, ok := o.last[name]; ok && generated && earlier.value != value {
		l.warn(earlier.place, "%s has no effect here: %s, below %q, overrides it", name, place, rewriteMark)
	}
	o.last[name] = setting{place, value}
}
