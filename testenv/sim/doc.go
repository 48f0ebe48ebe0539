// Package sim runs whole fleets of sentinels and data servers in one goroutine, in virtual time, from a seed: the pure
// parts of both as they are, on a fake network. Of the sentinels these are the log's rules, the ledger, the monitor and
// the admission controller; of the servers, what decides about replication (replication.go) and saving (saving.go),
// with data that is no more than a sum. Stock sentinels are actors that follow Valkey's rules as far as others can see
// them.
//
// Everything that happens is an event in one heap ([virtual.World]); everything random comes from one generator. A run
// of a seed is therefore always the same, and a failure names the seed. While a fleet runs, faults break it, in half of
// the seeds from before its sentinels have met. Each step is checked. In the end everything is mended, and the fleet
// must have come to one answer, with all sentinels as voters of one group.
//
// # Faults
//
// Each has a name, by which -faults asks for it, and the checks that would see what it could do.
//
//	server-stopped         a server hangs                                        one-answer
//	server-disconnected    its connections break                                 one-answer
//	server-refuses         sentinels, as it has another password or permissions  refusals-told, one-answer
//	server-killed          it comes back with its data                           best-candidate, nothing-unread
//	server-emptied         or without                                            best-candidate
//	server-aged            or with an older file                                 best-candidate
//	reborn-empty           a primary is back empty before it is found down       best-candidate
//	reborn-older           or with an older file                                 best-candidate
//	power-cut              all restart but the primary's machine                 no-stall, best-candidate
//	foreign-server         at a replica's address, with the largest offset       no-stall, best-candidate
//	address-reused         by a replica of a second fleet of the same name       fleets-apart
//	promoted-while-down    an operator promotes a replica of a dead primary      no-stall, one-answer
//	promoted-by-hand       or of one that lives                                  best-candidate, one-answer
//	deposed-returns        a primary hangs, ends or is cut off, and returns      late-writes
//	replica-hangs          in the moment in which it is to follow another        one-answer
//	no-candidate           no replica may be promoted, for long                  no-stall
//	blackout               strict: some servers or all end at once, with any file  nothing-lost, losses-told
//	stray-order            strict: REPLICAOF or FAILOVER by hand                 nothing-lost, writes-resume
//	primary-unseen         strict: only the sentinels are cut off from it        fresh-values
//	forced-failover        strict: FAILOVER FORCE, also while servers are away   nothing-lost, writes-resume
//	folder-copied          strict: replicas are seeded from the primary's folder  nothing-lost, fresh-values
//	disk-restored          strict: disks return from snapshots after a power cut  nothing-lost, fresh-values
//	begun-anew             strict: all machines but one that is cut off are new  nothing-lost, losses-told
//	torn-file              strict: a power cut leaves half a command, or zeros   writes-resume
//	command-fails          strict: one replica or all halt before it             nothing-lost, writes-resume
//	load-fails             strict: a replica is left empty, with new ids         nothing-lost, writes-resume
//	damaged-file           strict: one fails its checksums after a power cut     nothing-lost, writes-resume
//	stray-writes           strict: a restarted primary writes without a set      nothing-lost
//	primary-stranded       strict: only its replicas are cut off from it         keeps-serving
//	machine-stays-off      strict: one server returns late from a power cut      nothing-lost, fresh-values
//	slow-fsync             strict: a replica acknowledges 200 ms late            nothing-lost, keeps-serving
//	slow-link              strict: a replica's link has little bandwidth         writes-resume
//	machines-fail          operated: some or all lose power, and stay off        nothing-erased, best-survivor
//	machine-started        operated: most of those that are off                  nothing-erased, best-survivor
//	advice-followed        operated: any step that CKQUORUM names                nothing-erased, outage-told
//	sync-lowered           operated: mostly to 0, with CONFIG REWRITE or not     nothing-erased, way-back
//	sync-raised            operated: on the replicas, then on the primary        outage-told, way-back
//	forced                 operated: FORCE or FORCE TO, also without a majority  nothing-erased, way-back
//	all-reset              operated: SENTINEL RESET on one after the other       nothing-erased, way-back
//	backup-restored        operated: the primary loads other data                nothing-erased, best-survivor
//	file-edited            operated: an append-only file fails its checksums     nothing-erased, best-survivor
//	file-truncated         operated: or is cut back by some seconds              nothing-erased, nothing-lost
//	disk-replaced          operated: a server gets an empty one                  nothing-erased, best-survivor
//	disk-cramped           operated: it has room for one copy of the data        nothing-erased
//	maintenance            operated: a server stops in good order, and stays off  best-survivor
//	server-restarted       operated: or starts again                             best-survivor, way-back
//	fleet-stopped          operated: all stop in good order, and most start      nothing-lost, outage-told
//	sentinel-killed        what was not written is lost                          equal-ledgers, one-answer
//	sentinel-stopped       and wakes up late                                     equal-ledgers, fresh-reads
//	sentinel-disconnected  its connections to the others break                   one-answer
//	late-order             it stops between fence and order, up to 12 s          one-address
//	clock-jump             its wall clock and a server's jump by up to an hour   one-answer, saves-in-time
//	slow-disk              a write takes up to 4 s                               equal-ledgers, one-answer
//	script-hangs           notifications take all of their places                clients-told
//	partition              places are cut off, one way or both                   one-authority, no-stall
//	cut-from-leader        a sentinel reaches all but the leader                 no-stall, old-answers
//	star                   all reach one of them, and no other                   no-stall, old-answers
//	one-way                one direction between two places is cut               no-stall, old-answers
//	halves                 two parts do not see each other, also at first boot   one-group, one-authority
//	disk-lost              a log, or a whole sentinel that is replaced           one-group, fresh-reads
//	recreated              all sentinels are replaced, one after the other       no-stall, one-group
//	recreated-at-once      or most of them together; the rest makes a new group  one-group, one-authority
//	guest                  a sentinel comes, and goes for good                   no-stall, one-group
//	stranger               one that has a group of its own                       one-authority, no-stall
//	ghost                  one is heard that is not there                        no-stall
//	wrong-password         or that refuses whoever asks                          no-stall
//	member-removed         the operator removes one that is there                one-group
//	majority-lost          for ever; the operator forces a new group             one-group
//	swapped                stock sentinels in place of ours, and back            one-authority, no-stall
//	operator-failover      SENTINEL FAILOVER, coordinated or not                 best-candidate
//	reset                  SENTINEL RESET                                        one-answer
//	removed-and-watched    SENTINEL REMOVE, and MONITOR after a while            one-answer
//	forged-hello           with the highest epochs that there are                agreed-answers
//	paused                 controlled: PAUSE, and the primary or a sentinel ends  pause-holds, no-stall
//	targeted-failover      controlled: FAILOVER TO any server, which may die     on-target, best-candidate
//	flapping               controlled: one primary after the other is killed     budget-holds, no-stall
//	firewall-rejects       controlled: a living primary's port looks closed      no-false-crash
//
// About one fleet in five is controlled (controlfaults.go): it has crash-after-milliseconds and a failover budget.
//
// Messages between sentinels are lost, doubled, late and in another order all the time. One sentinel at a time loses
// its disk, and none before the others are voters again, but for the two faults that take a majority; operator.go
// says what holds before there is a group.
//
// One fleet in five is in strict mode (strictserver.go). Its servers have clients, values, clocks that are 1 % off and
// late acknowledgements and fsyncs, and faults also hit them just after a pledge or a set. Leases have any length,
// and in one such fleet in three some processes know only the full one.
//
// # Kept sessions
//
// With -kept, and in TestKeptSessions, strict fleets also have front ports (sessions.go). Their clients send pipelines
// of reads, writes, writes without replies, settings and blocking pops. Beside the faults above, a front port is slow,
// is cut off or loses its link. In some fleets a third of the processes are of a release without receipts, and in
// some the receipts age a hundred times as fast.
//
// # The operator
//
// One strict fleet in four is operated. Most of its faults are an operator's steps (operator.go): what the manual or
// CKQUORUM advises in some situation, drawn at random in any situation, and sometimes two at once. Machines stay off
// and settings stay changed until another step ends that. In the end the operator leads the fleet back by the manual
// (advice.go). A power cut drops all that was not synced. The server's own rule decides what it sets aside (disk.go).
//
// nothing-erased has no exemption. It covers writes that were acknowledged while the mode was switched off, and data
// that has lost its position. An operator's own changes count as follows:
//
//   - A restore is an acknowledged write to all keys. Like any write it supersedes what the primary held, which the
//     task saves to a file. It supersedes nothing that the primary lacked, and is owed itself from then on.
//   - An edited file still holds its writes, although it fails its checksums.
//   - What an operator cuts off a file, or takes away with a disk, is no longer on that disk. Every other disk that has
//     it still owes it.
//
// # Checks
//
// Every check runs in every seed. Each judges from the simulated servers, disks and network (sight.go). What a sentinel
// says of itself, such as CKQUORUM or the evidence in an entry, excuses nothing.
//
//	equal-ledgers   equal indexes of a group's log give equal ledgers, also after a restart or a snapshot
//	applied-once    no proposal is applied twice
//	one-group       sentinels form one, of as many as are expected, and another only after it is dissolved or
//	                replaced; a survivor replaces it only if half of its voters are destroyed, or some are and a long
//	                silent minority makes up the half; a replaced group decides nothing more; no sentinel pledges
//	                itself again and again
//	has-leader      a connected majority of the voters has one within 5 s
//	fresh-reads     what the group confirms has all that was applied anywhere when it was asked
//	caught-up       a sentinel proposes nothing before it has all that was agreed before its start
//	one-address     an epoch promotes one server: as agreed, as ordered, and as obeyed
//	epochs-grow     those of failovers do, and those that a sentinel saves
//	fenced-steps    only the driver of a failover moves it on, under its fence
//	agreed-orders   only the driver orders a promotion, and of the agreed candidate
//	one-authority   of two parties that promote different servers in place of one primary, the later was not in
//	                contact with the first; ours wait for a stock sentinel that has just begun
//	no-stall        where stock's rules have had all they need for 2 s, ours fail over within 5 s more
//	discovery       a sentinel's file lists the replicas and sentinels of a primary that it reaches
//	best-candidate  it has the primary's data, and no replica in the driver's steady view has a better priority or
//	                more data; a failover finds none only where there is none
//	nothing-unread  a replica is promoted only after it has read what its killed primary had sent
//	late-writes     a deposed server that a sentinel in contact reaches takes none after 350 ms
//	epoch-told      an operator's failover leaves its epoch at the new primary
//	agreed-answers  a sentinel answers what it has applied, and never what was not agreed
//	old-answers     none for a second where a member two steps away knows better, and none for 15 s where any sentinel
//	                in contact does
//	held-answers    a consistent read has all that was applied anywhere when it was sent, and so has an address that
//	                is given within 500 ms of waking up; no client waits over a second
//	clients-told    a sentinel runs its script at once at each change of the address that it answers, and no
//	                notification delays that
//	refusals-told   a sentinel's history names each server that keeps refusing it something
//	fleets-apart    no sentinel names a server with another fleet's data or joins its group, and no server is
//	                overwritten with that data
//	equal-data      a replica that has all of its primary's stream has its data
//	saves-in-time   a server begins to save when its save point says so, also after a failure
//	pause-holds     from the OK for PAUSE until its time is over or RESUME is sent, no automatic failover begins
//	budget-holds    nor does one while as many as the budget allows lie within its window
//	on-target       a FAILOVER TO that was answered with OK promotes that server or none
//	no-false-crash  with crash-after, a primary whose process lives is still found down only after down-after
//	one-answer      once all is mended, the sentinels are the voters of one group and name one primary, which all
//	                servers follow and copy
//	nothing-lost    strict: an acknowledged write builds on every value that a client has written or read before,
//	                and no server gives up such a value for a copy that lacks it
//	fresh-values    strict: a read returns the last of these or a later one, so it is neither stale nor undoes another
//	losses-told     strict: HISTORY warns if crashes took every copy of a value, and not where no server lost any;
//	                CKQUORUM names a replica that keeps another history
//	writes-resume   strict: they do once all is mended, and after one last fault that must need no operator: the
//	                primary or a replica dies, the group forms again, the power fails, or the sentinels end. The
//	                primary may die while the best replica is on a slow link, and the power fail after one was retired
//	                or leave one off; or the primary is cut off from its replicas alone
//	keeps-serving   strict: also during faults, writes pause for at most down-after and 8 s while a quorum of one group
//	                reaches enough servers for a set, which reach each other, and of which one is in sync
//	nothing-erased  strict: every acknowledged write that a server's disk held is in its data, or in an item that it has
//	                set aside
//	best-survivor   operated: a set's new primary lacks no acknowledged write of a server in the sentinel's steady view,
//	                even a damaged one, unless each has writes that the other lacks
//	outage-told     operated: no CKQUORUM stays OK for down-after and 25 s while no write is acknowledged, and no
//	                sentinel is in TILT mode
//	way-back        operated: once all is mended, the manual's steps bring every server into the set. FORCE is used
//	                only when CKQUORUM names it
//	runs-once       kept: each reply is that of a run of its request, with the session's settings, on data that has
//	                each earlier write of the client once, no later one, and all that it has seen. Nothing excuses it
//	stays-open      kept: no session is closed, and each gets replies again once writes resume
//
// For each, testenv/mutants has a fault in the product that this very check has to find.
//
// # Exemptions
//
// A check about time owes nothing for a sentinel that is stopped, on a slow disk, or where a stock one would be in TILT
// mode. best-candidate compares only servers that have not changed in the last 2.5 s, and not across a restart of the
// primary; in strict mode, only those whose last record is a second old. A sentinel that gets REMOVE before it has its
// group's state casts no vote, like a stock one that watches nothing. Beyond that, these are all the situations in
// which a check lets a violation pass. A run prints in how many seeds each was needed, and -deny takes any away. None
// excuses the loss of an acknowledged write unless FORCE was used, the mode was off, disks were restored from
// snapshots or every copy was destroyed.
//
//	data-gone         no-stall: no candidate holds the primary's data; stock would promote one and lose it
//	unproven-copy     no-stall, best-candidate: the replica has the data, but names no history that the group could
//	                  learn and was not seen to copy this primary. It looks like a foreign server: FAILOVER FORCE
//	stock-elects      no-stall: ours have no majority without stock sentinels, whose own elections may split
//	first-boot        no-stall: no group has formed yet, and fewer are in reach and have met than form one
//	votes-elsewhere   no-stall: the sentinels in reach hold no majority of the votes, after logs were lost, members
//	                  removed or guests admitted; or they are a minority that knows of no others
//	untrusted-votes   no-stall: a minority has formed the group. Without a password, those that came later get no
//	                  majority of the votes before SENTINEL RESET
//	order-refused     best-candidate: the better replica has refused the sentinels within the last minute
//	never-heard       best-candidate: the group has never seen the primary, so whatever names it passes, as with stock
//	operators-pick    best-candidate: somebody has made the chosen replica a primary already
//	one-round-trip    one-authority: both began within 100 ms, before either could ask the other; epochs decide it
//	outcome-lost      one-authority: the first lost its majority or its process before it could announce the result
//	first-pick-down   one-authority: the later one cannot reach the server that the first has promoted, or that server
//	                  lacks the primary's data
//	booted-apart      one-group: the settings let a minority form a group, and it had not met the other one
//	split-at-boot     one-answer: groups that booted apart have promoted different servers in the same epoch. Stock
//	                  sentinels never resolve that either; an operator has to pick one. So it is if the group that stays
//	                  has a primary that never was in the other's strict sets. old-answers: the groups have yet to merge
//	split-by-stock    agreed-answers: stock sentinels have promoted two servers in one epoch, and ours began with their
//	                  files. Each keeps its address until the conflict is resolved
//	reused-address    fleets-apart: a new replica at an address that the other fleet knows may be claimed by it,
//	                  as by stock sentinels
//	guest-group       one-group: it was formed with a guest, and is not the fleet's
//	not-admitted      one-group: the majority is lost, and no survivor let the newcomers in within ten seconds
//	newer-elsewhere   agreed-answers: the address has a higher epoch than the sentinel has applied, by its file or
//	                  by sentinels outside the group
//	beside-stock      late-writes: stock sentinels may be about to promote that server, so ours leave it to them
//	forgotten         late-writes: the server shows another history, and it or a replica of it is unknown to the
//	                  sentinel, as after RESET, or to the group, after REMOVE on all: it may be another fleet's
//	voided-by-force   nothing-lost, fresh-values: an operator has forced a claim, and a server that it passed over made
//	                  the promise or still serves. best-candidate: the forced claim has chosen an empty server.
//	                  best-survivor: a claim was forced after the write
//	forked            fresh-values: a group serves without a value that is kept only on servers which its claim could
//	                  not wait for: unknown to it, away and outside its last set, or away while restored snapshots
//	                  show that set. They must keep it
//	strict-off        nothing-lost, fresh-values: a server has had min-sync-replicas 0 since the value was told.
//	                  keeps-serving: one has had that within the last 40 s
//	regrouped         one-group, one-authority, epochs-grow: FORCE has formed a new group, and the old one may return.
//	                  old-answers: a member of the old one is not let in, as the new one has no leader
//	place-lost        best-survivor: the writes were made while the mode was off, and their file has lost its position.
//	                  Nothing shows that they are newer. They must be set aside
//	false-witness     nothing-lost: the value is forked, and a restored disk that lacked it has passed for a witness.
//	                  Its keeper must set it aside
//	history-chosen    one-answer: a replica has kept writes that its primary lacks, and an operator uses FORCE
//	copies-destroyed  nothing-lost: more than min-sync-replicas servers have lost the value with their files or
//	                  memory, and none is left that has it
//	damage-accepted   writes-resume: only damaged files have the last set, and an operator uses FORCE
//	member-replaced   writes-resume: a claim waits for a member at whose address is a server of another fleet, which no
//	                  sentinel knows, until an operator takes that back
//	loss-unseen       losses-told: every copy is gone without a trace: to snapshots that kept their data ids, or
//	                  together with all that a sentinel or server knew of any set
//	not-in-sync       no-stall, best-candidate: stock would promote a server that may lack acknowledged writes. The
//	                  newest record on any server does not name its process or is another group's, a server has pledged
//	                  to a later claim, or it was left out of the next set while it was silent, slow or out of reach
//	held-back         no-stall, keeps-serving: a pause or the budget may stand, by what the operator has seen
//	clock-jumped      pause-holds, budget-holds, no-stall: a wall clock is wrong. A sentinel that starts takes the age
//	                  of a pause or a promotion from it
//	rejected-alone    no-false-crash: a firewall refuses the sentinel, and no replica in its view has kept its link
//	rescued           one-answer: a lost disk or departed guests left no group that can form, until FORCE-NEW-GROUP
//	replica-cycle     one-answer: the primary and a replica follow each other, until an operator promotes one
//	primary-unknown   one-answer: all sentinels were given a replica, until an operator gives them its primary
//	no-receipts       stays-open: the announced primary is of an older release, or has the mode off
//	point-lacking     stays-open: its data lacks what was committed at the session's last checkpoint
//	line-broken       stays-open: a restart, a full sync, a restore or a primary without receipts lies in between
//	past-limit        stays-open: the session's trail keeps too little output, or 16 primaries have followed
//	receipts-expired  stays-open: a receipt has expired that is not older than the session's anchor
//	two-crashes       stays-open: a request was outstanding when two processes ended
//
// # Situations
//
// What operators meet, where ours must fail over as stock does (A), and must not lose writes (B). Each row has its
// faults and its checks.
//
//	A1  a sentinel cannot be asked     ghost,wrong-password,forged-hello             no-stall, agreed-answers
//	A2  a power cut                    power-cut,foreign-server,promoted-while-down  no-stall, best-candidate
//	A3  empty folders, dead guests     recreated,recreated-at-once,guest,reset       no-stall, one-group
//	A4  a quorum above the majority    sentinel-killed                               no-stall; every seed draws a quorum
//	A5  a group meets another          stranger,halves,majority-lost                 one-authority, one-group
//	A6  a sentinel sees a part         cut-from-leader,star,one-way                  no-stall, old-answers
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
// What shells do is not here, but in tests of their own: the processes of scripts (sentinel/scripting_test.go), and
// that a server sends to its replicas before it acknowledges (testenv/e2e/sent_test.go).
//
// # Running it
//
//	make sim SEEDS=10000                                                  both simulations, of the log and of fleets
//	make sim FAULTS=partition,reset                                       mostly these faults
//	go test ./testenv/sim -run TestSeeds -seeds 1 -seed 151               one seed again
//	go test ./testenv/sim -run TestSeeds -only no-stall                   up to the first seed that fails this check
//	go test ./testenv/sim -run TestSeeds -sync-mode                       strict fleets only
//	go test ./testenv/sim -run TestSeeds -operated                        operated fleets only
//	go test ./testenv/sim -run TestSeeds -kept                            strict fleets with kept sessions
//	go test ./testenv/sim -run TestSeeds -seeds 1000 -all                 all that fail, a line each
//	go test ./testenv/sim -run TestSeeds -deny rescued                    up to the first seed that needs this exemption
//
// Start reading at fleet.go.
package sim
