//go:build dist

package installed

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv/ha"

	"github.com/redis/go-redis/v9"
)

// secretMark is in every password of these tests, so that one search finds any of them.
const secretMark = "s3cr3t"

// variables are the role's variables that the tests set.
type variables struct {
	Packages         string            `json:"valkey_packages"`
	Password         string            `json:"valkey_password"`
	SentinelPassword string            `json:"valkey_sentinel_password"`
	ExactlyOnce      bool              `json:"valkey_exactly_once,omitempty"`
	Strict           bool              `json:"valkey_strict,omitempty"`
	Cluster          bool              `json:"valkey_cluster,omitempty"`
	Shards           int               `json:"valkey_shards,omitempty"`
	ReplicateACL     bool              `json:"valkey_replicate_acl"`
	Modules          []string          `json:"valkey_modules,omitempty"`
	TLS              bool              `json:"valkey_tls"`
	CA               string            `json:"valkey_tls_ca,omitempty"`
	Cert             string            `json:"valkey_tls_cert,omitempty"`
	Key              string            `json:"valkey_tls_key,omitempty"`
	Config           map[string]string `json:"valkey_config,omitempty"`
	PrimaryConfig    map[string]string `json:"valkey_primary_config,omitempty"`
	FrontPort        int               `json:"valkey_front_port,omitempty"`
	Archive          string            `json:"valkey_archive,omitempty"`
	ArchiveVariables map[string]string `json:"valkey_archive_environment,omitempty"`
	ArchiveRecipient string            `json:"valkey_archive_recipient,omitempty"`
	BackupSchedule   string            `json:"valkey_backup_schedule"`
	BackupCommand    string            `json:"valkey_backup_command"`
	PointInTime      int               `json:"valkey_point_in_time_seconds,omitempty"`
	MoveFrom         string            `json:"valkey_move_from,omitempty"`
	WaitSeconds      int               `json:"valkey_wait_seconds,omitempty"`
}

// host is a machine that Ansible reaches by ssh.
type host struct {
	machine
	address string
}

func (h host) name() string { return fmt.Sprintf("vm-%.6s.fleet.test", h.id) }

// site is an inventory with its machines.
type site struct {
	t            *testing.T
	dir, network string
	hosts        []host
	applications []*applicationHost
	vars         variables
	playbook     string
	// named makes the inventory give each host its name as valkey_address.
	named bool
	// tieBreaker is the id of the host that has valkey_tie_breaker, if any.
	tieBreaker string
	// password, sentinelPassword and tls are what clients use. The passwords differ from vars after a manual rotation.
	password, sentinelPassword string
	tls                        *tls.Config
}

const (
	sshImage  = "valkey-test-bookworm-ssh"
	playbook  = "../../dist/ansible/fleet.yaml"
	frontUnit = "valkey-sentinel-front@mymaster"
)

// newSite boots three machines that have none of our packages.
func newSite(t *testing.T) *site {
	t.Helper()
	needDocker(t)
	needPrograms(t, "ansible-playbook", "ssh", "ssh-keygen", "dpkg-deb")
	makeRoot(t, "bookworm", sshImage, "openssh-server", "python3")
	s := &site{t: t, dir: t.TempDir(), network: newNetwork(t), playbook: playbook}
	s.password, s.sentinelPassword = secretMark+` "a' \b #é$x`, secretMark+"-sentinel"
	debs, err := filepath.Abs(packages)
	if err != nil {
		t.Fatal(err)
	}
	s.vars = variables{Packages: debs, Password: s.password, SentinelPassword: s.sentinelPassword}
	local(t, `ssh-keygen -q -t ed25519 -N '' -f "$0/key"`, s.dir)
	for range 3 {
		s.hosts = append(s.hosts, s.boot())
	}
	return s
}

