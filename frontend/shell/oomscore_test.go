package shell

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"

	"valkey/configs"
)

func TestOOMScore(t *testing.T) {
	o := OOMScore{file: filepath.Join(t.TempDir(), "score")}
	if err := os.WriteFile(o.file, []byte("7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var c configs.Config
	for _, step := range []struct {
		mode    configs.OomScoreAdj
		values  [3]int64
		replica bool
		want    string
	}{
		{configs.OomScoreRelative, [3]int64{10, 20, 30}, false, "17"},
		{configs.OomScoreRelative, [3]int64{10, 20, 30}, true, "27"},
		{configs.OomScoreAbsolute, [3]int64{10, 20, 30}, false, "10"},
		{configs.OomScoreRelative, [3]int64{2000, 20, 30}, false, "1000"},
		{configs.OomScoreAbsolute, [3]int64{0, -2000, 30}, true, "-1000"},
		{configs.OomScoreNo, [3]int64{10, 20, 30}, true, "7"},
	} {
		c.OomScoreAdj, c.OomScoreAdjValues = step.mode, step.values
		if err := o.Apply(zerolog.Nop(), &c, step.replica); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(o.file); err != nil || string(got) != step.want {
			t.Errorf("%v %v, replica %v: %q %v, want %s", step.mode, step.values, step.replica, got, err, step.want)
		}
	}
	if err := os.Remove(o.file); err != nil {
		t.Fatal(err)
	}
	if err := o.Apply(zerolog.Nop(), &c, false); err != nil {
		t.Error("the score is touched while it is not to be set:", err)
	}
	c.OomScoreAdj = configs.OomScoreRelative
	if o.Apply(zerolog.Nop(), &c, false) == nil {
		t.Error("a score that cannot be read is no error")
	}
}
