package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestChoose(t *testing.T) {
	for patterns, want := range map[string]string{
		"cut/all":                             "[cut/all/0.3s cut/all/3s cut/all/30s]",
		"large-*/leader/3s killed/all/3s,30s": "[killed/all/3s killed/all/30s large-in/leader/3s large-out/leader/3s]",
	} {
		if cells, err := choose(patterns); err != nil || fmt.Sprint(cells) != want {
			t.Errorf("%s: got %v, %v", patterns, cells, err)
		}
	}
	for _, patterns := range []string{"cut kiled", "disk-full/application", "cut/all/3s/x", "cut/all,replcia", "["} {
		if _, err := choose(patterns); err == nil {
			t.Errorf("%s is accepted", patterns)
		}
	}
}

func TestKnownFailures(t *testing.T) {
	if _, err := parseKnown(knownText); err != nil {
		t.Error(err)
	}
	for _, text := range []string{
		"\nalways cut */lost<=1", "a:\noften cut */lost<=1", "a:\nalways cut", "a:\nalways cot */lost<=1",
		"a:\nsometimes cut gatway/lost<=1", "\ufeff# a comment\r\nalways", "a:\nalways cut # */lost<=1",
		"a:\nalways cut */lost", "a:\nalways cut */lost<=1 */pause", "a:\nalways cut */lost<=", "a:\nalways cut */lost<=0",
		"a:\nalways cut */lost<=1s", "a:\nalways cut */pause<=1", "a:\nalways cut */errors,pause<=1",
		"a:\nalways cut fleet/trace<=1", "a:\nalways cut fleet<=1", "a:\nalways cut */lost<=99999999999999999999",
	} {
		if _, err := parseKnown(text); err == nil || !strings.HasPrefix(err.Error(), "known.txt:2: ") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestPageNamesEveryFault(t *testing.T) {
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range faults {
		if !strings.Contains(string(page), "`"+f.name+"`") {
			t.Errorf("README.md does not explain %s", f.name)
		}
	}
}
