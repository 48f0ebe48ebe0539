//go:build dist

package installed

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/fakes3"
)

const (
	archiveUnit = "valkey-archive@mymaster"
	// lastChain leaves only the names in the output of the task list, so that the last line has the newest.
	lastChain = ` | awk -F '[ :]+' '$2 == "chain" { print $3 }'`
)

// startS3 serves a bucket to the containers of a network, in which this machine has the first address.
func startS3(t *testing.T, network string) *fakes3.Server {
	t.Helper()
	subnet := docker(t, "network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", network)
	listener, err := net.Listen("tcp", netip.MustParsePrefix(subnet).Addr().Next().String()+":0")
	if err != nil {
		t.Fatal(err)
	}
	return fakes3.Start(t, fakes3.Options{Listener: listener})
}

func variablesFor(service *fakes3.Server) map[string]string {
	return map[string]string{
		"AWS_ENDPOINT_URL": service.URL, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": secretMark + "/+",
	}
}

var newestTime = regexp.MustCompile(`archive_newest_time:(\d+)`)

// awaitArchived waits until the INFO that info returns has the present second as restorable, and returns that second.
func awaitArchived(t *testing.T, info func() string) string {
	t.Helper()
	now := time.Now().Unix()
	await(t, time.Minute, "the archive reaches the present", func() bool {
		found := newestTime.FindStringSubmatch(info())
		if found == nil {
			return false
		}
		newest, err := strconv.ParseInt(found[1], 10, 64)
		return err == nil && newest >= now
	})
	return strconv.FormatInt(now, 10)
}

func wantNoArchive(t *testing.T, info string) {
	t.Helper()
	if !strings.Contains(info, "role:master") || newestTime.MatchString(info) {
		t.Errorf("the primary should know of no archive:\n%s", info)
	}
}

func (s *site) replicationInfo() string { return s.ask(s.hosts[s.primary()], "info", "replication") }

// wantRestorable deletes a key, and has a machine bring it back from the archive.
func (s *site) wantRestorable(value string) {
	s.t.Helper()
	primary := s.hosts[s.primary()]
	s.ask(primary, "set", "kept", value)
	second := awaitArchived(s.t, s.replicationInfo)
	wantTexts(s.t, s.ask(primary, "del", "kept"), "1")
	s.hosts[1].run("cd $(mktemp -d); fleet-archive restore --yes --keys kept --at " + second)
	wantTexts(s.t, s.ask(primary, "get", "kept"), value)
}

// withoutArchiver copies the packages from $0 to $1 as another version, without the files that release 0.7.0 lacks.
const withoutArchiver = repack + `
find "$1/valkey-tools" -name '*valkey-archive*' -delete
dpkg-deb -Znone -b "$1/valkey-tools" "$1"`

// startsAfterALateMount puts the archive's folder on a mount that fails when the archiver starts, and works later.
func (s *site) startsAfterALateMount(h host) {
	s.t.Helper()
	const fstab = `/srv/late /var/lib/our\040archive none bind,nofail,x-systemd.requires=file-server.service`
	h.run(`systemctl stop ` + archiveUnit + `; mv '/var/lib/our archive' /srv/late; mkdir '/var/lib/our archive'
printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=test -e /srv/up\n' \
	>/etc/systemd/system/file-server.service
printf '%s\n' '` + fstab + `' >>/etc/fstab; systemctl daemon-reload; ! systemctl start ` + archiveUnit)
	h.run("touch /srv/up")
	await(s.t, time.Minute, "the archiver runs", func() bool {
		return strings.TrimSpace(h.run("systemctl show -P SubState "+archiveUnit)) == "running"
	})
	h.want("mountpoint '/var/lib/our archive'", "/var/lib/our archive is a mountpoint")
}

