package place

import "time"

// HedgeAfter shortens the time after which a silent listing gets a second request.
func HedgeAfter(p Place, d time.Duration) { p.(*bucket).hedgeAfter = d }
