package keep

import "testing"

func FuzzSlowRequest(f *testing.F) {
	for _, text := range []string{"", "ab", "ab@12", "ab@12+", "ab@0+", "@@-1", "#1f+", "ab@12#1f", "##0+"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if s := ParseSlowRequest(text); ParseSlowRequest(s.String()) != s {
			t.Errorf("%+v becomes %q", s, s)
		}
	})
}
