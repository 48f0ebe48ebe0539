// Package sim runs whole fleets of sentinels and data servers in one goroutine, in virtual time, from a seed. It runs
// the real pure packages of both on a fake network. For the sentinels these are the Raft core, the ledger, the monitor
// and the admission controller. For the servers they are the code that decides about replication (replication.go) and
// saving (saving.go), on data that is only a checksum. Stock sentinels are models that follow Valkey's rules as far as
// others can observe them; "ours" means this project's sentinels.
//
// Everything that happens is an event in one heap ([virtual.World]), and everything random comes from one generator. A
// run of a seed is therefore always the same, and a failure names the seed. Faults are injected while a fleet runs, in
// half of the seeds even before its sentinels have met. Each step is checked. In the end everything is mended, and the
// sentinels must agree on one primary and all be members of one group, with learners only beside an odd number of
// voters.
//
// # Faults
//
// Each row has the name by which -faults selects the fault, what happens, and the checks that would detect its harm. A
// prefix limits the fault to strict, operated or controlled fleets, which are described below.
//
//	server-stopped         a server hangs                                                  one-answer
//	server-disconnected    a server's connections break                                    one-answer
//	server-refuses         a server refuses the sentinels: wrong password or permissions   refusals-told, one-answer
//	server-killed          a server is killed, and returns with its data                   best-candidate, nothing-unread
//	server-emptied         a server is killed, and returns without data                    best-candidate
//	server-aged            a server is killed, and returns with an older file              best-candidate
//	reborn-empty           a primary restarts empty before it is found down                best-candidate
//	reborn-older           the same, with an older file                                    best-candidate
//	power-cut              all machines lose power, and all but the primary's restart      no-stall, best-candidate
//	foreign-server         a foreign server with the largest offset takes a replica's      no-stall, best-candidate
//	                       address
//	address-reused         a replica of a second fleet of the same name takes an address   fleets-apart
//	promoted-while-down    an operator promotes a replica of a dead primary                no-stall, one-answer
//	promoted-by-hand       an operator promotes a replica of a live primary                best-candidate, one-answer
//	deposed-returns        a primary hangs, dies or is cut off, and returns                late-writes
//	replica-hangs          a replica hangs just when it should follow a new primary        one-answer
//	no-candidate           no replica may be promoted, for a long time                     no-stall
//	blackout               strict: some or all servers die at once, and return with any    nothing-lost, losses-told
//	                       file
//	stray-order            strict: an operator sends REPLICAOF or FAILOVER to a server     nothing-lost, writes-resume
//	primary-unseen         strict: the primary is cut off from the sentinels only          fresh-values
//	forced-failover        strict: FAILOVER FORCE, even while servers are away             nothing-lost, writes-resume
//	folder-copied          strict: replicas are seeded from the primary's folder           nothing-lost, fresh-values
//	disk-restored          strict: disks are restored from snapshots after a power cut     nothing-lost, fresh-values
//	begun-anew             strict: all machines are recreated, except one that is cut off  nothing-lost, losses-told
//	torn-file              strict: a power cut leaves half a command, or zeros, in an AOF  writes-resume
//	command-fails          strict: one or all replicas halt at a command that fails        nothing-lost, writes-resume
//	load-fails             strict: a failed load leaves a replica empty, with new ids      nothing-lost, writes-resume
//	damaged-file           strict: one AOF fails its checksums after a power cut           nothing-lost, writes-resume
//	stray-writes           strict: a restarted primary writes without an in-sync set       nothing-lost
//	primary-stranded       strict: the primary is cut off from its replicas only           keeps-serving
//	machine-stays-off      strict: one server returns late from a power cut                nothing-lost, fresh-values
//	slow-fsync             strict: a server's fsyncs take 200 ms                           nothing-lost, keeps-serving
//	slow-link              strict: a replica's link has little bandwidth                   writes-resume
//	server-busy            strict: a long command stops the engine, but not the beats      writes-resume
//	disk-hangs             strict: the same, while the server waits for its disk           writes-resume
//	stream-dropped         strict: a firewall forgets a replica's link                     keeps-serving
//	machines-fail          operated: some or all machines lose power, and stay off         nothing-erased, best-survivor
//	machine-started        operated: most machines that are off are started                nothing-erased, best-survivor
//	advice-followed        operated: the operator takes a step that CKQUORUM suggests      nothing-erased, outage-told
//	sync-lowered           operated: min-sync-replicas is lowered, mostly to 0, with or    nothing-erased, way-back
//	                       without CONFIG REWRITE
//	sync-raised            operated: min-sync-replicas is raised, on the replicas first    outage-told, way-back
//	forced                 operated: FORCE or FORCE TO, even without a majority            nothing-erased, way-back
//	all-reset              operated: SENTINEL RESET on one sentinel after the other        nothing-erased, way-back
//	backup-restored        operated: the primary loads a backup                            nothing-erased, best-survivor
//	file-edited            operated: an edited AOF fails its checksums                     nothing-erased, best-survivor
//	file-truncated         operated: an AOF is cut back by some seconds                    nothing-erased, nothing-lost
//	disk-replaced          operated: a server gets an empty disk                           nothing-erased, best-survivor
//	disk-cramped           operated: a disk has space for only one copy of the data        nothing-erased
//	maintenance            operated: a server shuts down cleanly, and stays off            best-survivor
//	server-restarted       operated: a server shuts down cleanly, and starts again         best-survivor, way-back
//	fleet-stopped          operated: everything shuts down cleanly, and most machines      nothing-lost, outage-told
//	                       start
//	sentinel-killed        a sentinel is killed, and loses what it has not written         equal-ledgers, one-answer
//	sentinel-stopped       a sentinel is suspended, and wakes up late                      equal-ledgers, fresh-reads
//	sentinel-disconnected  a sentinel's connections to the others break                    one-answer
//	late-order             a driver is suspended for up to 12 s between confirming its     one-address
//	                       fence and sending its order
//	clock-jump             a sentinel's and a server's wall clocks jump by up to an hour   one-answer, saves-in-time
//	slow-disk              a sentinel's disk write takes up to 4 s                         equal-ledgers, one-answer
//	script-hangs           hanging notification scripts fill all script slots              clients-told
//	partition              some processes are cut off from the others, one way or both     one-authority, no-stall
//	cut-from-leader        a sentinel reaches everything but the leader                    no-stall, old-answers
//	star                   all sentinels reach one of them, and no other                   no-stall, old-answers
//	one-way                one direction between two processes is cut                      no-stall, old-answers
//	halves                 the sentinels are split in two, even at first boot              one-group, one-authority
//	disk-lost              a sentinel loses its log, or is replaced by a new one           one-group, fresh-reads
//	recreated              all sentinels are replaced, one after the other                 no-stall, one-group
//	recreated-at-once      most sentinels are replaced at once; survivors form a new       one-group, one-authority
//	                       group
//	guest                  an extra sentinel comes, and leaves for good                    no-stall, one-group
//	stranger               a guest that has a group of its own                             one-authority, no-stall
//	ghost                  hellos announce a sentinel that does not exist                  no-stall
//	wrong-password         hellos announce a sentinel that refuses every command           no-stall
//	member-removed         the operator removes a live member                              one-group
//	majority-lost          a majority is lost for ever; the operator forces a new group    one-group
//	swapped                stock sentinels replace ours, and the reverse                   one-authority, no-stall
//	operator-failover      SENTINEL FAILOVER, coordinated or not                           best-candidate
//	reset                  SENTINEL RESET                                                  one-answer
//	removed-and-watched    SENTINEL REMOVE, and MONITOR after a while                      one-answer
//	forged-hello           a forged hello has the highest possible epochs                  agreed-answers
//	paused                 controlled: PAUSE, and then the primary or a sentinel dies      pause-holds, no-stall
//	targeted-failover      controlled: FAILOVER TO any server, which may die               on-target, best-candidate
//	flapping               controlled: one primary after the other is killed               budget-holds, no-stall
//	firewall-rejects       controlled: a live primary's port looks closed                  no-false-crash
//
// About one fleet in five is controlled (controlfaults.go): it has crash-after-milliseconds and a failover budget.
//
// Messages between sentinels are lost, duplicated, delayed and reordered all the time. Only one sentinel at a time
// loses its disk, and none before the others are voters again, except in the two faults that destroy a majority.
// Fleet.mayLose says what holds before there is a group.
//
// One fleet in five is in strict mode (strictserver.go). Its servers have clients, real values, clocks that are 1 %
// off, and late acknowledgements and fsyncs. Faults also hit them just after a pledge (a server's promise to accept no
// earlier group's in-sync sets) or a new in-sync set. Leases have any length, and in one such fleet in three, some
// processes know only full-length leases.
//
// # Kept sessions
//
// With -kept, and in TestKeptSessions, strict fleets also have front ports (sessions.go). Their clients send pipelines
// of reads, writes, writes without replies, settings and blocking pops. In addition to the faults above, a front port
// can be slow, stalled or cut off, and its link can be reset or fall silent in either direction. In some fleets a third
// of the processes act as a release without receipts, and in some the receipts age a hundred times as fast.
//
// # The operator
//
// One strict fleet in four is operated: most of its faults are an operator's steps (operator.go). Each step is what the
// manual or CKQUORUM advises in some situation, but it is drawn at random in any situation, sometimes two at once.
// Machines stay off and settings stay changed until another step undoes that. In the end the operator restores the
// fleet by following the manual (advice.go). A power cut drops all that was not fsynced. The server's real rule decides
// what data it sets aside (disk.go).
//
// The check nothing-erased has no exemption. It covers writes that were acknowledged while strict mode was switched
// off, and data that has lost its replication position. An operator's own changes count as follows:
//
//   - A restore is an acknowledged write to all keys. Like any write it supersedes what the primary held, which the
//     task saves to a file. It supersedes nothing that the primary lacked, and must itself be preserved from then on.
//   - An edited file still holds its writes, although it fails its checksums.
//   - What an operator cuts off a file, or takes away with a disk, no longer counts as being on that disk. Every other
//     disk that has it must still preserve it.
//
// # Checks
//
// Every check runs in every seed. Each judges from the simulated servers, disks and network (sight.go). What a sentinel
// says of itself, such as CKQUORUM or the evidence in an entry, excuses nothing. Two sentinels are in contact while
// both run and reach each other. A sentinel has a steady view of a server while it reaches it and neither is disturbed
// (node.steadySince).
//
//	equal-ledgers   at equal indexes of a group's log the ledgers are equal, even after a restart or a snapshot
//	applied-once    no proposal is applied twice
//	one-group       the sentinels form one group, with as many members as are expected, and another only after the first
//	                is dissolved or replaced. A survivor replaces a group only if half of its voters are destroyed, or
//	                some are and a long-silent minority makes up the half. A replaced group decides nothing more. No
//	                sentinel pledges itself again and again
//	has-leader      a connected majority of the voters has a leader within 5 s
//	fresh-reads     a read that the group confirms reflects all that was applied anywhere when it was requested
//	caught-up       a sentinel proposes nothing before it has all that was agreed before its start
//	one-address     an epoch promotes one server: in the ledger, in the orders sent, and in the orders obeyed
//	epochs-grow     the epochs of failovers grow, and so do the epochs that a sentinel saves
//	fenced-steps    only the driver of a failover advances it, under its fence
//	agreed-orders   only the driver orders a promotion, and only of the agreed candidate
//	one-authority   if two parties (groups or stock sentinels) promote different servers in place of one primary, the
//	                later was not in contact with the first. Ours wait for a stock sentinel that has just begun
//	no-stall        once stock's conditions for a failover have held for 2 s, ours fail over within 5 s more
//	discovery       a sentinel's config file lists the replicas and sentinels of a primary that it reaches
//	best-candidate  the candidate has the primary's data, and no replica in the driver's steady view has a better
//	                priority or more data. A failover finds no candidate only if there is none
//	nothing-unread  a replica is promoted only after it has read what its killed primary had sent
//	late-writes     a deposed server takes no write later than 350 ms after a sentinel that is in contact with its group
//	                reaches it
//	epoch-told      after an operator's failover, the new primary knows that failover's epoch
//	agreed-answers  a sentinel answers the address that it has applied, and never one that was not agreed
//	old-answers     no sentinel answers an old address for a second if a member two hops away knows a newer one, nor for
//	                15 s if any sentinel in contact does
//	held-answers    a consistent read reflects all that was applied anywhere when it was sent, and so does an address
//	                that a sentinel gives within 500 ms of waking up. No client waits over a second for an address, or
//	                over 1.5 s for another command
//	clients-told    a sentinel runs its client-reconfig-script at once at each change of the address that it answers, and
//	                no notification script delays that
//	refusals-told   a sentinel's history names each server that keeps refusing one of its commands
//	fleets-apart    no sentinel names a server with another fleet's data or joins that fleet's group, and no server is
//	                overwritten with that data
//	equal-data      a replica that has all of its primary's stream has the same data
//	saves-in-time   a server begins to save when its save point says so, even after a failed save
//	pause-holds     from the OK for PAUSE until its time is over or RESUME is sent, no automatic failover begins
//	budget-holds    no automatic failover begins while as many as the budget allows lie within its window
//	on-target       a FAILOVER TO that was answered with OK promotes that server or none
//	no-false-crash  with crash-after, a primary whose process lives is still found down only after down-after
//	one-answer      once all is mended, the sentinels are members of one group and name one primary, which all servers
//	                follow and are in sync with
//	nothing-lost    strict: an acknowledged write builds on every value that a client has written or read before, and no
//	                server gives up such a value for a full sync that lacks it
//	fresh-values    strict: a read returns the last value that a client has written or read, or a later one, so it is not
//	                stale and does not undo an earlier read
//	losses-told     strict: HISTORY warns if crashes destroyed every copy of a value, and not if no server lost any.
//	                CKQUORUM names a replica that keeps a diverged history
//	writes-resume   strict: writes resume once all is mended, and after one last fault that must need no operator: the
//	                primary or a replica dies, the group forms again, the power fails, the sentinels die, or the primary
//	                is cut off from its replicas only. The primary may die while the best replica is on a slow link. The
//	                power may fail after a replica was retired, or leave one server off
//	keeps-serving   strict: even during faults, writes pause for at most down-after plus 8 s while a quorum of one group
//	                reaches enough servers for an in-sync set, which reach each other, and of which one is in sync
//	nothing-erased  strict: every acknowledged write that a server's disk held is in its data, or in an item that it has
//	                set aside
//	best-survivor   operated: the new primary of an in-sync set lacks no acknowledged write of a server in the sentinel's
//	                steady view, even a damaged one, unless each has writes that the other lacks
//	outage-told     operated: no CKQUORUM stays OK for down-after plus 25 s while no write is acknowledged
//	way-back        operated: once all is mended, the manual's steps bring every server into the in-sync set. FORCE is
//	                used only when CKQUORUM suggests it
//	runs-once       kept: each reply comes from an execution of its request, with the session's settings, on data that
//	                has each earlier write of the client once, no later one, and all that the client has seen. No
//	                exemption applies
//	stays-open      kept: no session is closed, and each gets replies again once writes resume
//
// For each check, testenv/mutants has a bug in the product that this very check has to find.
//
// # Exemptions
//
// A check with a time limit requires nothing of a sentinel that is suspended, has a slow disk, or may be in TILT mode.
// That mode must end once the sentinel has reached a majority of its group for 3 s, and otherwise after 30 s.
// best-candidate compares only servers that have not changed in the last 2.5 s, and not across
// a restart of the primary; in strict mode, only those whose last in-sync set record is at least a second old. A
// sentinel that gets REMOVE before it has its group's state casts no vote, like a stock one that monitors nothing.
//
// Beyond that, the table lists all the situations in which a check tolerates a violation, each with the checks that it
// applies to. A run prints in how many seeds each was needed, and -deny disables any one of them. None excuses the loss
// of an acknowledged write unless FORCE was used, strict mode was off, disks were restored from snapshots or every copy
// was destroyed. A run fails if it needs an exemption much more often than usual (ceilings_test.go). A short
// run of operated or kept fleets that looks like that goes on, up to 60 seeds, until chance is ruled out.
//
//	data-gone         no-stall: no candidate holds the primary's data; stock would promote one and lose the data
//	unproven-copy     no-stall, best-candidate: the replica has the data, but reports no replication id that the group
//	                  could learn, and was not seen to replicate from this primary. It looks like a foreign server, and
//	                  needs FAILOVER FORCE
//	stock-elects      no-stall: ours have no majority without stock sentinels, whose own elections may split
//	first-boot        no-stall: no group has formed yet, and too few sentinels to form one are in reach and have met
//	votes-elsewhere   no-stall: the sentinels in reach hold no majority of the votes, after logs were lost, members
//	                  removed or guests admitted; or they are a minority that knows of no others
//	untrusted-votes   no-stall: a minority has formed the group. Without a password, sentinels that came later get no
//	                  majority of the votes before SENTINEL RESET
//	order-refused     best-candidate: the better replica has refused the sentinels within the last minute
//	never-heard       best-candidate: the group has never seen the primary, so any server that names it as its primary is
//	                  accepted, as with stock
//	operators-pick    best-candidate: the chosen replica has already been made a primary from outside
//	one-round-trip    one-authority: both failovers began within 100 ms, before either party could ask the other; the
//	                  epochs decide between them
//	outcome-lost      one-authority: the first party lost its majority or its process before it could announce the result
//	first-pick-down   one-authority: the later party cannot reach the server that the first has promoted, or that server
//	                  lacks the primary's data
//	booted-apart      one-group: the settings let a minority form a group, and it had not met the other group
//	split-at-boot     one-answer: groups that booted apart have promoted different servers in the same epoch. Stock
//	                  sentinels never resolve that either; an operator has to pick one. The same applies if the surviving
//	                  group's primary was never in the other's in-sync sets. old-answers: the groups have yet to merge
//	split-by-stock    agreed-answers: stock sentinels have promoted two servers in one epoch, and ours started from their
//	                  files. Each of ours keeps its address until the conflict is resolved
//	reused-address    fleets-apart: a new replica at an address that the other fleet knows may be taken over by that
//	                  fleet, as it would be by stock sentinels
//	guest-group       one-group: the group was formed with a guest, and is not the fleet's
//	not-admitted      one-group: the majority is lost, and no survivor admitted the new sentinels within ten seconds
//	newer-elsewhere   agreed-answers: the address has a higher epoch than the sentinel has applied, according to its
//	                  config file or to sentinels outside the group
//	beside-stock      late-writes: stock sentinels may be about to promote the deposed server, so ours leave it to them
//	forgotten         late-writes: the deposed server shows another history, and it or a replica of it is unknown to the
//	                  sentinel (as after RESET) or to the group (after REMOVE on all), so it may be another fleet's
//	voided-by-force   nothing-lost, fresh-values: an operator has forced a claim, and a server that the claim passed over
//	                  gave the client the value, or still serves. best-candidate: the forced claim has chosen an empty
//	                  server. best-survivor: a claim was forced after the write
//	forked            fresh-values: a group serves without a value that survives only on servers that its claim could not
//	                  wait for: servers unknown to it, away and outside its last in-sync set, or away while restored
//	                  snapshots show that set. Those servers must keep the value
//	strict-off        nothing-lost, fresh-values: a server has had min-sync-replicas 0 since a client got the value.
//	                  keeps-serving: a server has had min-sync-replicas 0 within the last 40 s
//	regrouped         one-group, one-authority, epochs-grow: FORCE has formed a new group, and the old one may return.
//	                  old-answers: a member of the old group is not admitted, as the new one has no leader
//	place-lost        best-survivor: the writes were made while strict mode was off, and their file has lost its
//	                  replication position. Nothing shows that they are newer. They must be set aside
//	false-witness     nothing-lost: the value is forked, and a restored disk that lacked it has passed for a witness. The
//	                  server that holds the value must set it aside
//	no-room           keeps-serving: a server refuses a full sync, because its disk has no room to set its data aside
//	history-chosen    one-answer: a replica has kept writes that its primary lacks, and an operator uses FORCE
//	copies-destroyed  nothing-lost: more than min-sync-replicas servers have lost the value with their files or memory,
//	                  and no server is left that has it. With sync-serve-alone, one loss is enough if it is unseen
//	lone-lost         writes-resume: with sync-serve-alone, a server has restarted without proof that it has kept its
//	                  data, no write has been acknowledged since, and an operator uses FORCE
//	damage-accepted   writes-resume: only damaged files have the last in-sync set, and an operator uses FORCE
//	member-replaced   writes-resume: a claim waits for a member whose address is held by another fleet's server, which no
//	                  sentinel knows, until an operator takes that server back
//	loss-unseen       losses-told: every copy is gone without a trace: replaced by snapshots that kept their data ids, or
//	                  lost together with all that any sentinel or server knew of any in-sync set
//	no-sooner         no-stall: a strict primary is silent and may return, and too few other servers are ready for a
//	                  successor to serve. It applies for failover-timeout or ten seconds, whichever is longer.
//	not-in-sync       no-stall, best-candidate: stock would promote a server that may lack acknowledged writes. The
//	                  newest in-sync set record on any server does not name its process or is another group's, a server
//	                  has pledged to a later claim, or the candidate was left out of the next set while it was silent,
//	                  slow or out of reach. Or a server that has left strict mode has all its writes, and more
//	held-back         no-stall, keeps-serving: a pause or the budget may be in force, judging by the replies that the
//	                  operator has seen
//	clock-jumped      pause-holds, budget-holds, no-stall: a wall clock is wrong. A starting sentinel uses its wall clock
//	                  to compute the age of a pause or a promotion
//	rejected-alone    no-false-crash: a firewall refuses the sentinel, and no replica in its view has kept its link
//	rescued           one-answer: a lost disk or departed guests left no group that can form, until FORCE-NEW-GROUP
//	replica-cycle     one-answer: the primary and a replica follow each other, until an operator promotes one
//	primary-unknown   one-answer: all sentinels were told to monitor a replica, until an operator gives them its primary
//	no-receipts       stays-open: the announced primary is of an older release, or has strict mode off
//	point-lacking     stays-open: the primary's data lacks what was committed at the session's last progress report
//	line-broken       stays-open: a restart, a full sync, a restore or a primary without receipts lies between that
//	                  progress report and the current primary
//	past-limit        stays-open: the session's log keeps too little output, or 16 primaries have followed
//	receipts-expired  stays-open: a receipt has expired that is not older than the session's recovery point
//	two-crashes       stays-open: one request was outstanding when each of two primaries was lost
//
// # Situations
//
// These are situations that operators meet, in which our sentinels must fail over as stock ones do (A), or must not
// lose writes (B). Each row has the faults that produce the situation, and the checks that cover it.
//
//	A1  a sentinel cannot be asked     ghost,wrong-password,forged-hello             no-stall, agreed-answers
//	A2  a power cut                    power-cut,foreign-server,promoted-while-down  no-stall, best-candidate
//	A3  empty folders, dead guests     recreated,recreated-at-once,guest,reset       no-stall, one-group
//	A4  a quorum above the majority    sentinel-killed                               no-stall; every seed draws a quorum
//	A5  a group meets another          stranger,halves,majority-lost                 one-authority, one-group
//	A6  a partial partition            cut-from-leader,star,one-way                  no-stall, old-answers
//	A7  a replica hangs                replica-hangs                                 one-answer
//	A8  no candidate for long          no-candidate                                  no-stall
//	A9  a server refuses               server-refuses                                refusals-told
//	A10 a script hangs                 script-hangs                                  clients-told
//	B1  a deposed primary returns      deposed-returns                               late-writes
//	B2  a sentinel wakes up            sentinel-stopped                              fresh-reads, old-answers
//	B3  a primary is back too soon     reborn-empty,reborn-older                     best-candidate, equal-data
//	B4  a primary is killed            server-killed                                 nothing-unread
//	B5  a hand-over                    operator-failover                             epoch-told
//
// The shells are not simulated, and have tests of their own: for running scripts as processes
// (sentinel/scripting_test.go), and for a server sending to its replicas before it acknowledges
// (testenv/e2e/sent_test.go).
//
// # Running it
//
//	make sim SEEDS=10000                                                  both simulations, of Raft and of fleets
//	make sim FAULTS=partition,reset                                       mostly these faults
//	go test ./testenv/sim -run TestSeeds -seeds 1 -seed 151               one seed again
//	go test ./testenv/sim -run TestSeeds -only no-stall                   up to the first seed that fails this check
//	go test ./testenv/sim -run TestSeeds -sync-mode                       strict fleets only
//	go test ./testenv/sim -run TestSeeds -operated                        operated fleets only
//	go test ./testenv/sim -run TestSeeds -kept                            strict fleets with kept sessions
//	go test ./testenv/sim -run TestSeeds -seeds 1000 -all                 list all seeds that fail, a line each
//	go test ./testenv/sim -run TestSeeds -deny rescued                    up to the first seed that needs this exemption
//
// known_test.go has a scenario for each failure that is known and not fixed. No seed is excused.
//
// Start reading at fleet.go.
package sim