// local runs a script on this machine, with arguments from $0 on.
func local(t *testing.T, script string, args ...string) {
	t.Helper()
	if out, err := exec.Command("bash", append([]string{"-ec", script}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func (s *site) boot() host {
	s.t.Helper()
	// Data and votes get volumes, because a container's own file system may be a slow one in user space.
	m := bootImage(s.t, sshImage, s.network, "-v", "/etc", "-v", "/var/lib")
	local(s.t, `docker exec -i "$0" sh -c 'mkdir -p ~/.ssh; cat >~/.ssh/authorized_keys' <"$1/key.pub"`,
		m.id, s.dir)
	s.t.Cleanup(func() { checkJournal(m) })
	// Remove Ansible's ssh control sockets, since a connection to an earlier machine at this address may linger.
	local(s.t, `rm -rf "$0/cp"`, s.dir)
	return host{m, addressOf(s.t, m.id)}
}

// checkJournal checks that no password is in the systemd journal of a running machine, and shows the journal's end if
// the test has failed.
func checkJournal(m machine) {
	if !m.isOn() {
		return
	}
	m.want("journalctl --all | grep -c "+secretMark+" || true", "0")
	if m.t.Failed() {
		m.t.Log(m.run("journalctl -o cat -u 'valkey-*' -n 40 | tr '\\n' '|'"))
	}
}

func writeVariables[V variables | applicationVariables](t *testing.T, file string, vars V) {
	t.Helper()
	text, err := json.Marshal(vars)
	noError(t, err)
	noError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	noError(t, os.WriteFile(file, text, 0o600))
}

// play runs the example playbook at a verbosity that shows the tasks' arguments and results.
func (s *site) play(args ...string) (out string, err error) {
	s.t.Helper()
	inventory := "[valkey]\n"
	for _, h := range s.hosts {
		inventory += fmt.Sprintf("vm-%.6s ansible_host=%s ansible_user=root", h.id, h.address)
		if s.named {
			inventory += " valkey_address=" + h.name()
		}
		if h.id == s.tieBreaker {
			inventory += " valkey_tie_breaker=true"
		}
		inventory += "\n"
	}
	for _, a := range s.applications {
		inventory += fmt.Sprintf("[valkey_applications]\nvm-%.6s ansible_host=%s ansible_user=root\n", a.id, a.address)
		writeVariables(s.t, fmt.Sprintf("%s/host_vars/vm-%.6s.json", s.dir, a.id), a.vars)
	}
	writeVariables(s.t, s.dir+"/group_vars/valkey.json", s.vars)
	noError(s.t, os.WriteFile(s.dir+"/inventory", []byte(inventory), 0o600))
	cmd := exec.Command("ansible-playbook", append(args, "-vvv", "--diff", "-i", s.dir+"/inventory",
		"--private-key", s.dir+"/key", s.playbook)...)
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "ANSIBLE_HOME="+s.dir, "ANSIBLE_HOST_KEY_CHECKING=no",
		"ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3", "ANSIBLE_TIMEOUT=60",
		"ANSIBLE_SSH_CONTROL_PATH_DIR="+s.dir+"/cp",
		"ANSIBLE_SSH_ARGS=-o ControlMaster=auto -o ControlPersist=60s -o UserKnownHostsFile=/dev/null")
	text, err := cmd.CombinedOutput()
	if strings.Contains(string(text), secretMark) {
		s.t.Error("Ansible's output has a password")
	}
	return string(text), err
}

var (
	changedCount = regexp.MustCompile(`changed=[1-9]`)
	// noteworthy finds the lines of the output that say what ran, changed or failed.
	noteworthy = regexp.MustCompile(`(?m)^(TASK|changed:|fatal:|failed:|ERROR|vm-| *"(msg|stderr)": "[^"]).*$`)
)

func summary(out string) string { return strings.Join(noteworthy.FindAllString(out, -1), "\n") }

// apply runs the playbook, which must succeed, and must change something exactly if changes is true.
func (s *site) apply(what string, changes bool, args ...string) (out string) {
	s.t.Helper()
	out, err := s.play(args...)
	if err != nil || changedCount.MatchString(out) != changes {
		s.t.Fatalf("%s: the run should succeed with changes=%t: %v\n%s", what, changes, err, summary(out))
	}
	return out
}

// refuses runs the playbook, which must fail with a message that contains cause.
func (s *site) refuses(cause string, args ...string) {
	s.t.Helper()
	if out, err := s.play(args...); err == nil || !strings.Contains(summary(out), cause) {
		s.t.Fatalf("the run should fail with %q: %v\n%s", cause, err, summary(out))
	}
}

func (s *site) sentinels() (addresses []string) {
	for _, h := range s.hosts {
		addresses = append(addresses, h.address+":26379")
	}
	return addresses
}

// client returns a client that finds the primary through the sentinels.
func (s *site) client() *redis.Client {
	o := new(ha.Fleet).FailoverOptions()
	o.SentinelAddrs = s.sentinels()
	o.Password = s.password
	o.SentinelPassword = s.sentinelPassword
	o.TLSConfig = s.tls
	if s.named {
		o.Dialer = dialByName(slices.Clone(s.hosts), s.tls)
	}
	return redis.NewFailoverClient(o)
}

// dialByName checks a server's certificate against the host that the sentinels have named, as most libraries do.
func dialByName(hosts []host, trust *tls.Config) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		dialer := tls.Dialer{Config: trust.Clone()}
		if name, isServer := strings.CutSuffix(address, ":6379"); isServer {
			dialer.Config.ServerName = name
		}
		for _, h := range hosts {
			address = strings.Replace(address, h.name(), h.address, 1)
		}
		return dialer.DialContext(ctx, network, address)
	}
}

