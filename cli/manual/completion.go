package manual

import (
	"fmt"
	"maps"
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

// firstWords returns the completions for the first word after the options, separated by spaces.
func (p *Page) firstWords() string {
	words := slices.Clone(p.Words)
	for _, sub := range p.Subcommands {
		if first, _, _ := strings.Cut(sub.Name, " "); !slices.Contains(words, first) {
			words = append(words, first)
		}
	}
	return strings.Join(words, " ")
}

// groups yields the first word of the subcommands that have two, with their second words, separated by spaces. It omits
// one of Words, which has other continuations too.
func (p *Page) groups(yield func(first, seconds string) bool) {
	groups := map[string][]string{}
	for _, sub := range p.Subcommands {
		if first, second, ok := strings.Cut(sub.Name, " "); ok && !slices.Contains(p.Words, first) {
			groups[first] = append(groups[first], second)
		}
	}
	for _, first := range slices.Sorted(maps.Keys(groups)) {
		if !yield(first, strings.Join(groups[first], " ")) {
			return
		}
	}
}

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
		b.WriteString("\t\t: | :: | = | @) ((++i < COMP_CWORD)) || return ;; # bash splits a value such as host:port\n")
		b.WriteString("\t\t*) # the command has begun\n" + p.bashSubcommands() + "\t\t\treturn ;;\n")
	}
	fmt.Fprintf(&b, "\t\tesac\n\tdone\n\tif [[ $word == -* ]]; then\n\t\tCOMPREPLY=($(compgen -W \"%s\" -- \"$word\"))\n",
		strings.Join(all, " "))
	if p.Words != nil {
		fmt.Fprintf(&b, "\telse\n\t\tCOMPREPLY=($(compgen -W \"%s\" -- \"$word\"))\n\tfi\n", p.firstWords())
	} else {
		b.WriteString("\telse\n\t\tcompopt -o default\n\tfi\n")
	}
	fmt.Fprintf(&b, "}\ncomplete -F %s %s\n", function, p.commands())
	return b.String()
}

// bashSubcommands returns the code that completes what follows the word at index i, if that begins a subcommand.
func (p *Page) bashSubcommands() string {
	if p.Subcommands == nil {
		return ""
	}
	lines := []string{"local offers", `case "${COMP_WORDS[*]:i:COMP_CWORD-i} " in`}
	for first, seconds := range p.groups {
		lines = append(lines, fmt.Sprintf(`"%s ") offers=%q ;;`, first, seconds))
	}
	for _, sub := range p.Subcommands {
		var names []string
		for _, t := range sub.options() {
			names = append(names, t.Names...)
		}
		lines = append(lines, fmt.Sprintf(`"%s "*) offers="%s --help" ;;`, sub.Name, strings.Join(names, " ")))
	}
	lines = append(lines, "esac", `if [[ $offers == -* && $word != -* ]]; then`, "\tcompopt -o default", "else",
		"\t"+`COMPREPLY=($(compgen -W "$offers" -- "$word"))`, "fi")
	return "\t\t\t" + strings.Join(lines, "\n\t\t\t") + "\n"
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
	if p.Subcommands != nil {
		b.WriteString("local context state state_descr line\nlocal -A opt_args\n")
	}
	b.WriteString("_arguments")
	if p.Words != nil {
		b.WriteString(` -A "-*"`) // Offer no options after the first non-option word.
	}
	b.WriteString(p.zshOptions())
	switch {
	case p.Subcommands != nil:
		fmt.Fprintf(&b, " \\\n\t'1:command:(%s)' \\\n\t'*::argument:->rest' && return\n", p.firstWords())
		b.WriteString(p.zshSubcommands())
	case p.Words != nil:
		fmt.Fprintf(&b, " \\\n\t'1:command:(%s)' \\\n\t'*:argument: '\n", p.firstWords())
	default:
		b.WriteString(zshFiles + "\n")
	}
	return b.String()
}

const zshFiles = " \\\n\t'*:file:_files'"

// zshSubcommands returns the code that completes what follows the first word of a subcommand.
func (p *Page) zshSubcommands() string {
	var b strings.Builder
	b.WriteString("[[ $state == rest ]] || return\n\ncase \"${words[1,CURRENT-1]} \" in\n")
	for first, seconds := range p.groups {
		fmt.Fprintf(&b, "'%s ') compadd %s ;;\n", first, seconds)
	}
	for _, sub := range p.Subcommands {
		fmt.Fprintf(&b, "'%s '*) _arguments '--help[Print the help]'%s%s ;;\n", sub.Name, sub.zshOptions(), zshFiles)
	}
	return b.String() + "esac\n"
}

// zshOptions returns the specs of the page's options for _arguments, each on a continuation line.
func (p *Page) zshOptions() string {
	var b strings.Builder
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
	return b.String()
}
