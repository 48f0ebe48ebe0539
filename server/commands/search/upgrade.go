package search

import "valkey/configs/upgrade"

// Indexes implements upgrade.Catalog.
func (m *module) Indexes() (all []upgrade.Index) {
	for _, ix := range m.All() {
		described := upgrade.Index{DB: ix.DB(), Name: ix.Schema.Name, JSON: ix.Schema.JSON}
		for _, f := range ix.Schema.Fields {
			described.Fields = append(described.Fields, upgrade.Field{Identifier: f.Identifier, Type: f.Type.String()})
		}
		all = append(all, described)
	}
	return all
}
