package configs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Value is the type of a module library's directive, together with the accessors for its value, which the library
// stores.
type Value interface {
	kind
	// start and startWithDefault set the initial value: from the directive's arguments, or to the default.
	start(args []string) error
	startWithDefault() error
	isList() bool
}

// Access holds the getter and setter for a value that a library stores.
type Access[T comparable] struct {
	Get func() T
	Set func(T) error
}

// BoolValue returns the Value for a yes/no directive.
func BoolValue(def bool, a Access[bool]) Value { return keptValue[bool]{yesno{def: def}, a} }

// TextValue returns the Value for a string directive.
func TextValue(def string, a Access[string]) Value { return keptValue[string]{text{def: def}, a} }

// NumberValue returns the Value for an integer directive from low to high. If bytes is set, the number may have a unit
// such as mb.
func NumberValue(def, low, high int64, bytes bool, a Access[int64]) Value {
	k := number{def: def, min: low, max: high}
	if bytes {
		k.unit = memory
	}
	return keptValue[int64]{k, a}
}

// UnsignedValue is NumberValue for the full range of uint64.
func UnsignedValue(def, low, high uint64, bytes bool, a Access[uint64]) Value {
	return keptValue[uint64]{unsigned{def, low, high, bytes}, a}
}

// Choice is a word that stands for a number.
type Choice struct {
	Word   string
	Number int32
}

// ChoiceValue returns the Value for a directive that is one of choices. If flags is set it may be several, whose
// numbers are ORed together.
func ChoiceValue(def int32, choices []Choice, flags bool, a Access[int32]) Value {
	return keptValue[int32]{choice{def, choices, flags}, a}
}

// keptValue adapts a directive type (kind) to a value that a module library stores, rather than a field of Server.
type keptValue[T comparable] struct {
	kind   kind
	access Access[T]
}

func (v keptValue[T]) reset(any) {}

func (v keptValue[T]) startWithDefault() error {
	var value T
	v.kind.reset(&value)
	return v.access.Set(value)
}

func (v keptValue[T]) start(args []string) error {
	var value T
	if err := v.kind.set(&value, args); err != nil {
		return err
	}
	return v.access.Set(value)
}

func (v keptValue[T]) set(_ any, args []string) error {
	var value T
	if err := v.kind.set(&value, args); err != nil || value == v.access.Get() {
		return err
	}
	return v.access.Set(value)
}

func (v keptValue[T]) get(any) string { return v.kind.get(new(v.access.Get())) }

func (v keptValue[T]) lines(any) []line { return v.kind.lines(new(v.access.Get())) }

func (v keptValue[T]) isList() bool {
	k, ok := v.kind.(choice)
	return ok && k.flags
}

// unsigned implements kind for the directives that UnsignedValue makes.
type unsigned struct {
	def, min, max uint64
	bytes         bool
}

func (k unsigned) reset(field any) { *field.(*uint64) = k.def }

func (k unsigned) set(field any, args []string) error {
	v, err := strconv.ParseUint(args[0], 10, 64)
	if k.bytes {
		err = wideMemory{}.set(&v, args)
	} else if err != nil {
		err = refusal("argument couldn't be parsed as an unsigned number")
	}
	if err == nil && (v < k.min || v > k.max) {
		err = refusal(fmt.Sprintf("argument must be between %d and %d inclusive", k.min, k.max))
	}
	*field.(*uint64) = v
	return err
}

func (k unsigned) get(field any) string { return strconv.FormatUint(*field.(*uint64), 10) }

func (k unsigned) lines(field any) []line {
	v, text := *field.(*uint64), k.get(field)
	if k.bytes {
		text = formatMemory(v)
	}
	return []line{{text, v != k.def}}
}

// choice implements kind for the directives that ChoiceValue makes.
type choice struct {
	def     int32
	choices []Choice
	flags   bool
}

func (k choice) reset(field any) { *field.(*int32) = k.def }

func (k choice) set(field any, args []string) error {
	var words []string
	for _, c := range k.choices {
		words = append(words, c.Word)
	}
	if len(args) == 0 {
		return errNotOneOf(words)
	}
	var v int32
	for _, arg := range args {
		i, ok := findWord(words, arg)
		if !ok {
			return errNotOneOf(words)
		}
		v |= k.choices[i].Number
	}
	*field.(*int32) = v
	return nil
}

// get returns the word whose number equals the value. Failing that it combines flags, preferring the earlier choices.
func (k choice) get(field any) string {
	left := *field.(*int32)
	if i := slices.IndexFunc(k.choices, func(c Choice) bool { return c.Number == left }); i >= 0 {
		return k.choices[i].Word
	}
	var words []string
	for _, c := range k.choices {
		if k.flags && c.Number != 0 && left&c.Number == c.Number {
			words, left = append(words, c.Word), left&^c.Number
		}
	}
	if len(words) == 0 || left != 0 {
		return "unknown"
	}
	return strings.Join(words, " ")
}

func (k choice) lines(field any) []line { return []line{{k.get(field), *field.(*int32) != k.def}} }
