package command

// An ArgType is the kind of value that an argument takes.
type ArgType uint8

// The kinds of arguments. The zero ArgType is invalid, and NewTable rejects it.
const (
	_ ArgType = iota
	ArgString
	ArgInteger
	ArgDouble
	ArgKey
	ArgPattern
	ArgUnixTime
	ArgToken // a fixed word
	ArgOneOf // one of Args
	ArgBlock // all of Args, in order
	argTypeCount
)

var argTypeNames = [argTypeCount]string{
	ArgString: "string", ArgInteger: "integer", ArgDouble: "double", ArgKey: "key", ArgPattern: "pattern",
	ArgUnixTime: "unix-time", ArgToken: "pure-token", ArgOneOf: "oneof", ArgBlock: "block",
}

// String is the kind's name on the wire.
func (t ArgType) String() string {
	if t >= argTypeCount {
		return ""
	}
	return argTypeNames[t]
}

// NoKeySpec is the value of Arg.KeySpec for an argument that no key spec covers.
const NoKeySpec = -1

// An Arg is a node of a command's argument grammar. It is made by the functions below and refined by its methods,
// each of which returns a changed copy: Int("count").Tok("COUNT").Opt().
type Arg struct {
	Name string
	Type ArgType
	// Token is the keyword itself for ArgToken (MIGRATE has an empty one). For other types it is an optional keyword that
	// precedes the value.
	Token string
	// KeySpec is the index in Spec.Keys of the rule that finds this argument, or NoKeySpec.
	KeySpec int
	// Args are the alternatives of ArgOneOf or the parts of ArgBlock.
	Args []Arg

	Optional bool
	Multiple bool
	// MultipleToken means that Token is repeated with each value.
	MultipleToken bool

	Display         string // shown instead of Name in a synopsis
	Summary         string
	Since           string
	DeprecatedSince string
}

// KeyArg is a key that Spec.Keys[spec] finds.
func KeyArg(name string, spec int) Arg { return Arg{Name: name, Type: ArgKey, KeySpec: spec} }

// Str is any string.
func Str(name string) Arg { return Arg{Name: name, Type: ArgString, KeySpec: NoKeySpec} }

// Int is an integer.
func Int(name string) Arg { return Arg{Name: name, Type: ArgInteger, KeySpec: NoKeySpec} }

// Dbl is a floating point number.
func Dbl(name string) Arg { return Arg{Name: name, Type: ArgDouble, KeySpec: NoKeySpec} }

// Pattern is a glob-style pattern.
func Pattern(name string) Arg { return Arg{Name: name, Type: ArgPattern, KeySpec: NoKeySpec} }

// UnixTime is a point in time, in seconds or milliseconds since 1970.
func UnixTime(name string) Arg { return Arg{Name: name, Type: ArgUnixTime, KeySpec: NoKeySpec} }

// Token is a fixed keyword. name is its name in COMMAND DOCS.
func Token(name, token string) Arg {
	return Arg{Name: name, Type: ArgToken, Token: token, KeySpec: NoKeySpec}
}

// OneOf is exactly one of several arguments.
func OneOf(name string, args ...Arg) Arg {
	return Arg{Name: name, Type: ArgOneOf, KeySpec: NoKeySpec, Args: args}
}

// Block groups a sequence of arguments into one.
func Block(name string, args ...Arg) Arg {
	return Arg{Name: name, Type: ArgBlock, KeySpec: NoKeySpec, Args: args}
}

// Opt makes the argument optional.
func (a Arg) Opt() Arg {
	a.Optional = true
	return a
}

// Many lets the argument be given more than once.
func (a Arg) Many() Arg {
	a.Multiple = true
	return a
}

// ManyTok lets the argument be given more than once, each time with its token.
func (a Arg) ManyTok() Arg {
	a.Multiple, a.MultipleToken = true, true
	return a
}

// Tok puts a fixed word before the value.
func (a Arg) Tok(token string) Arg {
	a.Token = token
	return a
}

// Spec sets the index of the key spec that covers an argument whose type is not ArgKey.
func (a Arg) Spec(index int) Arg {
	a.KeySpec = index
	return a
}

// From sets the version that introduced the argument.
func (a Arg) From(version string) Arg {
	a.Since = version
	return a
}

// Until sets the version that deprecated the argument.
func (a Arg) Until(version string) Arg {
	a.DeprecatedSince = version
	return a
}

// Shown sets the text that a synopsis displays in place of the name.
func (a Arg) Shown(text string) Arg {
	a.Display = text
	return a
}

// Says sets the argument's one-sentence summary.
func (a Arg) Says(summary string) Arg {
	a.Summary = summary
	return a
}

// IsToken reports whether the argument that a client sent equals the keyword token, ignoring case.
func IsToken(sent []byte, token string) bool { return equalFold(sent, token) }
