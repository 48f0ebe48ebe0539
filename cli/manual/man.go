package manual

import (
	"fmt"
	"strings"
)

// roff escapes the characters that are special in a man page's source.
var roff = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`)

// line writes text as one escaped line of roff source.
func line(b *strings.Builder, text string) {
	if text = roff.Replace(text); strings.HasPrefix(text, ".") {
		text = `\&` + text // A leading dot would start a roff request.
	}
	b.WriteString(text + "\n")
}

// paragraphs writes text, whose paragraphs are separated by blank lines, as roff.
func paragraphs(b *strings.Builder, text string) {
	for i, p := range strings.Split(text, "\n\n") {
		if i > 0 {
			b.WriteString(".PP\n")
		}
		line(b, strings.Join(strings.Fields(p), " "))
	}
}

// Man returns the man page as roff source.
func (p *Page) Man() string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH %s 1 \"\" \"Valkey %s\" \"User Commands\"\n", roff.Replace(strings.ToUpper(p.Name)), Version)
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n.SH SYNOPSIS\n", roff.Replace(p.Name), roff.Replace(p.Summary))
	for i, u := range p.Usage {
		if i > 0 {
			b.WriteString(".br\n")
		}
		fmt.Fprintf(&b, "\\fB%s\\fR %s\n", roff.Replace(p.Name), roff.Replace(u))
	}
	b.WriteString(".SH DESCRIPTION\n")
	paragraphs(&b, p.About)
	b.WriteString(".SH OPTIONS\n")
	for _, s := range p.Options {
		section(&b, ".SS", s.Title, s)
	}
	for _, s := range p.Sections {
		section(&b, ".SH", strings.ToUpper(s.Title), s)
	}
	if len(p.Examples) > 0 {
		b.WriteString(".SH EXAMPLES\n.nf\n")
		for _, e := range p.Examples {
			line(&b, p.Name+" "+e)
		}
		b.WriteString(".fi\n")
	}
	b.WriteString(".SH SEE ALSO\n")
	for i, other := range p.See {
		end := ","
		if i == len(p.See)-1 {
			end = ""
		}
		fmt.Fprintf(&b, ".BR %s (1)%s\n", roff.Replace(other), end)
	}
	return b.String()
}

func section(b *strings.Builder, macro, title string, s Section) {
	fmt.Fprintf(b, "%s %s\n", macro, roff.Replace(title))
	if s.Text != "" {
		paragraphs(b, s.Text)
	}
	for _, t := range s.Terms {
		names := make([]string, len(t.Names))
		for i, n := range t.Names {
			names[i] = `\fB` + roff.Replace(n) + `\fR`
		}
		b.WriteString(".TP\n" + strings.Join(names, ", "))
		if t.Value != "" {
			b.WriteString(` \fI` + roff.Replace(t.Value) + `\fR`)
		}
		b.WriteString("\n")
		line(b, strings.Join(strings.Fields(t.Text), " "))
	}
}
