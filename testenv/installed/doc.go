// Package installed tries what users install: packages and the Ansible role, on Debian systems that run systemd in a
// container, and the container image and the Helm chart. Its tests carry the build tag dist and run by
// `make dist-test`, as root and with a Docker engine.
// They make a Debian system with debootstrap once, and keep it as the image valkey-test-<suite>.
package installed
