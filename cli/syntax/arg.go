package syntax

import (
	"strings"

	"valkey/frontend/resp"
)

// Arg is an argument of a command, or a group of arguments (a block or a oneof).
type Arg struct {
	// Text is the argument's display name.
	Text string
	// Type is the type from COMMAND DOCS: string, integer, oneof, block, ...
	Type string
	// Token is the keyword that precedes the argument. A pure token consists of the keyword alone.
	Token    string
	HasToken bool
	// Args are the nested arguments: the sequence of a block, or the alternatives of a oneof.
	Args []Arg

	Optional bool
	Multiple bool
	// MultipleToken is set if each repetition begins with Token again.
	MultipleToken bool
}

// The argument types of COMMAND DOCS that this package treats specially.
const (
	typeBlock     = "block"
	typeOneOf     = "oneof"
	typePureToken = "pure-token"
	typeInteger   = "integer"
	typeUnixTime  = "unix-time"
	typeDouble    = "double"
	typeKey       = "key"
	typePattern   = "pattern"
)

func readArgs(v resp.Value) []Arg {
	args := make([]Arg, len(v.Elems))
	for i, doc := range v.Elems {
		a := &args[i]
		name := ""
		for key, v := range entries(doc) {
			switch key {
			case "name":
				name = v.Str
			case "display_text":
				a.Text = v.Str
			case "type":
				a.Type = v.Str
			case "token":
				a.Token, a.HasToken = v.Str, true
			case "arguments":
				a.Args = readArgs(v)
			case "flags":
				for _, flag := range v.Elems {
					a.Optional = a.Optional || flag.Str == "optional"
					a.Multiple = a.Multiple || flag.Str == "multiple"
					a.MultipleToken = a.MultipleToken || flag.Str == "multiple_token"
				}
			}
		}
		if a.Text == "" {
			a.Text = name
		}
	}
	return args
}

// syntax formats args in the notation of the command reference, separated by between.
func syntax(args []Arg, between string) string {
	parts := make([]string, len(args))
	for i := range args {
		parts[i] = args[i].syntax()
	}
	return strings.Join(parts, between)
}

func (a *Arg) syntax() string {
	s := join(a.token(), a.body(), a.repetition())
	if a.Optional {
		return "[" + s + "]"
	}
	return s
}

func (a *Arg) token() string {
	if a.HasToken && a.Token == "" {
		return `""`
	}
	return a.Token
}

// body returns the syntax of one occurrence of the argument, without its token.
func (a *Arg) body() string {
	switch a.Type {
	case typePureToken:
		return ""
	case typeOneOf:
		return syntax(a.Args, "|")
	case typeBlock:
		return syntax(a.Args, " ")
	}
	return a.Text
}

// repetition returns the "[name ...]" suffix of a repeatable argument, or "".
func (a *Arg) repetition() string {
	if !a.Multiple {
		return ""
	}
	token := ""
	if a.MultipleToken {
		token = a.token()
	}
	return "[" + join(token, a.body(), "...") + "]"
}

// join joins the non-empty parts with spaces.
func join(parts ...string) string {
	var b strings.Builder
	for _, p := range parts {
		if p != "" && b.Len() > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(p)
	}
	return b.String()
}
