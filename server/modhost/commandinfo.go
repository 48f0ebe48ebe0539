//go:build cgo

package modhost

import (
	"errors"
	"fmt"
	"iter"
	"math/bits"
	"strings"
	"syscall"
	"unsafe"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// These structs have the memory layout of the API's structs. Each unsafe.Pointer is a C string, or NULL.
type (
	commandInfo struct {
		version                    *infoVersion
		summary, complexity, since unsafe.Pointer
		history                    *historyEntry
		tips                       unsafe.Pointer
		arity                      int32
		keySpecs                   *keySpec
		args                       *commandArg
	}
	// infoVersion has the sizes that the other structs have in the module, as a later API header may add fields.
	infoVersion struct {
		_                                    int32 // The first field is the number of the version.
		historyBytes, keySpecBytes, argBytes uintptr
	}
	historyEntry struct{ since, changes unsafe.Pointer }
	keySpec      struct {
		notes unsafe.Pointer
		flags uint64
		begin int32
		// search is a union of an index and the address of a keyword.
		search    uint64
		startFrom int32
		_         int32
		find      int32
		// numbers is the last key, the step and the limit for findRange. For findCounted it is the index of the count, the
		// first key and the step.
		numbers [3]int32
	}
	commandArg struct {
		name                  unsafe.Pointer
		kind, keySpec         int32
		token, summary, since unsafe.Pointer
		flags                 int32
		deprecatedSince       unsafe.Pointer
		args                  *commandArg
		display               unsafe.Pointer
	}
)

// The ways in which a key spec finds its first key (begin…) and its further keys (find…).
const (
	beginEnd = iota // This value ends the array of key specs.
	beginUnknown
	beginAtIndex
	beginAfterKeyword
)

const (
	findOne = iota
	findUnknown
	findRange
	findCounted
)

// The flags of an argument.
const (
	argOptional = 1 << iota
	argMultiple
	argMultipleToken
	argFlagEnd
)

// The flags of keys have the same bits in the API and in package command.
const (
	keyAccesses = command.RO | command.RW | command.OW | command.RM
	keyChanges  = command.Update | command.Insert | command.Delete
	keyUses     = command.Access | keyChanges
	keyFlags    = keyAccesses | keyUses | command.NotKey | command.Incomplete | command.VariableFlags
)

// elements iterates over a C array whose elements are stride bytes apart, up to the terminator for which ends is true.
func elements[T any](first *T, stride uintptr, ends func(*T) bool) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for e := first; e != nil && !ends(e) && yield(e); {
			e = (*T)(unsafe.Add(unsafe.Pointer(e), stride))
		}
	}
}

func apiSetCommandInfo(cmd *Command, info *commandInfo) error {
	spec := cmd.spec
	if err := info.fill(&spec); err != nil {
		cmd.module.log(session.LogWarning, "A module describes its command wrongly", session.LogText("command", spec.Name),
			session.LogErr(err))
		return syscall.EINVAL
	}
	if isDescribed(&cmd.spec) {
		return syscall.EEXIST
	}
	cmd.spec = spec
	if cmd.module.loading {
		return nil
	}
	if cmd.parent != nil {
		cmd = cmd.parent
	}
	return host.engine.ReplaceCommand(cmd.declaration())
}

// isDescribed reports whether s has more than CreateCommand sets, which means that SetCommandInfo has been called
// before.
func isDescribed(s *command.Spec) bool {
	isRange := len(s.Keys) == 1 && s.Keys[0].Begin == command.BeginIndex && s.Keys[0].Find == command.FindRange
	hasKeySpecs := len(s.Keys) > 0 && !isRange
	return hasKeySpecs || s.Summary+s.Complexity+s.Since != "" || len(s.History)+len(s.Tips)+len(s.Args) > 0
}

func (info *commandInfo) fill(s *command.Spec) (err error) {
	v := info.version
	if v == nil {
		return errors.New("the version is missing")
	}
	s.Summary = goString(info.summary)
	s.Complexity = goString(info.complexity)
	s.Since = goString(info.since)
	s.Tips, s.History = strings.Fields(goString(info.tips)), nil
	if info.arity != 0 {
		s.Arity = int(info.arity)
	}
	for e := range elements(info.history, v.historyBytes, func(e *historyEntry) bool { return e.since == nil }) {
		if e.changes == nil {
			return fmt.Errorf("entry %d of the history has no text", len(s.History))
		}
		s.History = append(s.History, command.Change{Version: goString(e.since), Text: goString(e.changes)})
	}
	if info.keySpecs != nil {
		s.Keys = nil
	}
	for k := range elements(info.keySpecs, v.keySpecBytes, func(k *keySpec) bool { return k.begin == beginEnd }) {
		spec, err := k.convert()
		if err != nil {
			return fmt.Errorf("key spec %d: %w", len(s.Keys), err)
		}
		s.Keys = append(s.Keys, spec)
	}
	s.Args, err = convertArgs(info.args, v.argBytes)
	return err
}

