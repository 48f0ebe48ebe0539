package observe

import "slices"

// OtherSettings names the directives in which a replica is known to differ from the primary.
func (s *Server) OtherSettings() []string {
	if !s.settingsRepeated() {
		return nil
	}
	return s.Profile.Settings.Differences(&s.Fleet.Primary.Profile.Settings)
}

// settingsRepeated rules out a change that has reached both servers, and was seen on only one so far.
func (s *Server) settingsRepeated() bool {
	p := s.Fleet.Primary
	return min(s.InfoAsked, p.InfoAsked) > max(s.settingsSince, p.settingsSince)
}

// SettingsInDoubt reports whether the server is one side of a difference that its next INFO has to confirm.
func (s *Server) SettingsInDoubt() bool {
	if s.IsPrimary() {
		return slices.ContainsFunc(s.Fleet.Replicas, (*Server).mayHaveOtherSettings)
	}
	return s.mayHaveOtherSettings()
}

func (s *Server) mayHaveOtherSettings() bool {
	return !s.Down() && !s.settingsRepeated() && s.Profile.Settings.Differences(&s.Fleet.Primary.Profile.Settings) != nil
}
