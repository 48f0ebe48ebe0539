package persist

import (
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// auxOpenSlots is the field of a snapshot's head that lists the slots that move key by key. Only a replica reads it.
const auxOpenSlots = "cluster-slot-states"

// addSlots has a snapshot of a cluster's node say which slots are moving.
func (s *server) addSlots(o *snapshot.Options) {
	mover := routing.MoverOf(&s.engine.Parts)
	if mover == nil {
		return
	}
	for _, j := range mover.Jobs().Imports() {
		o.Imports = append(o.Imports, rdb.SlotImport{Name: j.Name, Ranges: j.Ranges})
	}
	if open := mover.OpenSlots(); open != "" {
		o.Aux = append(o.Aux, snapshot.Aux{Name: auxOpenSlots, Value: open})
	}
}

// adoptSlots is the reverse, for a snapshot that has become the data. The engine lock is held.
func (s *server) adoptSlots(loaded snapshot.Loaded, fromPrimary bool) {
	mover := routing.MoverOf(&s.engine.Parts)
	if mover == nil {
		return
	}
	imports := make([]slotjob.Stored, len(loaded.Imports))
	for i, job := range loaded.Imports {
		imports[i] = slotjob.Stored(job)
	}
	mover.Loaded(imports, loaded.Aux[auxOpenSlots], fromPrimary)
}
