package shell

import (
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/frontend/session"
)

func TestReplaceFailed(t *testing.T) {
	var w resp.Writer
	message := func(text string) {
		w.Shared = append(w.Shared, resp.Shared{At: len(w.Buf), Bytes: []byte(text), Message: true})
	}
	value := func(text string) session.Hold {
		from := len(w.Buf)
		w.BulkShared([]byte(text), nil)
		return session.Hold{From: from, To: len(w.Buf)}
	}
	value("first")
	message("<before>")
	second := value("second")
	message("<after>")
	third := value("third")
	fourth := value("fourth")
	message("<last>")
	third.To = session.OpenEnded

	for _, c := range []struct {
		failed  []session.Hold
		want    string
		dropped int
	}{
		{[]session.Hold{second, fourth}, "$5 first <before>! <after>$5 third ! <last>", 2},
		{[]session.Hold{second, third}, "$5 first <before>! !", 5},
	} {
		out, dropped := replaceFailed(w, c.failed)
		got := strings.ReplaceAll(string(out.Joined(0)), "-"+session.ErrUncommitted.Error(), "!")
		if got = strings.Join(strings.Fields(got), " "); got != c.want || len(dropped) != c.dropped {
			t.Errorf("got %q with %d parts dropped, want %q with %d", got, len(dropped), c.want, c.dropped)
		}
	}
}
