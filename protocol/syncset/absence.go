package syncset

import "fmt"

// Absence is the last period in which a primary with chosen data ([Set.IsChoice]) was down or stood still. The zero
// Absence means that it has served ever since the choice, or that its release does not tell.
//
// Its times are Unix milliseconds, so that they can be compared with the round of a claim.
type Absence struct {
	FromMs, UntilMs int64
	// NowMs is when the server has said this.
	NowMs int64
}

const absenceForm = "%d,%d,%d"

// String is from,until,now.
func (a Absence) String() string { return fmt.Sprintf(absenceForm, a.FromMs, a.UntilMs, a.NowMs) }

func parseAbsence(text string) (a Absence, err error) {
	_, err = fmt.Sscanf(text, absenceForm, &a.FromMs, &a.UntilMs, &a.NowMs)
	return a, err
}
