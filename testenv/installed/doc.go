// Package installed tests what users install: the packages and the Ansible role, on Debian systems that run systemd in
// a container, and the container image and the Helm chart. Its tests carry the build tag dist and are run by `make
// dist-test`, as root and with Docker. They build a Debian system with debootstrap once, and keep it as the image
// valkey-test-<suite>.
package installed
