package place_test

import (
	"flag"
	"os/exec"
	"testing"

	"valkey/testenv"
)

var withSwift = flag.Bool("swift", false, "also test against Debian's python3-swift")

// TestContractOfSwift uses a real service, which checks signatures, checksums and the sizes of parts.
func TestContractOfSwift(t *testing.T) {
	if !*withSwift {
		t.Skip("SKIPPED: only `make swift` runs a real S3 service")
	}
	const python = "/usr/bin/python3"
	if exec.Command(python, "-c", "import swift").Run() != nil {
		t.Skip("SKIPPED: python3-swift is not installed")
	}
	port, err := testenv.FreePort()
	must(t, err)
	swift := testenv.Spawn(t, exec.Command(python, "testdata/serveswift.py", t.TempDir(), port))
	setEnv(t, "AWS_ENDPOINT_URL=http://127.0.0.1:"+port, "AWS_ACCESS_KEY_ID=test:tester", "AWS_SECRET_ACCESS_KEY=testing")
	must(t, testenv.Poll(t.Context(), testenv.Patience, func() error {
		if !swift.Running() {
			t.Fatal("Swift has ended")
		}
		_, err := open(t, inBucket).Prepare(t.Context())
		return err
	}))

	checkContract(t, inBucket)
	checkManyObjects(t, open(t, inBucket+"many"))
	checkFolders(t, open(t, inBucket+"a b+c%d/é"))

	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	_, err = open(t, inBucket).Prepare(t.Context())
	wantError(t, err, "SignatureDoesNotMatch")
}
