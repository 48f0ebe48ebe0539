package acl_test

import (
	"bytes"
	"strings"
	"testing"

	"valkey/frontend/acl"
)

// usersWith creates one user for each of lines, which holds a name followed by rules.
func usersWith(t *testing.T, anyChannel bool, lines ...string) *acl.Users {
	t.Helper()
	us := acl.New(acl.NewCommands(&table.Catalog), anyChannel)
	for _, line := range lines {
		words := strings.Fields(line)
		if _, _, err := us.Set(words[0], words[1:]); err != nil {
			t.Fatal(err)
		}
	}
	return us
}

func TestFollow(t *testing.T) {
	primary := usersWith(t, false, "default off",
		`it's on >a >b ~"x %R~y &c +@all -set db=1 (+set ~z)`, "bare", "é\xff on")
	replica := usersWith(t, true, "bare on allchannels", "extra")
	changes := 0
	replica.OnChange(func() { changes++ })
	done := replica.Follow(primary.Text(), nil)
	if replica.Text() != primary.Text() || len(done.Differs) > 0 || len(done.Removed) != 1 || len(done.Narrowed) != 1 {
		t.Errorf("%+v leaves\n%swant\n%s", done, replica.Text(), primary.Text())
	}
	replica.Follow(primary.Text(), nil)
	if changes != 1 {
		t.Errorf("%d changes are told", changes)
	}
	done = replica.Follow("user bare on +nosuch\nuser new on\ngarbage\n", nil)
	if len(done.Differs) != 2 || replica.Find([]byte("bare")).Enabled() || replica.Find([]byte("new")) == nil {
		t.Errorf("beside unreadable lines: %+v\n%s", done, replica.Text())
	}
}

func TestFollowKeepsLogins(t *testing.T) {
	logins := []acl.Login{{
		Owner: "it", User: "u", Password: acl.FingerprintOf([]byte("old")), Commands: []string{"flushall", "publish c m"},
	}}
	const before = "u on >old >spare &c +flushall +publish"
	for _, tt := range []struct{ before, sent, want string }{
		{before, "other", before},
		{before, "u off >old &c +@all", before},
		{before, "u on >old &d +@all", before},
		{before, "u on >old &c +publish", before},
		{before, "u on >new &c +@all", "u on >new >old &c +@all"},
		{before, "u on >old &* +@all", "u on >old &* +@all"},
		{"u on nopass +flushall", "u on >new +flushall", "u on nopass +flushall"},
		{"u on >old &c +publish", "u off", "u off"}, // The change applies: u could not run FLUSHALL for the login anyway.
	} {
		us := usersWith(t, false, tt.before)
		done := us.Follow(usersWith(t, false, tt.sent).Text(), logins)
		got, want := us.Find([]byte("u")).Describe(), usersWith(t, false, tt.want).Find([]byte("u")).Describe()
		if got != want || (len(done.Differs) == 0) != (tt.sent == tt.want) {
			t.Errorf("%q over %q: %s %q, want %s", tt.sent, tt.before, got, done.Differs, want)
		}
	}
}

func TestDigest(t *testing.T) {
	const rules = "u on >a >b ~x ~y -@all +get +set"
	digest := func(key, line string) []byte { return usersWith(t, false, line).Digest(key) }
	want := digest("k", rules)
	if !bytes.Equal(want, digest("k", "u >b >a on ~y ~x +set +get")) {
		t.Error("the order of rules counts")
	}
	if bytes.Equal(want, digest("j", rules)) {
		t.Error("the key does not count")
	}
	for _, change := range []string{"off", "<a >c", "~z", "&c", "-get", "db=1", "(+get)"} {
		us := usersWith(t, false, rules)
		us.Digest("k") // Fills the cache, which Set must invalidate.
		if _, _, err := us.Set("u", strings.Fields(change)); err != nil || bytes.Equal(want, us.Digest("k")) {
			t.Errorf("%s does not count (%v)", change, err)
		}
	}
	if bytes.Equal(digest("k", "u +@write -set"), digest("k", "u -set +@write")) {
		t.Error("the order of opposite rules does not count")
	}
}
