//go:build cgo

package modhost

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"unsafe"

	"valkey/configs"
	"valkey/frontend/session"
)

// directives tracks how far a module has set up its configuration directives. Package configs has the directives
// themselves.
type directives struct {
	registered bool
	// defaulted is true once LoadDefaultConfigs has succeeded.
	defaulted bool
	// loaded is true once LoadConfigs has succeeded.
	loaded bool
	// unused lists the settings of MODULE LOADEX that match no directive. It is valid only if loaded is true.
	unused   []configs.Setting
	appliers map[applyKey]*configs.Applier
}

// applyKey identifies an apply callback, which runs after CONFIG SET. Directives that share one cause only one call.
type applyKey struct {
	function callback
	data     unsafe.Pointer
}

// The flags of a directive that say how its value is written.
const (
	directiveIsMemory = 1 << (iota + 7)
	directiveIsBits
	directiveIsUnsigned

	numberFlags = directiveIsMemory | directiveIsUnsigned

	// directiveIsUnprefixed is what the bit directiveIsUnsigned means in Redis: the directive's name lacks the module's
	// prefix. It is accepted for directives of any type, so that modules built for Redis load. But the name keeps the
	// prefix, as it does in Valkey for such modules' numeric and string directives.
	directiveIsUnprefixed = directiveIsUnsigned
)

// directiveFlags maps the API's remaining flag bits to those of package configs.
var directiveFlags = map[uint32]configs.Flag{
	1 << 0: configs.Immutable, 1 << 1: configs.Sensitive, 1 << 4: configs.Hidden, 1 << 5: configs.Protected,
	1 << 6: configs.DenyLoading,
}

// directive holds what a module passes when it registers a directive of any type.
type directive struct {
	name            string
	flags           uint32
	get, set, apply callback
	data            unsafe.Pointer

	// cName is name in C's memory, for the callbacks. It is freed when the module is unloaded.
	cName *byte
}

// isPlainName reports whether a name suits a directive or an ACL category.
func isPlainName(name string) bool {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
	return name != "" && strings.Trim(name, letters) == ""
}

// register adds the directive to the configuration. ownFlags are the flags that are valid only for its type.
func (d *directive) register(m *Module, ownFlags uint32, v configs.Value) error {
	if !m.loading {
		return syscall.EBUSY
	}
	var flags configs.Flag
	unknown := d.flags &^ (ownFlags | directiveIsUnprefixed)
	for bit, flag := range directiveFlags {
		if d.flags&bit != 0 {
			flags, unknown = flags|flag, unknown&^bit
		}
	}
	if unknown != 0 || !isPlainName(d.name) {
		m.log(session.LogWarning, "A module registers a directive with a name or flags that are not valid",
			session.LogText("directive", d.name))
		return syscall.EINVAL
	}
	config := host.engine.Config
	if err := config.AddDirective(m.name, d.name, flags, v, d.applier(m)); err != nil {
		m.log(session.LogWarning, "A module registers a directive twice", session.LogText("directive", d.name))
		return syscall.EALREADY
	}
	d.cName, m.directives.registered = cString(d.name), true
	m.cleanups = append(m.cleanups, func() {
		config.RemoveDirectives(m.name)
		cFree(d.cName)
	})
	return nil
}

func (d *directive) applier(m *Module) *configs.Applier {
	if !d.apply.exists() {
		return nil
	}
	key, all := applyKey{d.apply, d.data}, &m.directives
	if all.appliers == nil {
		all.appliers = map[applyKey]*configs.Applier{}
	}
	if all.appliers[key] == nil {
		all.appliers[key] = configs.NewApplier(func() error {
			ctx := host.enter(m, nil)
			defer ctx.leave()
			return changeDirective(d.apply, ctx.word(), uintptr(d.data))
		})
	}
	return all.appliers[key]
}

func (d *directive) read() uintptr { return d.get.call(address(d.cName), uintptr(d.data)) }

func (d *directive) write(value uintptr) error {
	return changeDirective(d.set, address(d.cName), value, uintptr(d.data))
}

// changeDirective calls a set or apply callback, and turns its refusal into an error.
func changeDirective(f callback, args ...uintptr) error {
	switch status, why := callWithReason(f, args...); {
	case status == statusOK:
		return nil
	case why != "":
		return errors.New(why)
	}
	return errValueRefused
}

// callWithReason calls a function whose last parameter is an output for a string that says why it has failed. The host
// frees that string.
func callWithReason(f callback, args ...uintptr) (result int32, why string) {
	place := cNew[*String]()
	defer cFree(place)
	result = int32(f.call(append(args, address(place))...))
	if *place != nil {
		why = (*place).String()
		(*place).release()
	}
	return result, why
}

