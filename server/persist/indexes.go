package persist

import (
	"valkey/configs"
	"valkey/server/engine"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// indexesAux returns the aux field with the definitions of the search indexes. Without indexes the field is omitted, so
// that a server that lacks the search module loads the snapshot without a warning.
func (j *Jobs) indexesAux() []snapshot.Aux {
	indexes := engine.Feature[snapshot.IndexDefinitions](&j.engine.Parts)
	if indexes == nil {
		return nil
	}
	definitions := indexes.Definitions()
	if len(definitions) == 0 {
		return nil
	}
	return []snapshot.Aux{{Name: rdb.AuxIndexes, Value: string(definitions)}}
}

// restoreIndexes replaces the search indexes by those of a snapshot whose keys have been loaded. With join, the
// existing indexes are kept too. An index is derived from the keys, so failing to create one does not fail the load.
// The engine lock is held.
func (l *loader) restoreIndexes(loaded snapshot.Loaded, join bool) {
	indexes, definitions := engine.Feature[snapshot.IndexDefinitions](&l.engine.Parts), []byte(loaded.Aux[rdb.AuxIndexes])
	if indexes == nil {
		if len(definitions) > 0 {
			l.log.Warn().Msg("Skipping the definitions of search indexes. No key is affected. To keep them, " +
				configs.SearchModule.Advice() + " before the next save")
		}
		return
	}
	if join {
		definitions = append(indexes.Definitions(), definitions...)
	}
	if err := indexes.Restore(definitions); err != nil {
		l.log.Warn().Err(err).Msg("Skipping search indexes of the RDB file. No key is affected; create them again")
	}
}
