package scripting

import (
	"strings"

	"valkey/server/lua"
)

// registerFunction is server.register_function. It takes either a name and a function, or one table of named arguments.
func (s *Scripts) registerFunction(state *lua.State) int {
	f, why := &function{}, ""
	switch lib := s.functions.loading; {
	case lib == nil:
		why = whyNotLoading
	case state.Args() == 1:
		why = f.readFields(state.Arg(1).Table())
	case state.Args() == 2:
		why = f.readPair(state)
	default:
		why = whyRegisterCount
	}
	if why != "" {
		state.Raise(errorTable(state, "ERR "+why))
	}
	lib := s.functions.loading
	lib.bytes += functionBytes + len(f.name) + len(f.description)
	state.Reserve(lib.bytes)
	lib.functions = append(lib.functions, f)
	return 0
}

func (f *function) readPair(state *lua.State) (why string) {
	name, ok := state.Arg(1).AppendText(nil)
	if !ok {
		return whyFirstArgument
	}
	f.name, f.main = string(name), state.Arg(2).Function()
	if f.main == nil {
		return whySecondArgument
	}
	return ""
}

func (f *function) readFields(t *lua.Table) (why string) {
	if t == nil {
		return whyNoTable
	}
	named := false
	for k, v, at := t.Walk(0); !k.IsNil(); k, v, at = t.Walk(at) {
		key, ok := k.AppendText(nil)
		if !ok {
			return whyKeyType
		}
		text, isText := v.AppendText(nil)
		switch strings.ToLower(string(key)) {
		case "function_name":
			if !isText {
				return whyNameType
			}
			f.name, named = string(text), true
		case "description":
			if !isText {
				return whyDescriptionType
			}
			f.description, f.described = string(text), true
		case "callback":
			if f.main = v.Function(); f.main == nil {
				return whyCallbackType
			}
		case "flags":
			if v.Table() == nil {
				return whyFlagsType
			}
			if !f.readFlags(v.Table()) {
				return whyUnknownFlag
			}
		default:
			return whyUnknownKey
		}
	}
	switch {
	case !named:
		return whyNoName
	case f.main == nil:
		return whyNoCallback
	}
	return ""
}

func (f *function) readFlags(t *lua.Table) bool {
	for i := 1; !t.GetInt(i).IsNil(); i++ {
		name, _ := t.GetInt(i).AppendText(nil)
		flag, ok := flagNamed(strings.ToLower(string(name)))
		if !ok {
			return false
		}
		f.flags |= flag
	}
	return true
}
