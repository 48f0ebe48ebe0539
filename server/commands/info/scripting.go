package info

import "fmt"

var scriptingFields = []field{
	{"engines_count", constant(1)},
	{"engines_total_used_memory", func(r *reading) any { return r.ScriptUsage().VM() }},
	{"engines_total_memory_overhead", constant(0)},
	{"engine_0", func(r *reading) any {
		return fmt.Sprintf("name=LUA,module=lua,abi_version=4,used_memory=%d,memory_overhead=0", r.ScriptUsage().VM())
	}},
}
