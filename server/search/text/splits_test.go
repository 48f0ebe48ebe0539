package text

import "testing"

func TestOwnSplits(t *testing.T) {
	usual, listed := NewLowercaseLexer(DefaultPunctuation, nil), NewLowercaseLexer(",.-«", nil)
	for text, want := range map[string][2]Splits{
		`Größe, a\-b`:   {},
		"a — b 👍, 東 \\": {},
		"bad \xff\xe6x": {},
		"don’t":         {AtPunctuation, 0},
		"«a":            {AtPunctuation, 0},
		`dir\file`:      {AtPunctuation, 0},
		"東京":            {AtCharacter, AtCharacter},
		"a\u00a0b":      {AtCharacter, AtCharacter},
		"“good👍":        {AtPunctuation | AtCharacter, AtCharacter},
	} {
		if got := [2]Splits{usual.OwnSplits([]byte(text)), listed.OwnSplits([]byte(text))}; got != want {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}
