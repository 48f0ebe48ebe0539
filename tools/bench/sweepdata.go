package main

import (
	"fmt"
	"strconv"
	"strings"
)

// form is a kind of element, such as integers or text. Its functions return the element and the score with the number
// i.
type form struct {
	name    string
	element func(i int) string
	score   func(i int) string
}

func whole(i int) string    { return strconv.Itoa(1000 + 7*i) }
func fraction(i int) string { return whole(i) + "." + strconv.Itoa(101+2*(i%449)) }

var forms = []form{
	{"integer", whole, whole},
	{"fraction", fraction, fraction},
	{"text", func(i int) string { return "element:" + whole(i) }, fraction},
}

// data is what the servers hold during a part of the sweep: values of one family, size and form. The same value is
// stored under several keys, so that a pipeline of writes changes the size of none by much.
type data struct {
	family
	form form
	size int
	keys int
	// elements holds the elements of $key, followed by those that only $other has.
	elements []string
	// text is the value of the variable $text.
	text string
	// dump is the value of the variable $dump.
	dump string
	// sent counts the commands sent so far for each step.
	sent int
}

// dataElements is roughly the total number of elements in the benchmark's data, which stores the same value under
// several keys.
const dataElements = 32_000

func newData(f family, size int, form form) *data {
	d := &data{family: f, form: form, size: size, keys: min(max(dataElements/size, 1), depthMax)}
	if f.keyspace {
		d.keys = 1
	}
	for i := range size + size/2 {
		d.elements = append(d.elements, form.element(i))
	}
	d.text = strings.Join(d.elements, "")[:size]
	return d
}

func (d *data) row(step string) string {
	return fmt.Sprintf("%s %d %s: %s", d.name, d.size, d.form.name, step)
}

func (d *data) wanted(o options, step string) bool {
	return step[0] != '-' && o.match.MatchString(d.row(step))
}

func steps(cycle string) []string { return strings.Split(cycle, "; ") }

// depthMax returns the deepest pipeline with which one step changes no value's size by more than a tenth. The next step
// undoes the change.
func (d *data) depthMax(steps []string) int {
	switch {
	case len(steps) == 1:
		return depthMax
	case d.keyspace:
		return 1
	}
	return min(d.keys*d.size/10, depthMax)
}

// bindings says what the variables of one command stand for.
type bindings struct {
	key, element int
	// dest is the command's index within its pipeline, which goes into the key name for $dest.
	dest   int
	serial int
}

func keyName(i int) string { return "key:" + strconv.Itoa(i) }

// filling returns the commands that build the data.
func (d *data) filling() (commands []byte, n int) {
	var words []string
	add := func(step string, at bindings) {
		words = d.words(words[:0], step, at)
		commands, n = appendWords(commands, words), n+1
	}
	add("FLUSHALL SYNC", bindings{})
	for key := range d.keys {
		for i := range d.size {
			if !d.ordered {
				i = i * stride % d.size
			}
			if d.fill != "" {
				add(d.fill, bindings{key: key, element: i})
			}
			if d.other {
				add(strings.Replace(d.fill, "$key", "$other", 1), bindings{key: key, element: i + d.size/2})
			}
		}
		for _, step := range d.then {
			add(step, bindings{key: key})
		}
	}
	return commands, n
}

// nextRound returns a pipeline for each step. Commands at the same index of the pipelines have the same bindings, so a
// later step can undo an earlier one.
func (d *data) nextRound(steps []string, depth int) [][]byte {
	pipelines := make([][]byte, len(steps))
	var words []string
	for i := range depth {
		at := bindings{key: d.sent % d.keys, dest: i, serial: d.sent}
		at.element = (d.sent/d.keys + at.key) * stride % d.size
		for s, step := range steps {
			words = d.words(words[:0], step, at)
			pipelines[s] = appendWords(pipelines[s], words)
		}
		d.sent++
	}
	return pipelines
}

// words appends the words of a step, with values for its variables.
func (d *data) words(words []string, step string, at bindings) []string {
	once, each, repeats := strings.Cut(strings.TrimPrefix(step, "-"), " ... ")
	for word := range strings.SplitSeq(once, " ") {
		if prefix, name, ok := strings.Cut(word, "$"); ok {
			word = prefix + d.variable(name, at)
		}
		words = append(words, word)
	}
	for i := 0; repeats && i < d.size; i++ {
		at.element = i * stride % d.size
		words = d.words(words, each, at)
	}
	return words
}

func (d *data) variable(name string, at bindings) string {
	switch name {
	case "key":
		return keyName(at.key)
	case "other": // a value with the second half of $key's elements, and as many new ones
		return "other:" + strconv.Itoa(at.key)
	case "dest": // a key name that is not in use
		return "dest:" + strconv.Itoa(at.dest)
	case "elem":
		return d.elements[at.element]
	case "score":
		return d.form.score(at.element)
	case "ratio": // a score with the full precision of a double
		return strconv.FormatFloat(float64(at.key*d.size+at.element)/7.3, 'f', -1, 64)
	case "index":
		return strconv.Itoa(at.element)
	case "id":
		return strconv.Itoa(at.element + 1)
	case "lon": // elements lie in a square of one degree
		return strconv.FormatFloat(13+float64(at.element*7919%10007)/10007, 'f', 6, 64)
	case "lat":
		return strconv.FormatFloat(52+float64(at.element*4409%9973)/9973, 'f', 6, 64)
	case "new": // an element that was never used
		return d.form.element(2*d.size + at.serial)
	case "newid":
		return strconv.Itoa(2*d.size + at.serial)
	case "size":
		return strconv.Itoa(d.size)
	case "half":
		return strconv.Itoa(d.size / 2)
	case "text": // a string of d.size bytes
		return d.text
	case "dump": // the DUMP of $key, as made by Valkey
		return d.dump
	}
	panic("BUG: the sweep has no variable $" + name)
}

func appendWords(b []byte, words []string) []byte {
	b = append(strconv.AppendInt(append(b, '*'), int64(len(words)), 10), "\r\n"...)
	for _, word := range words {
		b = append(strconv.AppendInt(append(b, '$'), int64(len(word)), 10), "\r\n"...)
		b = append(append(b, word...), "\r\n"...)
	}
	return b
}
