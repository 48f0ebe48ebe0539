package configs

// overruling finds the edits that have no effect because of a line that a rewrite has added further down.
type overruling struct {
	marked string             // the main file, once its rewriteMark has been read
	last   map[string]setting // by what is set
}

// setting is the line that has set something last.
type setting struct {
	place SourceLine
	value string
}

// cumulative are the directives whose lines add to each other.
var cumulative = []string{"save", "client-output-buffer-limit"}

// noteSetting warns if a line below the rewrite mark changes what an earlier line has set.
func (l *loader) noteSetting(place SourceLine, name, value string) {
	o := &l.overruling
	generated := o.marked != "" && place.File == o.marked
	if earlier, ok := o.last[name]; ok && generated && earlier.value != value {
		l.warn(earlier.place, "%s has no effect here: %s, below %q, overrides it", name, place, rewriteMark)
	}
	o.last[name] = setting{place, value}
}