// ask sends a command to a host's server, or to its sentinel if the command is SENTINEL.
func (s *site) ask(h host, command ...any) string {
	options := &redis.Options{Addr: h.address + ":6379", Password: s.password, TLSConfig: s.tls}
	if command[0] == "sentinel" {
		options.Addr, options.Password = h.address+":26379", s.sentinelPassword
	}
	return askOnce(s.t, options, command...)
}

// askFront sends a command to a host's front port.
func (s *site) askFront(h host, command ...any) string {
	address := net.JoinHostPort(h.address, strconv.Itoa(s.vars.FrontPort))
	return askOnce(s.t, &redis.Options{Addr: address, Password: s.password, TLSConfig: s.tls}, command...)
}

// wantOnAll checks that every host's reply to command contains want.
func (s *site) wantOnAll(want string, command ...any) {
	s.t.Helper()
	for _, h := range s.hosts {
		if got := s.ask(h, command...); !strings.Contains(got, want) {
			s.t.Errorf("%v at %s: %q lacks %q", command, h.address, got, want)
		}
	}
}

// primary returns the index of the host whose server is a primary, of which there must be one.
func (s *site) primary() int {
	s.t.Helper()
	var found []int
	for i, h := range s.hosts {
		if strings.HasPrefix(s.ask(h, "role"), "[master") {
			found = append(found, i)
		}
	}
	if len(found) != 1 {
		s.t.Fatalf("the primaries are the hosts %v", found)
	}
	return found[0]
}

// task runs a task of valkey-cli on the first host, with more variables in its environment.
func (s *site) task(words string, env ...string) {
	s.t.Helper()
	args := []string{"exec"}
	for _, variable := range append(env, "VALKEYCLI_AUTH="+s.password, "VALKEYCLI_SENTINEL_AUTH="+s.sentinelPassword) {
		args = append(args, "-e", variable)
	}
	args = append(args, s.hosts[0].id, "valkey-cli", "--sentinel", strings.Join(s.sentinels(), ","))
	if s.tls != nil {
		args = append(args, "--tls", "--cacert", "/etc/valkey/tls/ca.crt")
	}
	docker(s.t, append(args, strings.Fields(words)...)...)
}
