package options

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

type settings struct {
	host  string
	count int
	raw   bool
	words string
}

func table() Table[settings] {
	return Table[settings]{
		{Text: "Connection"},
		{Names: "-h", Value: "<host>", Text: "Where the server is.", Set: Text(func(s *settings) *string { return &s.host })},
		{Names: "-c --count", Value: "<n>", Text: strings.Repeat("word ", 30),
			Set: Int(func(s *settings) *int { return &s.count })},
		{Names: "--words", Value: "<word>", Many: true,
			Set: func(s *settings, value string) error { s.words += value + ","; return nil }},
		{Names: "--raw", Set: Switch(func(s *settings) { s.raw = true })},
	}
}

func TestParse(t *testing.T) {
	tests := []struct {
		argv, rest string
		want       settings
		// bad is the word that Parse should reject.
		bad string
	}{
		{"", "", settings{}, ""},
		{"-h a --raw get -h", "get -h", settings{host: "a", raw: true}, ""},
		{"--count -5 -- -x", "-x", settings{count: -5}, ""},
		{"--words a b --raw get", "get", settings{words: "a,b,", raw: true}, ""},
		{"--words a b", "", settings{words: "a,b,"}, ""},
		{"-c 7up", "", settings{count: 7}, ""},
		{"--raw -h", "", settings{raw: true}, "-h"},
		{"--nothing x", "", settings{}, "--nothing"},
		{"-", "", settings{}, "-"},
	}
	for _, tt := range tests {
		var got settings
		rest, err := table().Parse(&got, strings.Fields(tt.argv))
		bad, _ := errors.AsType[*Error](err)
		if got != tt.want || !slices.Equal(rest, strings.Fields(tt.rest)) || (bad != nil) != (tt.bad != "") ||
			bad != nil && bad.Word != tt.bad {
			t.Errorf("%q: %+v, rest %q, %v", tt.argv, got, rest, err)
		}
	}
}

func TestAtoiIsC(t *testing.T) {
	for s, want := range map[string]int{
		"": 0, "x": 0, "12": 12, " +3": 3, "-4x": -4, "--4": 0, "99999999999": 1<<31 - 1,
	} {
		if got := Atoi(s); got != want {
			t.Errorf("%q: %d, not %d", s, got, want)
		}
	}
}

func TestSectionsHaveWhatHasAText(t *testing.T) {
	all := table().Sections()
	if len(all) != 1 || all[0].Title != "Connection" || len(all[0].Terms) != 2 ||
		!slices.Equal(all[0].Terms[1].Names, []string{"-c", "--count"}) || all[0].Terms[1].Value != "<n>" {
		t.Errorf("%+v", all)
	}
}
