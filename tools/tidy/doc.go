// Package tidy checks, in tests, the repository's rules that golangci-lint cannot know: which of our packages may
// import which, that no code bypasses a gate (see ARCHITECTURE.md), and that the documents match the code.
//
// A rule is a function from a tree of files to findings. It is itself tested on a small made-up tree. Most rules work
// on syntax alone; those of the change gate and the discard gate resolve types (typed.go). Start at repo_test.go, which
// runs every rule on this repository; tree.go loads the files; floors.go holds the table of packages. A rule lists its
// exceptions itself, with reasons: no comment in the code can switch it off.
package tidy
