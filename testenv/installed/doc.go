// Package installed tests what users install: the packages and the Ansible role, on Debian systems that run systemd in
// a container, and the container image and the Helm chart. Its tests carry the build tag dist and are run by `make
// dist-test`, as root and with Docker. They build a Debian system with debootstrap once, and keep it as the image
// valkey-test-<suite>.
//
// # Trials under faults
//
// `make bench-faults` runs the long forms of the tests TestRoleUnder*, and keeps the nodes' logs in .logs. Each fails
// on any error, loss or double. ONLY chooses among them:
//
//   - Faults has 100 single faults, and allows a pause of 1,500 ms, or 300 ms after a kill.
//   - QuickFaults has 30, with a recovery time of 800 ms and clients that repeat after 1 s.
//   - HeavyWork has no fault, and allows no failover and no second full sync. Its delay comes from a relay between TUN
//     devices, since not every kernel has netem. Replaced AOFs may take most of the free disk until it ends.
//   - Absences measures how long a returning server needs to be in sync.
//
// go-redis and redis-py each have a counter and a queue, with up to 100 calls a second on each, and Sidekiq and Celery
// run 20 jobs a second. All use one machine's front port, and only their own reports count. A pause lasts from the
// start of a call to its reply, or to the arrival of its item or job. It is not judged if the machine has stalled.
//
// A fault kills or freezes the primary, a replica or the leading sentinel, or cuts its machine off, though never the
// clients' machine. Or a firewall drops open connections. Each fault hits a whole fleet, and outlasts both the recovery
// time and the pause. The victim's return counts too.
//
// SEED changes the order after the first round, and ARGS takes -faults, -quick-faults, -kinds, -minutes and -megabytes.
// With -control the fleet has only strict mode and a front port, and fails. `make dist-test` has each fault once on the
// role and on the chart, and holds a kill only to the recovery time.
package installed
