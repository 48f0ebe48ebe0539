package subcommands

import (
	"strings"

	"valkey/cli/manual"
)

// Pages describes each command.
func (p Program[T]) Pages() (pages []manual.Page) {
	for _, c := range p.Commands {
		pages = append(pages, p.page(c))
	}
	return pages
}

func (p Program[T]) page(c Command) manual.Page {
	section := manual.Section{Title: "Options"}
	for _, name := range c.Options {
		o := p.option(name)
		section.Terms = append(section.Terms, manual.Term{Names: []string{name}, Value: o.Value, Text: unscoped(o.Text)})
	}
	return manual.Page{
		Name: c.Name, Usage: []string{c.synopsis() + " [OPTIONS]"}, About: c.Text, Options: []manual.Section{section},
	}
}

// unscoped removes the names of commands from the start of an option's text, as in "backup, restore: only this shard".
func unscoped(text string) string {
	scope, rest, found := strings.Cut(text, ": ")
	if !found || scope != strings.ToLower(scope) {
		return text
	}
	if _, condition, found := strings.Cut(scope, ", with "); found {
		rest = "with " + condition + ", " + rest
	}
	return strings.ToUpper(rest[:1]) + rest[1:]
}

// Terms describes the commands whose names begin with prefix.
func (p Program[T]) Terms(prefix string) (terms []manual.Term) {
	for _, c := range p.Commands {
		if strings.HasPrefix(c.Name, prefix) {
			terms = append(terms, manual.Term{Names: []string{c.Name}, Value: c.Arguments, Text: c.Text})
		}
	}
	return terms
}

func (p Program[T]) groupPage(prefix string) manual.Page {
	terms := p.Terms(prefix)
	page := manual.Page{About: "Each task has its own --help.", Options: []manual.Section{{Title: "Tasks", Terms: terms}}}
	for _, t := range terms {
		page.Usage = append(page.Usage, strings.TrimSpace(t.Names[0]+" "+t.Value))
	}
	return page
}
