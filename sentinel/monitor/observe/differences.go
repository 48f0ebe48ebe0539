package observe

import "slices"

// OtherSettings names the directives in which a replica is known to differ from the primary.
func (s *Server) OtherSettings() []string {
	if !s.settingsRepeated() {
		return nil
	}
	return s.Profile.Settings.Differences(&s.Fleet.Primary.Profile.Settings)
}

// settingsRepeated reports whether s and the primary have both answered INFO again since either's settings last
// changed. Until then, a difference may be a change that has reached both servers but was seen on only one.
func (s *Server) settingsRepeated() bool {
	p := s.Fleet.Primary
	return min(s.InfoAsked, p.InfoAsked) > max(s.settingsSince, p.settingsSince)
}

// SettingsInDoubt reports whether s is a replica or the primary whose settings seem to differ from the other's, so that
// its next INFO is needed soon to confirm that.
func (s *Server) SettingsInDoubt() bool {
	if s.IsPrimary() {
		return slices.ContainsFunc(s.Fleet.Replicas, (*Server).mayHaveOtherSettings)
	}
	return s.mayHaveOtherSettings()
}

func (s *Server) mayHaveOtherSettings() bool {
	return !s.Down() && !s.settingsRepeated() && s.Profile.Settings.Differences(&s.Fleet.Primary.Profile.Settings) != nil
}
