package lab

import (
	"archive/tar"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/ory/dockertest/v3"
	"github.com/ory/dockertest/v3/docker"
)

// ErrUnavailable says that this machine cannot run a lab.
var ErrUnavailable = errors.New("hosts with network faults are not available")

const (
	// label marks every Docker object that a lab creates, so that the remains of a killed run can be found.
	label = "valkey-chaos"
	// imagePrograms is where the image has its programs, as the project's own image does.
	imagePrograms = "/usr/local/bin"
	// subnetTries limits the attempts to create the network, since another user of Docker may take the free subnet first.
	subnetTries = 5
)

// Lab is a Docker network with hosts. It and its hosts must be used by only one goroutine, except for [Host.Dialer].
type Lab struct {
	docker *docker.Client
	// name is the name of the network, and the prefix of the containers' names.
	name     string
	dir      string
	image    string
	ownImage bool
	// network is the Docker id of the network.
	network string
	lastIP  netip.Addr
	hosts   []*Host
}

// Open makes the network. Each host gets a folder below dir. The caller must choose an image next, and Close the lab.
func Open(dir string) (*Lab, error) {
	pool, err := dockertest.NewPool("")
	if err == nil {
		err = pool.Client.Ping()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: no Docker engine answers: %w", ErrUnavailable, err)
	}
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("%w: only root may enter a container's network namespace", ErrUnavailable)
	}
	if _, err := exec.LookPath("nft"); err != nil {
		return nil, fmt.Errorf("%w: nft is missing; install nftables", ErrUnavailable)
	}
	l := &Lab{docker: pool.Client, name: label + "-" + strings.ToLower(rand.Text()[:8])}
	if l.dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	for range subnetTries {
		if err = l.createNetwork(); err == nil {
			return l, nil
		}
	}
	return nil, fmt.Errorf("create a network: %w", err)
}

// createNetwork creates a network with no route to the outside. Docker allows fixed addresses only in a subnet that the
// caller names, so a throwaway network is created first to find a free subnet.
func (l *Lab) createNetwork() error {
	options := docker.CreateNetworkOptions{Name: l.name, Driver: "bridge", Internal: true, Labels: l.labels()}
	trial, err := l.docker.CreateNetwork(options)
	if err != nil {
		return err
	}
	info, err := l.docker.NetworkInfo(trial.ID)
	if err := errors.Join(err, l.docker.RemoveNetwork(trial.ID)); err != nil {
		return err
	}
	if len(info.IPAM.Config) == 0 {
		return errors.New("the engine chose no subnet")
	}
	subnet, err := netip.ParsePrefix(info.IPAM.Config[0].Subnet)
	if err != nil {
		return err
	}
	options.IPAM = &docker.IPAMOptions{Driver: "default", Config: []docker.IPAMConfig{{Subnet: subnet.String()}}}
	network, err := l.docker.CreateNetwork(options)
	if err != nil {
		return err
	}
	l.network, l.lastIP = network.ID, subnet.Addr().Next() // The first address belongs to the gateway.
	return nil
}

func (l *Lab) labels() map[string]string { return map[string]string{label: l.name} }

// UseImage makes the hosts run an image that Docker already has.
func (l *Lab) UseImage(name string) error {
	if _, err := l.docker.InspectImage(name); err != nil {
		return fmt.Errorf("image %s: %w", name, err)
	}
	l.image = name
	return nil
}

// BuildImage builds an image that holds only the given static programs, and makes the hosts run it.
func (l *Lab) BuildImage(programs ...string) error {
	var context bytes.Buffer
	archive := tar.NewWriter(&context)
	files := map[string][]byte{
		"Dockerfile":          fmt.Appendf(nil, "FROM scratch\nCOPY programs/ %s/\n", imagePrograms),
		"programs/." + l.name: nil, // an image needs a file, and concurrent labs must not share a layer
	}
	for _, path := range programs {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		files["programs/"+filepath.Base(path)] = data
	}
	for name, data := range files {
		err := archive.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(data))})
		if err == nil {
			_, err = archive.Write(data)
		}
		if err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	err := l.docker.BuildImage(docker.BuildImageOptions{Name: l.name, InputStream: &context, OutputStream: io.Discard,
		RmTmpContainer: true, ForceRmTmpContainer: true})
	if err != nil {
		return fmt.Errorf("build the image: %w", err)
	}
	l.image, l.ownImage = l.name, true
	return nil
}

// Close removes the containers, the network and an image that the lab built. The hosts' folders stay.
func (l *Lab) Close() error {
	err := errors.Join(Each(l.hosts, (*Host).Kill), l.docker.RemoveNetwork(l.network))
	if l.ownImage {
		err = errors.Join(err, l.docker.RemoveImage(l.image))
	}
	return err
}
