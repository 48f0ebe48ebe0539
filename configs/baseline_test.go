package configs

import (
	"strings"
	"testing"

	"valkey/internal/vfs"
)

// TestRewriteRoleSavesChangesUnlessAFileIsEdited plays each story, fails over, and looks at the file.
func TestRewriteRoleSavesChangesUnlessAFileIsEdited(t *testing.T) {
	const included, text = "/etc/more.conf", "include /etc/more*.conf\nhz 5\n"
	for _, c := range []struct{ story, has, lacks string }{
		{"", "hz 5", "dir "},
		{"failover", "hz 5", "dir "},
		{"set", "hz 7", "hz 5"},
		{"add-user", "user new on", "hz 7"},
		{"failover set", "hz 7", "hz 5"},
		{"add-user save-users set", "hz 7", "hz 5"},
		{"set edit", "hz 6", "hz 7"},
		{"set edit-included", "hz 5", "hz 7"},
		{"set add-included", "hz 5", "hz 7"},
		{"empty failover set", "hz 7", "hz 5"},
		{"edit failover set", "hz 6", "hz 7"},
		{"edit add-user save-users set", "hz 6", "hz 7"},
		{"edit rewrite set", "hz 7", "hz 6"},
		{"edit-included rewrite set", "hz 7", "\ntimeout "},
		{"add-included rewrite add-user", "user new on", "hz 7"},
		{"set remove-included", "hz 5", "hz 7"},
		{"remove-included rewrite set", "hz 7", "hz 5"},
		{"remove-included rewrite set edit-included", "hz 5", "hz 7"},
		{"add-included rewrite set edit-included", "hz 5", "hz 7"},
	} {
		t.Run(c.story, func(t *testing.T) {
			mem := vfs.NewMem()
			put(t, mem, included, "timeout 1\r\n")
			put(t, mem, rewriteFile, text)
			running, err := Load(Source{FS: mem, Dir: "/", Args: []string{rewriteFile}})
			if err != nil {
				t.Fatal(err)
			}
			var users []string
			var listings int
			var isUnsaved bool
			running.UserLines = func() []string {
				listings++
				return users
			}
			running.MarkSaved()
			for step := range strings.FieldsSeq(c.story + " failover") {
				listings = 0
				switch step {
				case "set":
					running.Hz = 7
				case "add-user":
					users = []string{"user new on"}
				case "edit":
					put(t, mem, rewriteFile, strings.Replace(text, "hz 5", "hz 6", 1))
				case "edit-included":
					put(t, mem, included, "timeout 2\r\n")
				case "add-included":
					put(t, mem, "/etc/more2.conf", "hz 6\n")
				case "remove-included":
					err = mem.Remove(included)
				case "empty":
					put(t, mem, rewriteFile, "")
				case "save-users":
					err = running.RewriteUsers(mem, rewriteFile, users)
				case "rewrite":
					err = running.Rewrite(mem, rewriteFile)
				case "failover":
					running.Replicaof.Host, running.Replicaof.Port = "next", running.Replicaof.Port+1
					isUnsaved, err = running.RewriteRole(mem, rewriteFile)
				}
				if err != nil {
					t.Fatal(step, err)
				}
				if listings > 1 {
					t.Errorf("%s lists the users %d times", step, listings)
				}
			}
			if want := running.Hz == 7 && c.lacks == "hz 7"; isUnsaved != want {
				t.Errorf("isUnsaved is %t", isUnsaved)
			}
			data, err := vfs.ReadFile(mem, rewriteFile, 1<<20)
			got := string(data)
			if !strings.Contains(got, "replicaof next") || !strings.Contains(got, c.has) || strings.Contains(got, c.lacks) {
				t.Errorf("the file holds %q (%v)", got, err)
			}
		})
	}
}
