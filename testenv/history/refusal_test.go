package history

import (
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
)

func TestOnlyAPromiseMakesARefusal(t *testing.T) {
	for err, want := range map[error]Outcome{
		nil:                                       Acknowledged,
		errors.New("NOSYNCREPLICAS no set"):       Refused,
		fmt.Errorf("%w: %w", ErrNotSent, io.EOF):  Refused,
		errors.New("UNCOMMITTED role lost"):       Unknown,
		errors.New("within EXEC: READONLY"):       Unknown,
		errors.New("ERR something that is wrong"): Unknown,
		io.EOF:                 Unknown,
		os.ErrDeadlineExceeded: Unknown,
	} {
		if got := OutcomeOf(err); got != want {
			t.Errorf("%v: outcome %d, want %d", err, got, want)
		}
	}
}
