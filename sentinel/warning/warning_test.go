package warning

import (
	_ "embed"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/internal/searched"
)

//go:embed kinds.go
var source string

func TestKindsAreComplete(t *testing.T) {
	seen, code := map[string]bool{}, regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
	for _, k := range Kinds() {
		if !code.MatchString(k.Code) || seen[k.Code] || k.Text == "" || k.Remedy == "" {
			t.Errorf("%+v lacks a text, a remedy, or a well-formed code that is unique", k)
		}
		seen[k.Code] = true
		if text := k.With(make([]string, strings.Count(k.Text+k.Remedy, "<"))...).String(); strings.ContainsAny(text, "<>") {
			t.Errorf("a placeholder is malformed: %s", text)
		}
	}
	if declared := strings.Count(source, "= declare("); declared != len(seen) {
		t.Errorf("%d kinds are declared, and Kinds lists %d", declared, len(seen))
	}
}

func TestKindsHaveNoSearchedWord(t *testing.T) {
	for _, k := range Kinds() {
		if word := searched.InSentinel(k.With().String()); word != "" {
			t.Errorf("scripts search for %q, which %s contains", word, k.Code)
		}
	}
}

func TestArgumentsStayText(t *testing.T) {
	got := MemberSilent.With("<id>\r\n", "%s").About("a\n").String()
	want := "a? not heard for <id>?? s; start it, repair the network to it, or SENTINEL QUORUM REMOVE %s if it is gone " +
		"for good [member-silent]"
	if got != want {
		t.Errorf("got %q", got)
	}
	if w := (Warning{}).About("a"); w.Found() || w.String() != "" {
		t.Errorf("no problem reads %q", w)
	}
}

func TestConditionIsWrittenWhenItHasLasted(t *testing.T) {
	var l Log
	var written []string
	for second := 1; second <= 100; second++ {
		now := time.Duration(second) * time.Second
		holds := second != 2 && (second < 12 || second > 92)
		if holds && l.Lasts(NoLeader.With(), now, 2*time.Second, 5*time.Second) {
			written = append(written, strconv.Itoa(second))
		}
		l.Sweep(now)
	}
	if got := strings.Join(written, " "); got != "5 10 95 100" {
		t.Errorf("written at seconds %s", got)
	}
}

func TestLogIsBounded(t *testing.T) {
	var l Log
	for n := range 2 * trackedMax {
		w := HelloIgnored.With(strconv.Itoa(n))
		if passes := l.Throttle(w, 1); passes != (n < trackedMax) {
			t.Fatalf("warning %d passes: %t", n, passes)
		}
		l.Remember(w, 1)
		l.Remember(w, 2)
	}
	if r := l.Remarks(); len(r) != remarksMax || r[0].Times != 2 || r[0].At != 2 {
		t.Errorf("%d remarks, the first is %+v", len(r), r[0])
	}
	l.Sweep(1 + time.Minute)
	first := l.Throttle(NoLeader.With(), 1+time.Minute)
	l.Sweep(2 * time.Minute)
	if !first || l.Throttle(NoLeader.With(), 2*time.Minute) {
		t.Error("an incident is not written once a minute")
	}
}
