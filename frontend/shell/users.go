package shell

import (
	"fmt"
	"strings"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/internal/textfile"
	"valkey/internal/vfs"
)

// usersBytesMax is the largest ACL file that is read.
const usersBytesMax = 64 << 20

// ConfigureUsers sets up the users of the configuration file or of the ACL file.
func ConfigureUsers(f *session.Front) error {
	c := f.Config
	if c.Aclfile != "" && len(c.User) > 0 {
		return c.User[0].Place.Refuse("Users cannot be defined both in the configuration and in an aclfile. " +
			"Move them to the ACL file, or remove the aclfile directive.")
	}
	seen := map[string]bool{}
	for _, u := range c.User {
		name := u.Words[0]
		if seen[name] {
			return u.Place.Refuse(acl.ErrDuplicate.Error())
		}
		seen[name] = true
		warnings, err := f.Users.Configure(name, u.Words[1:])
		if err != nil {
			return u.Place.Refuse(err.Error())
		}
		for _, w := range warnings {
			c.Warnings = append(c.Warnings, u.Place.String()+": "+w)
		}
	}
	c.UserLines = func() []string { return userLines(f) }
	if c.Aclfile != "" {
		warnings, err := readUsers(f)
		if err != nil {
			return err
		}
		c.Warnings = append(c.Warnings, warnings...)
	}
	if def := f.Users.Default; c.Requirepass != "" && def.Enabled() && def.NoPass() {
		c.Warnings = append(c.Warnings, "requirepass has no effect, and clients need no password: the aclfile or a "+
			`"user default" line overrides it. Give the default user its password there.`)
	}
	return nil
}

// userLines are the users as CONFIG REWRITE writes them: none if they have a file of their own.
func userLines(f *session.Front) []string {
	if f.Config.Aclfile != "" {
		return nil
	}
	var lines []string
	for _, u := range f.Users.All() {
		words := append([]string{u.Name()}, strings.Split(u.Describe(), " ")...)
		for i, w := range words {
			words[i] = configs.Word(w) // a name or a pattern may have quotes in it
		}
		lines = append(lines, strings.Join(words, " "))
	}
	return lines
}

// LoadUsers reads the ACL file again.
func LoadUsers(f *session.Front) error {
	warnings, err := readUsers(f)
	for _, w := range warnings {
		f.Host.Log(session.LogWarning, w)
	}
	return err
}

func readUsers(f *session.Front) (warnings []string, err error) {
	name := f.Config.Aclfile
	data, err := vfs.ReadFile(vfs.OS{}, name, usersBytesMax)
	var text string
	if err == nil {
		text, err = textfile.Decode(data)
	}
	if err != nil {
		return nil, fmt.Errorf("Error loading ACLs, opening file '%s': %s", name, configs.Strerror(err))
	}
	return f.LoadUsers(name, text)
}

// SaveUsers writes the ACL file, whole or not at all.
func SaveUsers(f *session.Front) error {
	name := f.Config.Aclfile
	if err := vfs.Replace(vfs.OS{}, name, []byte(f.Users.Text()), 0o600, false); err != nil {
		return fmt.Errorf("cannot write %s: %s", name, configs.Strerror(err))
	}
	return nil
}
