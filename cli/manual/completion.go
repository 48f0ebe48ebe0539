package manual

import (
	"fmt"
	"slices"
	"strings"
)

// options returns the page's terms that begin with a dash.
func (p *Page) options() (all []Term) {
	for _, s := range slices.Concat(p.Options, p.Sections) {
		for _, t := range s.Terms {
			if strings.HasPrefix(t.Names[0], "-") {
				all = append(all, t)
			}
		}
	}
	return all
}

// commands returns the program's name and alias, separated by a space.
func (p *Page) commands() string { return strings.TrimSpace(p.Name + " " + p.Alias) }

// choices returns the alternatives of a value such as <yes|no>, separated by spaces, or "" if it has none.
func choices(value string) string {
	if !strings.Contains(value, "|") {
		return ""
	}
	return strings.ReplaceAll(strings.Trim(value, "<>"), "|", " ")
}

// Bash returns the completion script for bash.
func (p *Page) Bash() string {
	// Group the options that take a value by the bash code that completes the value.
	const none = ":"
	byAction := map[string][]string{}
	actions := []string{none}
	all := []string{}
	for _, t := range p.options() {
		all = append(all, t.Names...)
		action := none
		switch words := choices(t.Value); {
		case t.Value == "":
			continue
		case words != "":
			action = fmt.Sprintf(`COMPREPLY=($(compgen -W %q -- "$word"))`, words)
		case t.Value == "<file>" || t.Value == "<socket>":
			action = `compopt -o default`
		case t.Value == "<dir>":
			action = `COMPREPLY=($(compgen -d -- "$word"))`
		case t.Value == "<host>":
			action = `COMPREPLY=($(compgen -A hostname -- "$word"))`
		}
		if byAction[action] == nil && action != none {
			actions = append(actions, action)
		}
		byAction[action] = append(byAction[action], t.Names...)
	}
	function := "_" + strings.ReplaceAll(p.Name, "-", "_")
	var b strings.Builder
	fmt.Fprintf(&b, "# Completion of %s for bash. It is generated: change the program's page instead.\n\n", p.Name)
	fmt.Fprintf(&b, "%s() {\n\tlocal word=${COMP_WORDS[COMP_CWORD]} i\n", function)
	b.WriteString("\tfor ((i = 1; i < COMP_CWORD; i++)); do\n\t\tcase ${COMP_WORDS[i]} in\n")
	for _, action := range actions {
		if names := byAction[action]; names != nil {
			fmt.Fprintf(&b, "\t\t%s)\n\t\t\t((++i < COMP_CWORD)) && continue\n\t\t\t%s\n\t\t\treturn ;;\n",
				strings.Join(names, " | "), action)
		}
	}
	b.WriteString("\t\t-*) ;;\n")
	if p.Words != nil {
		b.WriteString("\t\t*) return ;; # the command has begun\n")
	}
	fmt.Fprintf(&b, "\t\tesac\n\tdone\n\tif [[ $word == -* ]]; then\n\t\tCOMPREPLY=($(compgen -W \"%s\" -- \"$word\"))\n",
		strings.Join(all, " "))
	if p.Words != nil {
		fmt.Fprintf(&b, "\telse\n\t\tCOMPREPLY=($(compgen -W \"%s\" -- \"$word\"))\n\tfi\n", strings.Join(p.Words, " "))
	} else {
		b.WriteString("\telse\n\t\tcompopt -o default\n\tfi\n")
	}
	fmt.Fprintf(&b, "}\ncomplete -F %s %s\n", function, p.commands())
	return b.String()
}

// brief returns the first clause of text, which is short enough to show beside an option.
func brief(text string) string {
	end := len(text)
	for _, stop := range []string{". ", "; ", ": ", " ("} {
		if i := strings.Index(text, stop); i > 0 {
			end = min(end, i)
		}
	}
	return strings.TrimRight(text[:end], ".")
}

// zshQuote escapes the characters that are special in a single-quoted spec for zsh's _arguments.
var zshQuote = strings.NewReplacer(`\`, `\\`, "'", `'\''`, "[", `\[`, "]", `\]`, ":", `\:`)

// Zsh returns the completion script for zsh.
func (p *Page) Zsh() string {
	var b strings.Builder
	fmt.Fprintf(&b, "#compdef %s\n# Completion of %s for zsh. It is generated: change the program's page instead.\n\n",
		p.commands(), p.Name)
	b.WriteString("_arguments")
	if p.Words != nil {
		b.WriteString(` -A "-*"`) // Offer no options after the first non-option word.
	}
	for _, t := range p.options() {
		value := ""
		if t.Value != "" {
			what, action := strings.Trim(t.Value, "<>"), " "
			switch words := choices(t.Value); {
			case words != "":
				what, action = "value", "("+words+")"
			case what == "file" || what == "socket":
				action = "_files"
			case what == "dir":
				action = "_files -/"
			case what == "host":
				action = "_hosts"
			}
			value = ":" + zshQuote.Replace(what) + ":" + action
		}
		for _, name := range t.Names {
			fmt.Fprintf(&b, " \\\n\t'%s[%s]%s'", name, zshQuote.Replace(brief(t.Text)), value)
		}
	}
	if p.Words != nil {
		fmt.Fprintf(&b, " \\\n\t'1:command:(%s)' \\\n\t'*:argument: '\n", strings.Join(p.Words, " "))
	} else {
		b.WriteString(" \\\n\t'*:file:_files'\n")
	}
	return b.String()
}
