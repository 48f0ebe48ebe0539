package calls

import (
	"fmt"
	"slices"
	"strings"

	"valkey/testenv"
)

// databases is how many a server has by default.
const databases = 16

// Differing describes a key whose value differs between two servers, with the last calls in writes that name the key.
// It changes the selected database of both clients.
func Differing(a, b *testenv.Client, writes [][]any) string {
	for db := range databases {
		a.Do("SELECT", db)
		b.Do("SELECT", db)
		if text := differing(a, b, writes); text != "" {
			return fmt.Sprintf("database %d, key %s", db, text)
		}
	}
	return "no key does"
}

func differing(a, b *testenv.Client, writes [][]any) string {
	names, _ := a.Do("KEYS", "*").([]any)
	more, _ := b.Do("KEYS", "*").([]any)
	for _, k := range append(names, more...) {
		if x, y := fmt.Sprint(a.Do("DEBUG", "DIGEST-VALUE", k)), fmt.Sprint(b.Do("DEBUG", "DIGEST-VALUE", k)); x == y {
			continue
		}
		var about []string
		for _, w := range writes {
			if slices.Contains(w, k) {
				about = append(about, fmt.Sprintf("%.40q", w))
			}
		}
		return fmt.Sprintf("%v:\n%.300q\n%.300q\nafter\n%s", k, a.Do("DUMP", k), b.Do("DUMP", k),
			strings.Join(about[max(0, len(about)-10):], "\n"))
	}
	return ""
}
