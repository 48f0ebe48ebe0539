package reload

import (
	"slices"
	"strings"
)

// Settings are what a front port's process is started with.
type Settings struct {
	// Args are the command-line arguments, without the program's name.
	Args []string
	Env  []string
}

// equal compares the arguments and the one named environment variable. Other variables are ignored, because a
// supervisor sets them differently for each command.
func (s Settings) equal(other Settings, variable string) bool {
	return slices.Equal(s.Args, other.Args) && s.Getenv(variable) == other.Getenv(variable)
}

// withOnly returns s without the environment variables other than the named one.
func (s Settings) withOnly(variable string) Settings {
	return Settings{Args: s.Args, Env: []string{variable + "=" + s.Getenv(variable)}}
}

// Getenv returns the value of an environment variable, or "".
func (s Settings) Getenv(variable string) string {
	for _, entry := range s.Env {
		if value, ok := strings.CutPrefix(entry, variable+"="); ok {
			return value
		}
	}
	return ""
}

// encode joins the environment, an empty word and the arguments with NULs, which no word can contain.
func (s Settings) encode() string {
	env := slices.DeleteFunc(slices.Clone(s.Env), func(entry string) bool { return entry == "" })
	return strings.Join(slices.Concat(env, []string{""}, s.Args), "\x00")
}

// decodeSettings reverses encode. It returns false if text has no arguments.
func decodeSettings(text string) (Settings, bool) {
	words := strings.Split(text, "\x00")
	gap := slices.Index(words, "")
	if gap < 0 || gap == len(words)-1 {
		return Settings{}, false
	}
	return Settings{Env: words[:gap], Args: words[gap+1:]}, true
}
