package frontport

import (
	"io"
	"testing"
)

func TestWrappedErrorIsWithheldFromItsBeginning(t *testing.T) {
	for replies, want := range map[string]string{
		":1\r\n-ERR Error running script: -READONLY You can't write\r\n:2\r\n":      ":1\r\n",
		"-EXECABORT Transaction discarded because of: READONLY You can't write\r\n": "",
		"$24\r\nREADONLY You can't write\r\n":                                       "$24\r\nREADONLY You can't write\r\n",
	} {
		var w withholding
		if passed := string(w.withhold([]byte(replies))); passed != want || passed+string(w.withheld) != replies {
			t.Errorf("of %q, %q passes and %q is withheld", replies, passed, w.withheld)
		}
	}
}

func TestErrorsOfAHandOverAreWithheld(t *testing.T) {
	const refusal = "-READONLY You can't write against a read only replica.\r\n"
	l := listen(t)
	s := start(t, l, nil, nil)
	s.isMoving.Store(true)
	s.name(echo(t, "a"))
	c := connect(t, l)
	_, _ = io.WriteString(c, refusal+":1\r\n")
	expect(t, c, "a"+refusal+":1\r\n") // The primary stays, so all arrives.

	_, _ = io.WriteString(c, "+OK\r\n"+refusal)
	expect(t, c, "+OK\r\n")
	s.name(echo(t, "b"))
	if rest, _ := io.ReadAll(c); len(rest) > 0 {
		t.Errorf("the client gets %q", rest)
	}
}
