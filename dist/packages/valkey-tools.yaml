name: valkey-tools
arch: ${ARCH}
version: ${VERSION}
version_schema: none
release: ""
section: database
priority: optional
maintainer: ${MAINTAINER}
homepage: ${HOMEPAGE}
license: BSD-3-Clause
description: |
  Client and tools of an in-memory data store, compatible with Valkey
  valkey-cli talks to a server, valkey-benchmark measures how fast it answers,
  valkey-check-rdb and valkey-check-aof examine its files. The package also has
  the user that valkey-server and valkey-sentinel run as.
contents:
  - {src: bin/packages/stage/valkey-tools, dst: /, type: tree}
overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers | systemd-sysusers]
    scripts: {postinstall: dist/packages/tools.postinst, postremove: dist/packages/tools.postrm}
  rpm:
    depends: [systemd]
    conflicts: [valkey]
    scripts: {postinstall: bin/packages/stage/valkey-tools.post}
