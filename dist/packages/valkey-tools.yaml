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
  valkey-check-rdb and valkey-check-aof examine its files. valkey-archive keeps
  a fleet's writes in a folder or in S3. The package also has the user that the
  services run as.
contents:
  - {src: bin/packages/stage/valkey-tools, dst: /, type: tree}
overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers | systemd-sysusers]
    suggests: [ca-certificates]
    scripts:
      postinstall: dist/packages/tools.postinst
      preremove: dist/packages/tools.prerm
      postremove: dist/packages/tools.postrm
  rpm:
    depends: [systemd]
    conflicts: [valkey]
    scripts: {postinstall: bin/packages/stage/valkey-tools.post, preremove: bin/packages/stage/valkey-tools.preun}
