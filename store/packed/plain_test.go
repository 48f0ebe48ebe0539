package packed

import (
	"strconv"
	"strings"
	"testing"
)

func TestPlain(t *testing.T) {
	const keyMax, valueMax = 20, 10
	pairs := func(texts ...string) []byte {
		var run []byte
		for _, text := range texts {
			run = Append(run, []byte(text))
		}
		return AppendListpack(nil, run, len(texts))
	}
	var many []string
	for i := range PlainKeysMax + 1 {
		many = append(many, strconv.Itoa(i), "v")
	}
	torn := pairs("a", "b", "c", "d")
	torn[len(torn)-2]++
	for name, tc := range map[string]struct {
		listpack []byte
		want     bool
	}{
		"texts and numbers": {pairs("a", "1", "7", "x", "element:1", "", "element:2", "-9000000000000"), true},
		"at the limits":     {pairs(strings.Repeat("k", keyMax), strings.Repeat("v", valueMax)), true},
		"long key":          {pairs(strings.Repeat("k", keyMax+1), "v"), false},
		"long value":        {pairs("k", strings.Repeat("v", valueMax+1)), false},
		"a text twice":      {pairs("element:1", "a", "element:1", "b"), false},
		"a number twice":    {pairs("7", "a", "7", "b"), false},
		"a number as text":  {AppendListpack(nil, AppendInt(AppendText(nil, []byte("7")), 1), 2), false},
		"no last value":     {pairs("a", "1", "b"), false},
		"empty":             {pairs(), false},
		"too many":          {pairs(many...), false},
		"wrong length":      {torn, false},
	} {
		if _, ok := Plain(tc.listpack, 2, keyMax, valueMax); ok != tc.want {
			t.Errorf("%s: plain is %v", name, ok)
		}
	}
}
