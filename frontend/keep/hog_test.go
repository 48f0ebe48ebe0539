package keep

import "testing"

func FuzzHog(f *testing.F) {
	for _, text := range []string{"", "ab", "ab@12", "ab@12+", "ab@0+", "@@-1", "#1f+", "ab@12#1f", "##0+"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if h := ParseHog(text); ParseHog(h.String()) != h {
			t.Errorf("%+v becomes %q", h, h)
		}
	})
}