// numberIn returns the accessors for a directive whose callbacks pass its value as an integer.
func numberIn[T int32 | int64 | uint64](d *directive) configs.Access[T] {
	return configs.Access[T]{
		Get: func() T { return T(d.read()) },
		Set: func(v T) error { return d.write(uintptr(v)) },
	}
}

func apiRegisterBoolConfig(ctx *Context, name string, def bool, flags uint32, get, set, apply callback,
	data unsafe.Pointer) error {
	d := &directive{name: name, flags: flags, get: get, set: set, apply: apply, data: data}
	return d.register(ctx.module, 0, configs.BoolValue(def, configs.Access[bool]{
		Get: func() bool { return int32(d.read()) != 0 },
		Set: func(v bool) error { return d.write(uintptr(cBool(v))) },
	}))
}

func apiRegisterStringConfig(ctx *Context, name, def string, flags uint32, get, set, apply callback,
	data unsafe.Pointer) error {
	d := &directive{name: name, flags: flags, get: get, set: set, apply: apply, data: data}
	return d.register(ctx.module, numberFlags, configs.TextValue(def, configs.Access[string]{
		Get: func() string {
			if s := cPointer[String](d.read()); s != nil { // The module keeps ownership of the string.
				return s.String()
			}
			return ""
		},
		Set: func(v string) error {
			s := newString(nil, v)
			defer s.release()
			return d.write(address(s))
		},
	}))
}

func apiRegisterNumericConfig(ctx *Context, name string, def int64, flags uint32, low, high int64,
	get, set, apply callback, data unsafe.Pointer) error {
	d := &directive{name: name, flags: flags, get: get, set: set, apply: apply, data: data}
	value := configs.NumberValue(def, low, high, flags&directiveIsMemory != 0, numberIn[int64](d))
	return d.register(ctx.module, numberFlags, value)
}

func apiRegisterUnsignedNumericConfig(ctx *Context, name string, def uint64, flags uint32, low, high uint64,
	get, set, apply callback, data unsafe.Pointer) error {
	d := &directive{name: name, flags: flags, get: get, set: set, apply: apply, data: data}
	value := configs.UnsignedValue(def, low, high, flags&directiveIsMemory != 0, numberIn[uint64](d))
	return d.register(ctx.module, numberFlags, value)
}

func apiRegisterEnumConfig(ctx *Context, name string, def int, flags uint32, words *unsafe.Pointer, numbers *int32,
	count int, get, set, apply callback, data unsafe.Pointer) error {
	d := &directive{name: name, flags: flags, get: get, set: set, apply: apply, data: data}
	var choices []configs.Choice
	for i, word := range unsafe.Slice(words, count) {
		choices = append(choices, configs.Choice{Word: goString(word), Number: unsafe.Slice(numbers, count)[i]})
	}
	value := configs.ChoiceValue(int32(def), choices, flags&directiveIsBits != 0, numberIn[int32](d))
	return d.register(ctx.module, directiveIsBits, value)
}

// apiLoadDefaultConfigs is a function of Redis 8, whose vector sets call it without asking whether it exists.
func apiLoadDefaultConfigs(ctx *Context) error {
	if ctx == nil || ctx.module == nil || !ctx.module.loading {
		return errFailed
	}
	m := ctx.module
	if m.directives.defaulted || m.directives.loaded {
		return errFailed
	}
	if err := host.engine.Config.DefaultDirectives(m.name); err != nil {
		m.log(session.LogWarning, "A module refuses the default of its directive", session.LogErr(err))
		return errFailed
	}
	m.directives.defaulted = true
	return nil
}

func apiLoadConfigs(ctx *Context) error {
	if ctx == nil || ctx.module == nil || !ctx.module.loading {
		return errFailed
	}
	m := ctx.module
	unused, err := host.engine.Config.InitDirectives(m.name, m.source.Settings)
	if err != nil {
		m.log(session.LogWarning, "A module's directives cannot be set", session.LogErr(err))
		return errFailed
	}
	m.directives.loaded, m.directives.unused = true, unused
	return nil
}

// checkDirectives returns an error if the module has not applied all the settings that it was loaded with.
func (m *Module) checkDirectives() error {
	unused := m.source.Settings
	if m.directives.loaded {
		unused = m.directives.unused
	} else if m.directives.registered {
		return errNoLoadConfigs
	}
	if len(unused) > 0 {
		return fmt.Errorf("module '%s' has no directive %q", m.name, unused[0].Name)
	}
	return nil
}

// apiUpdateRuntimeArgs replaces the module's load arguments. argv is that of a command, so argv[0] is skipped.
func apiUpdateRuntimeArgs(ctx *Context, argv []*String) error {
	source := &ctx.module.source
	source.Args = nil
	for _, arg := range argv[min(1, len(argv)):] {
		source.Args = append(source.Args, arg.String())
	}
	return nil
}
