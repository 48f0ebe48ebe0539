package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// runCommand prints a command line and runs it in dir, passing its output through.
func runCommand(dir string, words ...string) error {
	line := strings.Join(words, " ")
	fmt.Fprintln(os.Stdout, "+", line)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir = dir
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", line, err)
	}
	return nil
}

// git runs git in dir, and returns its output.
func git(dir string, args ...string) (string, error) {
	var complaint bytes.Buffer
	cmd := exec.Command("git", args...)
	cmd.Dir = dir
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(complaint.Bytes()))
	}
	return strings.TrimRight(string(out), "\n"), nil
}

// inWorktree calls work with a temporary checkout of a commit.
func inWorktree(root, commit string, work func(tree string) error) error {
	tree, err := os.MkdirTemp("", "valkey-release-")
	if err != nil {
		return err
	}
	if _, err := git(root, "worktree", "add", "--detach", "--", tree, commit); err != nil {
		return errors.Join(err, os.RemoveAll(tree))
	}
	err = work(tree)
	if _, left := git(root, "worktree", "remove", "--force", tree); left != nil {
		fmt.Fprintln(os.Stderr, "release:", left) // A leftover worktree does not make the release fail.
	}
	return err
}
