package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"syscall"
)

// The edit deletes a user, changes one value that needs a restart and one that does not, and adds a directive.
const leaver = "leaver"

var editedSettings = [][2]string{{"tcp-backlog", "400"}, {"maxmemory-samples", "7"}, {"unixsocket", "edited.sock"}}

// canBeEdited reports whether each server's file alone decides its settings and users in trial c, and whether one
// server after another can restart. The last release may not understand the shipped files.
func canBeEdited(c crossing) bool {
	return c.isSteady() && c.state.needs != needsRelease && c.feature.name != "users"
}

func addLeaver(t *trial) (err error) {
	for _, m := range t.machines {
		err = errors.Join(err, m.server.configure("user "+leaver+" on >secret ~* +@all\n"))
	}
	return err
}

// restartEdited edits the files of all copies, and then restarts one after another, as a configuration tool does. The
// primary is first, so that its hand-over meets servers whose edits are not in effect yet.
func restartEdited(t *trial) error {
	copies := t.copies
	for _, m := range copies {
		if err := editFile(m.server.configFile); err != nil {
			return err
		}
	}
	for _, m := range copies {
		t.say("restarting %s", m.Name)
		m.server.End(syscall.SIGTERM)
		if err := m.server.Start(); err != nil || !t.recovers("after the restart of "+m.Name) {
			return err
		}
		var undone []string
		err := t.await(patience, func() (err error) {
			undone, err = undoneEdits(m.server)
			return err
		})
		if err != nil {
			return err
		}
		if len(undone) > 0 {
			t.check(checkEdit, fmt.Errorf("%s runs without the edits of %v", m.Name, undone))
		}
	}
	return nil
}

func editFile(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	lines := func(start string) *regexp.Regexp { return regexp.MustCompile(`(?m)^` + start + ` .*\n`) }
	text = lines("user "+leaver).ReplaceAll(text, nil)
	for _, setting := range editedSettings {
		line := fmt.Appendln(nil, setting[0], setting[1])
		if old := lines(setting[0]); old.Match(text) {
			text = old.ReplaceAll(text, line)
		} else {
			text = append(text, line...)
		}
	}
	return os.WriteFile(path, text, 0o644)
}

// undoneEdits returns the edited directives that are not in effect on a server.
func undoneEdits(server *process) (undone []string, err error) {
	questions := []command{{"ACL", "USERS"}}
	for _, setting := range editedSettings {
		questions = append(questions, command{"CONFIG", "GET", setting[0]})
	}
	replies, err := server.pipeline(askMax, questions...)
	if err != nil {
		return nil, err
	}
	if slices.Contains(texts(replies[0]), leaver) {
		undone = append(undone, "user")
	}
	for i, setting := range editedSettings {
		if !slices.Equal(texts(replies[1+i]), setting[:]) {
			undone = append(undone, setting[0])
		}
	}
	return undone, nil
}
