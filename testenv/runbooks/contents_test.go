package runbooks

import (
	"maps"
	"slices"
)

// sections maps the links of sections to their numbers of command blocks.
type sections map[string]int

func (s sections) links() []string { return slices.Sorted(maps.Keys(s)) }

type recipe struct {
	name string
	on   []topology
	// follow takes the page's steps. Where they do not apply, it checks that the page says so and that they are refused.
	follow           func(*site)
	covers           sections
	withoutPasswords bool
}

var (
	all         = []topology{asyncFleet, strictFleet, strictCluster}
	clusterOnly = []topology{strictCluster}
)

var recipes = []recipe{
	{name: "check", on: all, follow: checkFleet, covers: sections{
		"tasks.md#tasks":               1,
		"tasks.md#check":               0,
		"watch.md#rehearsals":          1,
		"tasks.md#status-for-programs": 0,
	}},
	{name: "troubleshoot", on: all, follow: troubleshoot, covers: sections{
		"repair.md#repair":                                    1,
		"repair.md#a-disk-is-full":                            0,
		"repair.md#two-machines-are-down":                     0,
		"watch.md#alerts":                                     0,
		"watch.md#memory":                                     0,
		"troubleshooting.md#troubleshooting":                  0,
		"troubleshooting.md#other-refusals":                   0,
		"repair.md#writes-are-refused":                        0,
		"repair.md#no-failover-happens":                       0,
		"troubleshooting.md#clients-do-not-follow-a-failover": 0,
		"troubleshooting.md#a-replica-never-syncs":            0,
		"repair.md#a-replica-does-not-sync":                   0,
		"troubleshooting.md#data-is-missing":                  0,
	}},
	{name: "back-up-and-restore", on: all, follow: backUpAndRestore, covers: sections{
		"tasks.md#back-up":           1,
		"tasks.md#restore":           1,
		"repair.md#restore-a-backup": 0,
	}},
	{name: "all-machines-are-gone", on: all, follow: loseAllMachines, covers: sections{
		"tasks.md#every-night":      1,
		"tasks.md#into-a-new-fleet": 1,
	}},
	{name: "restore-some-keys", on: all, follow: restoreSomeKeys, covers: sections{
		"tasks.md#restore-some-keys":  0,
		"repair.md#restore-some-keys": 2,
	}},
	{name: "restore-one-database", on: all, follow: restoreOneDatabase, covers: sections{
		"tasks.md#restore-one-database": 1,
	}},
	{name: "undo-a-flushall", on: all, follow: undoFlush, covers: sections{
		"repair.md#undo-a-flushall": 1,
	}},
	{name: "point-in-time", on: all, follow: goBackInTime, covers: sections{
		"persistence.md#back-to-a-point-in-time": 1,
	}},
	{name: "restore-by-hand", on: all, follow: restoreByHand, covers: sections{
		"persistence.md#back-up": 1,
		"persistence.md#restore": 1,
	}},
	{name: "repair-an-aof", on: all, follow: repairAOF, covers: sections{
		"persistence.md#repair": 0,
	}},
	{name: "change-settings", on: all, follow: changeSettings, covers: sections{
		"tasks.md#change-a-setting":        1,
		"operate.md#keep-connections-free": 1,
		"tasks.md#if-a-task-stops-writes":  0,
		"tasks.md#one-task-at-a-time":      0,
	}},
	{name: "cache-beside-queues", on: all, follow: addCacheBesideQueues, covers: sections{
		"connect.md#keep-a-cache-beside-queues":  1,
		"memory.md#evicting-from-some-databases": 0,
	}},
	{name: "change-passwords", on: all, follow: changePasswords, covers: sections{
		"tasks.md#change-passwords": 1,
	}},
	{name: "first-password", on: all, follow: setFirstPassword, withoutPasswords: true, covers: sections{
		"tasks.md#set-a-first-password": 2,
	}},
	{name: "replicate-users", on: all, follow: replicateUsers, covers: sections{
		"security.md#roles":                0,
		"security.md#users-on-all-servers": 0,
	}},
	{name: "renew-certificates", on: all, follow: renewCertificates, covers: sections{
		"security.md#renew-a-certificate": 0,
	}},
	{name: "switch-mode", on: all, follow: switchStrictMode, covers: sections{
		"durability.md#switch-it-on-and-off": 0,
	}},
	{name: "upgrade-and-reboot", on: all, follow: upgradeAndReboot, covers: sections{
		"tasks.md#upgrade":               1,
		"operate.md#reboot-the-machines": 1,
	}},
	{name: "upgrade-by-hand", on: all, follow: upgradeByHand, covers: sections{
		"upgrading.md#upgrade-a-fleet": 0,
	}},
	{name: "replace-a-machine", on: all, follow: replaceMachine, covers: sections{
		"tasks.md#replace-a-machine": 2,
	}},
	{name: "clone-a-replica", on: all, follow: cloneReplica, covers: sections{
		"tasks.md#clone-a-replica": 1,
	}},
	{name: "detach-a-replica", on: all, follow: detachReplica, covers: sections{
		"tasks.md#detach-a-replica": 2,
	}},
	{name: "change-all-addresses", on: all, follow: changeAllAddresses, covers: sections{
		"tasks.md#change-all-addresses": 2,
	}},
	{name: "planned-failovers", on: all, follow: failOverAsPlanned, covers: sections{
		"sentinel.md#stopping-a-primary":               0,
		"operate.md#move-the-primary":                  1,
		"operate.md#suspend-failovers":                 1,
		"repair.md#a-failover-happens-without-a-crash": 0,
	}},
	{name: "force-a-failover", on: all, follow: forceFailover, covers: sections{
		"durability.md#forcing-a-failover":      0,
		"persistence.md#data-that-is-set-aside": 0,
		"repair.md#data-was-set-aside":          1,
	}},
	{name: "one-server", on: all, follow: runOnOneServer, covers: sections{
		"repair.md#running-on-one-server": 2,
		"durability.md#a-lone-survivor":   0,
	}},
	// Only a strict fleet both runs on one server and keeps two histories.
	{name: "two-histories", on: []topology{strictFleet}, follow: chooseHistory, covers: sections{
		"repair.md#running-on-one-server": 2,
		"durability.md#two-histories":     0,
	}},
	{name: "lost-sentinels", on: all, follow: loseSentinels, covers: sections{
		"sentinel.md#when-sentinels-are-lost": 0,
	}},
	{name: "front-port", on: all, follow: useFrontPort, covers: sections{
		"front-port.md#the-front-port": 1,
	}},
	{name: "grow", on: all, follow: growToThreeShards, covers: sections{
		"strict-cluster.md#from-one-fleet-to-three-shards": 6,
	}},
	{name: "cluster-commands", on: all, follow: useClusterCommands, covers: sections{
		"tasks.md#strict-clusters": 0,
		"tasks.md#clusters":        1,
	}},
	{name: "operate-shards", on: all, follow: operateCluster, covers: sections{
		"strict-cluster.md#operations": 0,
	}},
	// On fleets, operate-shards checks that the tasks of the remaining recipes refuse.
	{name: "restore-one-shard", on: clusterOnly, follow: restoreOneShard, covers: sections{
		"tasks.md#restore-one-shard": 1,
	}},
	{name: "superseded-keys", on: clusterOnly, follow: dropSupersededKeys, covers: sections{
		"strict-cluster.md#repairs": 0,
	}},
	{name: "forgotten-shard", on: clusterOnly, follow: watchForgottenShard, covers: sections{
		"strict-cluster.md#the-sentinels-have-forgotten-a-shard": 1,
	}},
	{name: "emptied-shard", on: clusterOnly, follow: refillEmptiedShard, covers: sections{
		"strict-cluster.md#a-shard-has-lost-its-data": 1,
	}},
	{name: "dead-shard", on: clusterOnly, follow: removeDeadShard, covers: sections{
		"strict-cluster.md#a-shard-is-gone-for-good": 1,
	}},
}