func TestRoleArchives(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	ca.issue(testenv.Identity{Names: s.nameHosts()})
	s.useTLS(ca)
	s.vars.Archive = "bucket/prefix"
	s.vars.ArchiveVariables = variablesFor(startS3(t, s.network))
	s.refuses("valkey_archive needs valkey_strict")
	s.vars.Strict = true
	s.refuses("absolute path")
	s.vars.Archive = "s3://" + fakes3.Bucket + "/shop"
	l := beginLife(t, s)
	s.wantRestorable("in S3")
	s.refuses("no-such-option", "-e", "valkey_archive_options=--no-such-option")
	s.apply("a run with the former settings", false)
	s.vars.Archive = "s3://missing"
	s.refuses("NoSuchBucket", "-e", "valkey_wait_seconds=15")

	s.vars.Archive = "/var/lib/our archive"
	s.vars.Password = secretMark + "-new"
	if out := s.apply("a folder and a new password", true); !strings.Contains(out, "on this machine's own disk") {
		t.Error("the role does not warn of a folder that is not shared")
	}
	s.password = s.vars.Password
	l.use(s.client())
	s.wantOnAll("OK", "acl", "setuser", "default", "resetpass", ">"+s.password)
	l.failOver()
	s.wantRestorable("in a folder")
	s.startsAfterALateMount(s.hosts[1])

	s.vars.Archive = ""
	s.apply("switching off", true)
	wantNoArchive(t, s.replicationInfo())
	s.hosts[1].want("systemctl show -P ActiveState "+archiveUnit, "inactive")
	s.hosts[1].want("find /etc/valkey /etc/systemd /usr/local ! -type d -path '*archive*'", "")
	l.check("switching off")

	older := t.TempDir()
	local(t, withoutArchiver, s.vars.Packages, older)
	s.vars.Packages, s.vars.Archive = older, "/var/lib/archive"
	s.refuses("newer than release 0.7.0")
}

func TestChartRendersAnArchive(t *testing.T) {
	tools := buildChartTools(t)
	const folder = "exactlyOnce: true\narchive: {to: /archive/db, existingClaim: nfs, recipient: age1x, keep: 30d, " +
		"existingServiceAccount: keeper}"
	pod := tools.render(t, chartAuth+folder).find(t, "Deployment", "db-valkey-archive").Spec.Template
	// The network policy admits pods by the two labels.
	wantTexts(t, fmt.Sprint(pod), "app.kubernetes.io/instance:db", "app.kubernetes.io/name:valkey",
		"--keep 30d --recipient age1x", "{archive /archive}", "{nfs}")
	if out, _ := tools.template(chartAuth + folder); strings.Count(out, `serviceAccountName: "keeper"`) != 1 {
		t.Errorf("the archivers do not have their service account to themselves:\n%s", out)
	}
	for values, cause := range map[string]string{
		"archive: {to: /archive, existingClaim: nfs}": "needs strict",
		"strict: true\narchive: {to: /archive}":       "archive.existingClaim",
		"strict: true\narchive: {to: 's3://bucket'}":  "archive.existingSecret",
		"strict: true\narchive: {to: /data}":          "pattern",
	} {
		if out, err := tools.template(chartAuth + values); err == nil || !strings.Contains(out, cause) {
			t.Errorf("%s should be refused for %s: %v\n%s", values, cause, err, out)
		}
	}
}

// TestChartArchives restores one release's archive into another, and then switches it off.
func TestChartArchives(t *testing.T) {
	const page, strict, script = "docs/reference/kubernetes.md", "strict: true\n", "sh /config/archive.sh "
	tools, c := buildChartTools(t), newCluster(t)
	values := strings.Replace(documented(t, page, "archive: {"), "example-backups", fakes3.Bucket, 1)
	service := startS3(t, c.network)
	install := func(namespace string) (r release, primary *pod) {
		tools.namespace = namespace
		r = release{kube: c.newKube(t, namespace, tools.render(t, chartAuth+strict+values)), password: chartPassword}
		for name, value := range variablesFor(service) {
			r.put("Secret", "s3", name, value)
		}
		r.restart(r.pods...)
		primary = r.podsOf("server")[0]
		docker(t, "exec", primary.id, "sh", "/config/cli.sh", "wait-healthy")
		wantTexts(t, r.ask(primary, "set", "home", namespace), "OK")
		awaitArchived(t, func() string { return r.ask(primary, "info", "replication") })
		return r, primary
	}
	lost, _ := install("lost")
	chain := docker(t, "exec", lost.podsOf("archive")[0].id, "sh", "-c", script+"list"+lastChain)
	lost.remove()

	r, primary := install("new")
	for line := range strings.Lines(documented(t, page, script)) {
		_, command, _ := strings.Cut(strings.Replace(line, "--chain NAME", "--yes --chain "+chain, 1), " -- ")
		docker(t, "exec", r.podsOf("archive")[1].id, "sh", "-c", command)
	}
	wantTexts(t, r.ask(primary, "get", "home"), "lost")

	if replaced := r.update(tools.render(t, chartAuth+strict), func(*pod) {}); replaced != 0 {
		t.Errorf("switching the archive off has replaced %d pods", replaced)
	}
	docker(t, "exec", r.podsOf("sentinel")[0].id, "sh", "-c", script+"forget")
	wantNoArchive(t, r.ask(primary, "info", "replication"))
}
