package sentinel_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/testenv"
)

func TestFrontPortChecksInUnderTheReleasedRule(t *testing.T) {
	s := start(t, fmt.Sprintf("sentinel monitor m 127.0.0.1 %d 1", newInstance(t, 0).port),
		"user front on >p +sentinel|master +sentinel|get-master-addr-by-name",
		"user denied on >p +sentinel -sentinel|front", "user other on >p +ping")
	operator, front := s.client(), s.client()
	for _, step := range [][2]string{
		{"AUTH front p", "OK"}, {"SENTINEL FRONT m", `"stamp"`}, {"SENTINEL FRONT n", "No such master"},
		{"SENTINEL FRONT-SHARDS n", "No such master"}, {"SENTINEL FRONT-SHARDS m ports", "malformed"},
		{`SENTINEL FRONT m 0 {"port":"<b>"}`, "malformed"}, {`SENTINEL FRONT m 0 {"id":1,"port":6400}`, ""},
	} {
		if got := say(front, step[0]); !strings.Contains(got, step[1]) {
			t.Errorf("%s: %s", step[0], got)
		}
	}
	if got := operator.all("ACL LOG", "SENTINEL FRONT-PORTS m"); !strings.HasPrefix(got, "[[] [[id 1 ip 127.0.0.1 port") {
		t.Error(got)
	}
	for _, user := range []string{"denied", "other"} {
		if got := s.client().all("AUTH "+user+" p", "SENTINEL FRONT m"); !strings.Contains(got, "NOPERM") {
			t.Errorf("%s: %s", user, got)
		}
	}
	front.Close()
	testenv.Eventually(t, patience, "it is gone", func() bool { return say(operator, "SENTINEL FRONT-PORTS m") == "[]" })
}
