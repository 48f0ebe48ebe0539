# Linters in alphabetical order; none by default. Each exclusion carries its reason. What a linter cannot know
# (floors, gates, documents) is a Go test in tools/tidy and needs no tool.
version: "2"

run:
  # From netgo on these are the Makefile's, so that lint shares the build cache. `make lint` checks image in a second run.
  build-tags: [compat, dist, e2e, netgo, osusergo, nethttpomithttp2, urfave_cli_no_docs, urfave_cli_no_suggest]

linters:
  default: none
  enable:
    - bidichk
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - gochecknoinits
    - godox
    - govet
    - ineffassign
    - lll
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
      rules:
        modules: # every module that we lean on, and what for; see docs/adr/0006-dependencies.md
          list-mode: strict
          allow:
            - $gostd
            - go/ # $gostd loses this folder once a module's name begins with "go."
            - valkey/
            - filippo.io/age # encrypts archives
            - github.com/anishathalye/porcupine # checks histories
            - github.com/blevesearch/snowballstem # stems words
            - github.com/chromedp # drives a browser for the sentinel's page
            - github.com/cockroachdb/datadriven # scripts as tests
            - github.com/HdrHistogram # keeps latencies as Valkey's tool does
            - github.com/itchyny/timefmt-go # strftime and strptime
            - github.com/johannesboyne/gofakes3 # plays S3
            - github.com/klauspost/compress # Zstandard
            - github.com/minio/minio-go # the client of S3
            - github.com/ory/dockertest # fleets in containers
            - github.com/pierrec/lz4 # the frames of LZ4
            - github.com/redis/go-redis # plays a client
            - github.com/rivo/uniseg # finds characters and their widths
            - github.com/RoaringBitmap/roaring # sets of documents
            - github.com/rs/zerolog # the log
            - github.com/urfave/cli # command lines
            - github.com/valkey-io/valkey-go # plays a client that follows sentinels
            - github.com/VictoriaMetrics/metrics # Prometheus' text format
            - github.com/xdg-go/scram # the password proof between sentinels
            - github.com/youmark/pkcs8 # opens keys that have a passphrase
            - github.com/zeebo/xxh3 # the hash of DIGEST and IDMPAUTO
            - go.etcd.io/raft # consensus
            - go.uber.org/goleak # finds goroutines that were left
            - golang.org/x/sys # system calls that package syscall lacks
            - golang.org/x/text # Unicode's case folding
            - google.golang.org/protobuf # the form of raft's messages
            - go.yaml.in/yaml/v3 # reads the chart's values in a test
            - gotest.tools/gotestsum # collects the results of go test
          deny:
            - pkg: log$
              desc: a logger is passed in (zerolog)
            - pkg: math/rand$
              desc: math/rand/v2 with a seed that the caller gives
        archive:
          files: ["!${config-path}/{archive,testenv}/**", "!${config-path}/cmd/valkey-archive/**"]
          deny:
            - {pkg: filippo.io/age, desc: only valkey-archive links it}
            - {pkg: github.com/minio/minio-go, desc: only valkey-archive links it}
        commandline:
          files: ["!${config-path}/cmd/**"]
          deny:
            - pkg: github.com/urfave/cli
              desc: only the mains use it; the tools have their own grammars
        consensus:
          files: ["!${config-path}/quorum/**"]
          deny:
            - pkg: go.etcd.io/raft
              desc: the log has one owner, package quorum
            - pkg: google.golang.org/protobuf
              desc: only raft's messages have that form
        logger:
          files:
            - "!$test"
            - "!${config-path}/cmd/**"
            - "!${config-path}/frontend/{netloop,shell}/**"
            - "!${config-path}/{quorum,sentinel,server}/*.go"
            - "!${config-path}/frontport/**"
            - "!${config-path}/archive/follow/**"
          deny:
            - pkg: github.com/rs/zerolog
              desc: only the shells log; pure floors return what happened
        testing:
          files: ["!$test", "!${config-path}/{testenv,tools}/**"]
          deny:
            - {pkg: github.com/anishathalye/porcupine, desc: it serves tests}
            - {pkg: github.com/chromedp, desc: it serves tests}
            - {pkg: github.com/cockroachdb/datadriven, desc: it serves tests}
            - {pkg: github.com/johannesboyne/gofakes3, desc: it serves tests}
            - {pkg: github.com/ory/dockertest, desc: it serves tests}
            - {pkg: github.com/redis/go-redis, desc: it plays a client in tests and demos}
            - {pkg: github.com/valkey-io/valkey-go, desc: it plays a client in tests and demos}
            - {pkg: go.uber.org/goleak, desc: it serves tests}
            - {pkg: gotest.tools/gotestsum, desc: it serves tests}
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
        - pattern: ^time\.Sleep$
          msg: a test polls with testenv.Eventually, or uses testing/synctest
    godox:
      keywords: [FIXME, HACK, TODO, XXX]
    govet:
      enable: [nilness]
    lll:
      line-length: 120
      tab-width: 1
    modernize:
      disable:
        - embedlit # A literal that names its embedded types shows which part each field belongs to.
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
      # (tcp-keepalive is TcpKeepalive). ST1000, ST1020-22: revive checks comments. QF: matters of taste.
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
        text: only mains print
      # the product may sleep
      - path-except: (_test\.go$|^testenv/|^tools/)
        linters: [forbidigo]
        text: time\.Sleep
      # these tests sleep in the virtual time of testing/synctest
      - path: ^quorum/(group|silence|versions)_test\.go$
        linters: [forbidigo]
        text: time\.Sleep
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
