package runbooks

import (
	"slices"
	"strings"
	"testing"
)

// excerpt gives a test the text of some sections. Its methods end the test if the pages lack what it asks for.
type excerpt struct {
	t *testing.T
	section
	// taken has the blocks that the test has asked for.
	taken []string
}

func (g guide) excerpt(t *testing.T, links ...string) *excerpt {
	t.Helper()
	e := &excerpt{t: t}
	for _, link := range links {
		s := g[link]
		if s == nil {
			t.Fatalf("there is no section %s", link)
		}
		e.prose += s.prose
		e.commands = append(e.commands, s.commands...)
		e.files = append(e.files, s.files...)
	}
	return e
}

// block returns the only code block that contains part.
func (e *excerpt) block(part string) string {
	e.t.Helper()
	found := slices.DeleteFunc(slices.Concat(e.commands, e.files), func(b string) bool {
		return !strings.Contains(b, part)
	})
	if len(found) != 1 {
		e.t.Fatalf("the page has %d blocks with %q", len(found), part)
	}
	e.taken = append(e.taken, found[0])
	return found[0]
}

// lines returns the lines of the only code block that contains part.
func (e *excerpt) lines(part string) []string {
	e.t.Helper()
	return strings.Split(strings.TrimSpace(e.block(part)), "\n")
}

// span returns the first piece of code in the running text that contains part.
func (e *excerpt) span(part string) string {
	e.t.Helper()
	for _, span := range e.spans() {
		if strings.Contains(span, part) {
			return span
		}
	}
	e.t.Fatalf("the page has no code with %q", part)
	return ""
}

// says wants the page to have these words. A test calls it where it departs from the page's commands.
func (e *excerpt) says(words string) {
	e.t.Helper()
	if !strings.Contains(e.prose, words) {
		e.t.Fatalf("the page does not say %q", words)
	}
}

// fill puts values in place of a text's examples. The arguments are pairs of an example and its value.
func fill(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }

// named puts a shard's name into a command for the sentinels.
func named(command, shard string) string { return fill(command, "<name>", shard, "<shard>", shard) }
