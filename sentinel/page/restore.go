package page

import (
	"strconv"
	"time"

	"valkey/protocol/archival"
	"valkey/sentinel/warning"
)

const unreliable = "the archive cannot be relied on"

// restore answers whether the data could be restored. It reads the primary's INFO, since the warning about an absent
// archiver waits for a minute.
func (f *fleet) restore() answer {
	var answers []answer
	for _, s := range f.archives() {
		answers = append(answers, f.archive(s))
	}
	switch {
	case len(answers) > 0:
		a := mostUrgent(answers)
		if len(answers) > 1 && a.isTrouble() {
			a.clause = "not all of the " + strconv.Itoa(len(answers)) + " archives can be relied on"
		}
		return a
	case f.followsOld():
		return isUnknown.answer("", "The old server reports no archive. This page does not know its backups.")
	case f.Record["archives"] != "":
		return isArchiveAtRisk.answer(unreliable, "An archive is expected, but the primary has reported none.")
	case f.backupAge > 0:
		return isUnknown.answer("no archive is known",
			"No archive is known. The last backup was made "+roughly(int64(f.backupAge/time.Second))+" ago.")
	}
	return isUnknown.answer("no archive is known", "No archive is known, so a restore would need a backup.")
}

// archives returns those that the primary's INFO lists.
func (f *fleet) archives() (all []archival.State) {
	for len(all) < 2*archival.PlacesMax {
		line := f.infoField("archive" + strconv.Itoa(len(all)))
		if line == "" {
			break
		}
		all = append(all, archival.ParseState(line))
	}
	return all
}

func (f *fleet) archive(s archival.State) answer {
	// Age was right when the primary answered, which may be long ago.
	ends := " Its newest known second was " + roughly(s.Age+f.info.AgeMs/1000) + " ago."
	if s.Newest == 0 {
		ends = ""
	}
	trouble, _ := s.Trouble()
	switch {
	case s.Archiver == 0:
		a := isArchiveAtRisk.answer("new writes are not archived", "No archiver is connected to the archive."+ends)
		if f.problem(warning.ArchiveTrouble) == nil {
			a.Remedy = "start an archiver; after a failover, one that runs connects by itself"
		}
		return a
	case trouble != "":
		return isArchiveAtRisk.answer(unreliable, sentence(unreliable+": "+trouble)+ends)
	case f.Primary.Health != up:
		return isUnknown.answer("", "Only the primary knows the state of the archive."+ends)
	case s.Newest == 0:
		return isArchiveAtRisk.answer("the archive cannot be restored yet", "The archive has no base yet.")
	}
	behind := "The archive is " + roughly(s.Age) + " behind"
	if s.ProvenAge == archival.NeverProven {
		return isUnknown.answer("the archive has not been read back yet", behind+". It has not been read back yet.")
	}
	return isHealthy.answer("the data could be restored",
		behind+". All of it was read back within the last "+roughly(s.ProvenAge+1)+".")
}
