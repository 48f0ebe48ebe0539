package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/protocol/archival"
)

const (
	// The pause between two audits is a quarter of the last base's age, within these bounds. So listings are frequent
	// only while they are short.
	auditPauseMin = 20 * time.Second
	auditPauseMax = 15 * time.Minute
	// glancePeriod is how often one request shows whether the last base is still there.
	glancePeriod = 10 * time.Second
	// graceMax is how long a repeated activity may fail before that is a fault of the archive.
	graceMax = archival.AgeMax * time.Second
)

// auditor lists a chain, judges it, and deletes what has expired.
type auditor struct {
	*keeper
	// verified is the last base that retention has read back.
	verified object.Base
	// noted is the offset of the last note of an unknown command.
	noted           int64
	askedForUsersAt time.Time
	// oldest is the second at which the kept part of the archive should begin, or 0.
	oldest int64
	// logged is the fault that the log has named last.
	logged archival.Fault
}

func (a *auditor) run(ctx context.Context) {
	auditing := trouble{log: a.log, what: "Checking the archive"}
	var auditAt, glanceAt time.Time
	for ; ctx.Err() == nil; pause(ctx, keeperTick) {
		switch base := a.progress.base.Load(); {
		case a.progress.wantsAudit.Swap(false) || time.Now().After(auditAt):
			began := time.Now()
			err := a.audit(ctx)
			auditing.note(err)
			auditAt = time.Now().Add(a.pauseAfter(auditing.since))
			if err != nil && max(time.Since(auditing.since), time.Since(began)) > graceMax {
				a.health.setAudited(archival.Unlisted)
			}
		case base != nil && time.Now().After(glanceAt):
			glanceAt = time.Now().Add(glancePeriod)
			if a.hasLost(ctx, base) {
				auditAt = time.Time{}
			}
		case base != nil && auditing.since.IsZero() && a.hasNoteDue(base):
			auditAt = time.Time{}
		}
	}
}

func (a *auditor) pauseAfter(failingSince time.Time) time.Duration {
	if !failingSince.IsZero() {
		return min(retryPause+time.Since(failingSince)/4, auditPauseMin)
	}
	var age time.Duration
	if b := a.progress.base.Load(); b != nil {
		age = time.Duration(a.progress.tail().Second-b.Second) * time.Second
	}
	return min(max(age/4, auditPauseMin), auditPauseMax, time.Duration(a.keepSeconds)*time.Second)
}

func (a *auditor) hasLost(ctx context.Context, b *catalog.Base) bool {
	description, err := a.Place.Get(ctx, b.DescriptionName(a.chain))
	if err == nil {
		_, _ = io.Copy(io.Discard, description) // This keeps the connection open.
		_ = description.Close()
	}
	return errors.Is(err, fs.ErrNotExist)
}

// hasNoteDue reports whether an unknown command follows the base, and no note says so yet.
func (a *auditor) hasNoteDue(b *catalog.Base) bool {
	n := a.progress.unknown.Load()
	return n != nil && n.Offset > b.Offset && a.noted <= b.Offset
}

func (a *auditor) audit(ctx context.Context) error {
	believed := a.progress.base.Load()
	stored := catalog.Expected{
		End: a.progress.tail().End, UsersMicros: a.progress.usersMicros.Load(), EverySeconds: seconds(a.BaseEvery),
	}
	if believed != nil && a.hasNoteDue(believed) {
		n := a.progress.unknown.Load()
		if err := a.Place.Put(ctx, n.Name(a.chain), object.Section(nil)); err != nil {
			return err
		}
		a.noted = n.Offset
	}
	all, c, err := a.open(ctx)
	if err != nil {
		return err
	}
	if c == nil || len(c.Bases) == 0 {
		if believed != nil || c != nil && len(c.Faults) > 0 && !a.progress.isAudited.Load() {
			a.conclude(believed, nil, catalog.Finding{Fault: archival.Broken, Err: errors.New("the chain has no usable base")})
		}
		a.progress.isAudited.Store(true)
		// The first base may need the room.
		if former := all.Predecessor(a.descent); former != nil {
			a.expire(ctx, former)
		}
		return nil
	}
	if err := a.judge(ctx, c, believed, stored); err != nil {
		return err
	}
	a.expire(ctx, c)
	return nil
}

