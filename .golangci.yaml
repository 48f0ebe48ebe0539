# Linters in alphabetical order; none by default. Each exclusion carries its reason. What a linter cannot know
# (floors, sizes, documents) is a Go test in tools/tidy and needs no tool.
version: "2"

run:
  timeout: 15m
  build-tags: [compat, dist, e2e] # image replaces a file, so `make lint` checks it in a second run

linters:
  default: none
  enable:
    - bidichk
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - govet
    - ineffassign
    - misspell
    - modernize
    - nolintlint
    - revive
    - staticcheck
    - thelper
    - unconvert
    - unparam
    - unused
    - usetesting
    - zerologlint

  settings:
    depguard:
      rules: # the same table as tools/tidy's, so that an editor shows a wrong import at once
        logger:
          files: ["!**/frontend/netloop/**", "!**/frontend/shell/**", "!**/server/*.go", "!**/quorum/*.go", "!**/sentinel/*.go", "!**/sentinel/front/**", "!**/cmd/**", "!**/testenv/**"]
          deny:
            - pkg: github.com/rs/zerolog
              desc: only the shells log; pure floors return what happened
        commandline:
          files: ["!**/cmd/**"]
          deny:
            - pkg: github.com/urfave/cli
              desc: only the mains know a command line
        log:
          deny:
            - pkg: log$
              desc: a logger is passed in (zerolog)
            - pkg: math/rand$
              desc: math/rand/v2 with a seed that the caller gives
    errcheck:
      exclude-functions: # a close after which nothing is promised
        - (net.Conn).Close
        - (net.Listener).Close
        - (*os.File).Close
    exhaustive:
      # Only where a switch asks for it with //exhaustive:enforce: over states. Most switches pick a few values on purpose.
      explicit-exhaustive: true
      default-signifies-exhaustive: true
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^(fmt\.Print.*|print|println)$
          msg: only mains print, to a writer that they name
    govet:
      enable: [nilness]
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: error-naming
        - name: exported
        - name: package-comments
        - name: receiver-naming
    staticcheck:
      # ST1003: field and constant names follow Valkey's own words, so that a directive is found by its name
      # (tcp-keepalive is TcpKeepalive). ST1000, ST1020-22: tools/tidy and revive check comments. QF: matters of taste.
      checks: [all, -ST1000, -ST1003, -ST1020, -ST1021, -ST1022, "-QF*"]

    thelper:
      # A helper may take testing.TB under the name t, and a test body passed to t.Run is no helper.
      tb: {name: false, first: true, begin: true}
      test: {begin: false, first: true, name: true}
      benchmark: {begin: false}
      fuzz: {begin: false}

  exclusions:
    generated: strict
    rules:
      # a test may drop the error of a clean-up: what it checks is asserted elsewhere
      - path: _test\.go$
        linters: [errcheck]
        source: (Close|Remove|RemoveAll|Fprint.*)\(
      # mains and tools of the Makefile talk to a person
      - path: (^cmd/|^tools/(bench|benchha|fleet)/|^testenv/(chaos|crossings|mutants)/|/gen/)
        linters: [forbidigo]
      # what a program says to a person is said once: an error of that has no other place to go
      - path: (^cli/|^cmd/|^testenv/|^tools/)
        linters: [errcheck]
        source: fmt\.Fprint
      # a handler keeps the signature that the table asks for, also when it never fails
      - path: ^server/(engine|commands|modhost)/
        linters: [unparam]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