func (k *keySpec) convert() (command.KeySpec, error) {
	s := command.KeySpec{Notes: goString(k.notes), Flags: command.KeyFlag(k.flags) & keyFlags}
	if bits.OnesCount(uint(s.Flags&keyAccesses)) != 1 || bits.OnesCount(uint(s.Flags&keyChanges)) > 1 {
		return s, errors.New("it needs one of RO, RW, OW and RM, and at most one of INSERT, UPDATE and DELETE")
	}
	search := unsafe.Pointer(&k.search)
	switch k.begin {
	case beginUnknown:
	case beginAtIndex:
		s.Begin, s.Index = command.BeginIndex, int(*(*int32)(search))
	case beginAfterKeyword:
		s.Begin = command.BeginKeyword
		s.Keyword = goString(*(*unsafe.Pointer)(search))
		s.StartFrom = int(k.startFrom)
		if s.Keyword == "" {
			return s, errors.New("the keyword is missing")
		}
	default:
		return s, fmt.Errorf("%d is no way to begin a search", k.begin)
	}
	a := int(k.numbers[0])
	b := int(k.numbers[1])
	c := int(k.numbers[2])
	switch k.find {
	case findUnknown:
	case findOne:
		s.Find, s.Step = command.FindRange, 1
	case findRange:
		s.Find = command.FindRange
		s.LastKey = a
		s.Step = b
		s.MaxFraction = c
	case findCounted:
		s.Find = command.FindKeyNum
		s.NumIndex = a
		s.FirstKey = b
		s.Step = c
	default:
		return s, fmt.Errorf("%d is no way to find keys", k.find)
	}
	return s, nil
}

// argTypes maps the API's numbers to argument types.
var argTypes = []command.ArgType{
	command.ArgString, command.ArgInteger, command.ArgDouble, command.ArgKey, command.ArgPattern, command.ArgUnixTime,
	command.ArgToken, command.ArgOneOf, command.ArgBlock,
}

func convertArgs(first *commandArg, stride uintptr) (args []command.Arg, err error) {
	for a := range elements(first, stride, func(a *commandArg) bool { return a.name == nil }) {
		if err := a.check(); err != nil {
			return nil, fmt.Errorf("argument %s: %w", goString(a.name), err)
		}
		arg := command.Arg{
			Name: goString(a.name), Type: argTypes[a.kind], KeySpec: command.NoKeySpec, Token: goString(a.token),
			Summary: goString(a.summary), Since: goString(a.since), DeprecatedSince: goString(a.deprecatedSince),
			Optional: a.flags&argOptional != 0, Multiple: a.flags&argMultiple != 0,
			MultipleToken: a.flags&argMultipleToken != 0,
		}
		if stride >= unsafe.Sizeof(*a) { // The first version of the struct lacks the field display.
			arg.Display = goString(a.display)
		}
		if arg.Type == command.ArgKey {
			arg.KeySpec = int(a.keySpec)
		}
		if arg.Args, err = convertArgs(a.args, stride); err != nil {
			return nil, err
		}
		args = append(args, arg)
	}
	return args, nil
}

func (a *commandArg) check() error {
	if a.kind < 0 || int(a.kind) >= len(argTypes) {
		return fmt.Errorf("%d is no type", a.kind)
	}
	switch kind := argTypes[a.kind]; {
	case kind == command.ArgToken && a.token == nil:
		return errors.New("the token is missing")
	case kind == command.ArgKey && a.keySpec < 0, kind != command.ArgKey && a.keySpec != 0 && a.keySpec != -1:
		return errors.New("keys, and only keys, have a key spec")
	case a.flags&^(argFlagEnd-1) != 0:
		return errors.New("it has unknown flags")
	case (kind == command.ArgOneOf || kind == command.ArgBlock) != (a.args != nil):
		return errors.New("choices and blocks, and only these, have parts")
	}
	return nil
}

func apiAddACLCategory(ctx *Context, name string) error {
	m := ctx.module
	if !m.loading || !isPlainName(name) {
		return syscall.EINVAL
	}
	switch _, err := host.engine.Cmds.Categories.Add(m.name, name); {
	case errors.Is(err, command.ErrNameTaken) && m.source.Beside != nil:
		// The loaded module shares the category with the built-in module that it runs alongside.
	case errors.Is(err, command.ErrNameTaken):
		return syscall.EBUSY
	case err != nil:
		m.log(session.LogWarning, "A module cannot add its ACL category", session.LogText("category", name),
			session.LogErr(err))
		return syscall.ENOMEM
	}
	// This removes the category even if OnLoad fails.
	m.cleanups = append(m.cleanups, func() { host.engine.RemoveCommands(m.name) })
	return nil
}

func apiSetCommandACLCategories(cmd *Command, names string) error {
	if cmd == nil || !cmd.module.loading {
		return errFailed
	}
	var all command.Category
	for name := range strings.FieldsSeq(names) {
		c := host.engine.Cmds.Categories.ByName([]byte(name))
		if c == 0 {
			cmd.module.log(session.LogWarning, "A module names an ACL category that does not exist",
				session.LogText("category", name))
			return errFailed
		}
		all |= c
	}
	cmd.spec.Categories = all
	return nil
}