// judge updates the verdict, and has repaired what can be. believed and stored are from before c was listed.
func (a *auditor) judge(ctx context.Context, c *catalog.Chain, believed *catalog.Base, stored catalog.Expected) error {
	last, faults := c.LastBase(), a.health.faults()
	ofListing := a.faultsInWindow(c)
	for _, fault := range faults {
		if of, ok := errors.AsType[*catalog.ObjectError](fault); ok && strings.HasPrefix(of.Name, c.Name+"/") {
			if err := c.Exclude(ctx, fault); err != nil {
				return err
			}
		}
	}
	p, found, err := c.Judge(ctx, stored)
	if err != nil {
		return err
	}
	for _, err := range append(faults, ofListing...) {
		found = append(found, catalog.Finding{Fault: archival.PastDamaged, Err: err})
	}
	has := func(f archival.Fault) bool {
		return slices.ContainsFunc(found, func(one catalog.Finding) bool { return one.Fault == f })
	}
	if has(archival.NoUsers) && time.Since(a.askedForUsersAt) >= auditPauseMin {
		a.askedForUsersAt = time.Now()
		a.progress.wantsUsers.Store(true)
	}
	// An archiver that has just begun may know the command that its predecessor did not.
	mayKnowMore := has(archival.Unreplayable) && !a.progress.isAudited.Load() && !p.Base.Unloadable
	if p != nil && (p.Base != last || believed != nil && p.Base.Offset < believed.Offset || mayKnowMore) {
		a.progress.askForRepair(believed)
	}
	a.conclude(believed, p, append(found, catalog.Finding{Fault: archival.None})[0])
	a.progress.isAudited.Store(true)
	return nil
}

// faultsInWindow returns the faulty or lost bases that a listing has shown, apart from those that have expired anyway.
func (a *auditor) faultsInWindow(c *catalog.Chain) (faults []error) {
	kept, isFull := c.Window(a.keepSeconds)
	if len(kept) > 0 {
		// Retention leaves a full window, so something else has shortened one that is not.
		if oldest := kept[len(kept)-1].Base.Second; isFull || a.oldest == 0 || oldest <= a.oldest {
			a.oldest = oldest
		} else {
			faults = append(faults, fmt.Errorf("the archive has lost its oldest %s, as by a lifecycle rule",
				time.Duration(oldest-a.oldest)*time.Second))
		}
	}
	for i, s := range kept {
		if i+1 < len(kept) && kept[i+1].Chain == s.Chain {
			continue
		}
		for _, fault := range s.Chain.Faults {
			if b, _, _ := object.ParseBase(path.Base(fault.Name)); b.Offset > s.Base.Offset || i+1 < len(kept) || !isFull {
				faults = append(faults, fault)
			}
		}
	}
	return faults
}

// conclude publishes the gravest finding. p is nil if nothing leads to the newest second.
func (a *auditor) conclude(believed *catalog.Base, p *catalog.Plan, gravest catalog.Finding) {
	if p == nil {
		a.progress.askForRepair(believed)
		a.progress.replaceBase(believed, nil)
	} else if believed == nil || p.Base.Base != believed.Base {
		a.progress.replaceBase(believed, p.Base)
	}
	a.health.setAudited(gravest.Fault)
	if gravest.Fault != a.logged && gravest.Fault.IsFound() {
		problem, _ := gravest.Fault.Explain()
		a.log.Warn().Err(gravest.Err).Msg("The archive has a fault: " + problem)
	} else if gravest.Fault != a.logged && a.logged.IsFound() {
		a.log.Info().Msg("The archive has no fault any more")
	}
	a.logged = gravest.Fault
}

func (a *auditor) expire(ctx context.Context, c *catalog.Chain) {
	e, err := c.Expiry(ctx, a.keepSeconds)
	if e != nil && e.Anchor.Base != a.verified {
		err = e.Verify(ctx)
	}
	if e != nil && err == nil {
		a.verified = e.Anchor.Base
		err = e.Delete(ctx)
	}
	if err != nil && ctx.Err() == nil {
		a.log.Warn().Err(err).Msg("Expired objects stay for now")
	} else if err == nil && e != nil && e.Deleted > 0 {
		a.log.Info().Int("objects", e.Deleted).Time("before", time.Unix(e.Anchor.Second, 0)).Msg("Deleted what has expired")
	}
}