// setupSections have the configuration of every site.
var setupSections = []string{
	"tasks.md#tasks",
	"security.md#passwords-and-users",
	"security.md#tls",
	"packages.md#an-asynchronous-fleet",
	"strict-cluster.md#from-one-fleet-to-three-shards",
	"packages.md#the-data-server",
	"packages.md#the-sentinel",
}

// testedElsewhere names the tests of recipes that need packages, containers, stock servers or another topology. Not all
// of those take their commands from the page.
var testedElsewhere = map[string]sections{
	"testenv/e2e.TestClockStepsBack":             {"tasks.md#clocks": 0},
	"testenv/installed.TestSetup":                {"packages.md#without-a-package": 1},
	"testenv/interop.TestMixedClusterMovesSlots": {"cluster.md#moving-slots": 1},
	"testenv/e2e.TestHotKeysOfParallelReads":     {"monitoring.md#hot-keys": 1},
	"testenv/ha.TestFrontPortFollowsAFleetToThreeShardsAndBack": {
		"front-port-cluster.md#the-front-port-of-a-cluster":      1,
		"front-port-cluster.md#from-one-fleet-to-several-shards": 0,
	},
	"testenv/ha.TestTwoSites": {
		"sites.md#move-to-the-other-site": 3,
		"sites.md#the-first-site-is-lost": 2,
		"sites.md#the-first-site-returns": 1,
	},
	"testenv/installed.TestFreshPackages": {"packages.md#packages": 2},
	"testenv/installed.TestPackagesSwitchExactlyOnce": {
		"exactly-once.md#with-the-packages": 2,
	},
	"testenv/installed.TestImage":                   {"packages.md#container-image": 1},
	"testenv/installed.TestImageModulesRunsTheHost": {"packages.md#the-server-for-shared-libraries": 1},
	"testenv/installed.TestThreeVMs": {
		"packages.md#set-it-up-by-hand": 1,
		"packages.md#the-sentinel":      1,
	},
	"testenv/installed.TestGuide": {
		"install.md#run-the-playbook":           1,
		"install.md#talk-to-it":                 1,
		"install.md#lose-a-machine":             2,
		"connect.md#run-a-front-port-beside-it": 0,
		"connect.md#give-it-a-user":             1,
		"watch.md#from-a-shell":                 1,
		"watch.md#slow-commands-and-large-keys": 1,
		"operate.md#change-a-setting":           1,
		"operate.md#back-up":                    2,
		"repair.md#all-machines-are-gone":       1,
		"operate.md#upgrade":                    1,
	},
	"testenv/e2e.TestFirstFiveMinutes":                      {"choose.md#try-it-on-one-machine": 1},
	"testenv/installed.TestRoleChangesVariables":            {"operate.md#change-a-password": 0},
	"testenv/installed.TestRoleReplacesMachines":            {"tasks.md#other-deployment-tools": 0},
	"testenv/installed.TestRoleShardsARunningFleet":         {"operate.md#add-shards": 0},
	"testenv/installed.TestRoleChecksAndRenewsCertificates": {"operate.md#renew-a-certificate": 0},
	"testenv/installed.TestChartUnderFaults":                {"kubernetes.md#kubernetes": 1},
	"testenv/installed.TestChartRefusesAChangeOfStorage":    {"kubernetes.md#larger-volumes": 1},
	"testenv/installed.TestChartRestoresABackupWithTLS":     {"kubernetes.md#back-up-and-restore": 2},
	"testenv/ha.TestArchiveUndoesAFlushAndIsForgotten":      {"archive.md#the-archive": 1},
	"testenv/installed.TestChartArchives":                   {"kubernetes.md#the-archive": 1},
	"testenv/ha.TestMoveInAndBack": {
		"move.md#follow-the-old-server": 0,
		"move.md#move-the-applications": 0,
		"move.md#cut-over":              2,
		"move.md#go-back":               1,
		"migration.md#into-a-new-fleet": 0,
	},
	"testenv/ha.TestThreeCopiesBecomeTwoAndThreeAgain":         {"tasks.md#from-three-copies-to-two": 3},
	"testenv/ha.TestAbandonAMove":                              {"move.md#abandon-the-move": 0},
	"testenv/ha.TestTheOldServerStaysOutAfterTheMove":          {"move.md#end-the-move": 0},
	"testenv/ha.TestCheckJudgesTheCutOverWhileTheFleetFollows": {"tasks.md#rehearse-a-move": 0},
	"testenv/ha.TestCutOverRefusals":                           {"move.md#if-the-old-server-is-stopped": 0},
	"testenv/ha.TestLoneServerMovesToANewAddress":              {"pair.md#a-new-address": 0},
	"testenv/ha.TestPairAndTheLastRelease":                     {"pair.md#the-way-back": 0},
	"testenv/interop.TestTools":                                {"migration.md#what-can-be-read": 1},
	"testenv/interop.TestMigrationFromRedis":                   {"migration.md#one-server-of-redis-or-valkey": 0},
	"testenv/interop.TestRollingUpgrade":                       {"migration.md#a-fleet-with-sentinels": 0},
	"testenv/interop.TestClusterChangesServerNodeByNode":       {"migration.md#a-cluster-node-by-node": 0},
	"testenv/interop.TestDowngrade":                            {"migration.md#the-way-back": 0},
	"testenv/interop.TestClusterTools":                         {"cluster.md#setting-one-up": 1},
	"testenv/monitoring.TestServerChecks":                      {"monitoring.md#monitoring": 1},
}

// notRun has the sections that only look like recipes: they describe the product.
var notRun = sections{
	"strict-cluster.md#strict-clusters":     0,
	"strict-cluster.md#clients":             0,
	"strict-cluster.md#promises":            0,
	"strict-cluster.md#members":             0,
	"strict-cluster.md#limits":              0,
	"sentinel.md#which-replica-is-promoted": 0,
	"sentinel.md#crash-evidence":            0,
}

// recipePages are those on which every section counts as a recipe. On others, see [section.instructs].
var recipePages = []string{"tasks.md", "strict-cluster.md"}

// referencePages have no recipes for operators.
var referencePages = []string{"aggregate.md", "commands.md", "compat.md", "cores.md", "modules.md", "search.md"}
