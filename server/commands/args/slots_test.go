package args

import (
	"testing"

	"valkey/internal/slot"
)

func TestPatternSlot(t *testing.T) {
	// The value is a name in the pattern's slot, or empty if names of several slots can match.
	for pattern, name := range map[string]string{
		"plain": "plain", "{tag}*": "tag", "x{tag}y?[z]": "tag", "{}plain": "{}plain", "{{a}*": "{a",
		"*": "", "*{tag}": "", "{ta?}": "", "{}{tag}*": "", `\{tag}`: "", "{tag*": "",
	} {
		n, ok := PatternSlot([]byte(pattern))
		if ok != (name != "") || ok && n != slot.Of([]byte(name)) {
			t.Errorf("%q: slot %d, %v; want that of %q", pattern, n, ok, name)
		}
	}
}
