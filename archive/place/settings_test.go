package place_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"valkey/archive/place"
	"valkey/testenv/fakes3"
)

func write(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestOpenNamesTheCauseAndNoSecret(t *testing.T) {
	setEnv(t)
	refuses := func(address string, options place.S3Options, cause string) {
		t.Helper()
		_, err := place.Open(address, options)
		wantError(t, err, cause)
		if strings.Contains(fmt.Sprint(err), "hush") {
			t.Errorf("the secret is in %q", err)
		}
	}
	for address, cause := range map[string]string{
		"":                        "must be a folder or s3://",
		"s3:/bucket":              "must be a folder or s3://",
		"gs://key:hush@bucket":    "gs:// is not supported",
		"s3:///prefix":            "no bucket",
		"s3://b/prefix":           "not a valid name for a bucket",
		"s3://bucket/../a":        "not a valid prefix",
		"s3://key:hush/2@bucket":  "must not contain credentials",
		"s3://bucket?secret=hush": "--s3-endpoint",
		"s3://localhost:9000/a":   "--s3-endpoint",
		"s3://bucket":             "no credentials",
		"s3//bucket":              "looks like a bucket",
		"b.s3.amazonaws.com/a":    "looks like a bucket",
		"nas:/export":             "another machine",
		"root@nas:archive":        "another machine",
		"//nas/share":             "another machine",
		`\\nas\share`:             "another machine",
		"$HOME/archive":           "a shell",
		"~other/archive":          "a shell",
	} {
		refuses(address, place.S3Options{}, cause)
	}
	for cause, options := range map[string]place.S3Options{
		"must be https://":             {Endpoint: "ftp://localhost:9000"},
		"path, virtual or auto":        {Addressing: "dns", CredentialsFile: write(t, fakes3.Credentials)},
		"no aws_secret_access_key":     {CredentialsFile: write(t, "[default]\naws_access_key_id = hush")},
		"one of [shop]":                {CredentialsFile: write(t, "[shop]\naws_access_key_id = hush")},
		"without a path":               {Endpoint: "http://localhost/bucket"},
		"must not contain credentials": {Endpoint: "http://key:hush@localhost"},
		"no such file":                 {CredentialsFile: "missing"},
		"needs a section [default]":    {CredentialsFile: write(t, "hush\n")},
		"either":                       {CredentialsFile: "file", UsesInstance: true},
	} {
		refuses("s3://bucket", options, cause)
	}
	refuses("bucket/prefix", place.S3Options{Region: "north"}, "is a folder")
}

func TestAddressingPutsTheBucketIntoTheHostOrThePath(t *testing.T) {
	for addressing, want := range map[string]string{
		"": "s3.test/bucket/a/b", "path": "s3.test/bucket/a/b", "Virtual": "bucket.s3.test/a/b",
	} {
		setEnv(t, "AWS_ENDPOINT_URL=s3.test", "AWS_REGION=north", "AWS_ACCESS_KEY_ID=key", "AWS_SECRET_ACCESS_KEY=x",
			"AWS_S3_ADDRESSING_STYLE="+addressing)
		got, err := place.URLOf(t.Context(), open(t, "s3://bucket/a"), "b")
		must(t, err)
		if got.Host+got.Path != want {
			t.Errorf("the addressing %q gives %s", addressing, got)
		}
	}
}

// echoSignature refuses each request with its signature, which names the key and the region.
var echoSignature = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	http.Error(w, r.Header.Get("Authorization"), http.StatusBadRequest)
})

func wantSignature(t *testing.T, p place.Place, part string) {
	t.Helper()
	wantError(t, p.Put(t.Context(), "a", section(nil)), part)
}

func TestVariablesAndARotatedFile(t *testing.T) {
	service := httptest.NewTLSServer(echoSignature)
	defer service.Close()
	const profile = "[shop]\naws_secret_access_key = x\naws_access_key_id = "
	file := write(t, profile+"old")
	setEnv(t, "AWS_ENDPOINT_URL="+service.URL, "AWS_REGION=north", "AWS_PROFILE=shop", "AWS_SHARED_CREDENTIALS_FILE="+file)
	wantError(t, open(t, inBucket).Put(t.Context(), "a", section(nil)), "unknown authority")

	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw})
	t.Setenv("AWS_CA_BUNDLE", write(t, string(authority)))
	p := open(t, inBucket)
	wantSignature(t, p, "/north/s3/")
	wantSignature(t, p, "Credential=old/")
	must(t, os.WriteFile(file, []byte(profile+"new"), 0o600))
	wantSignature(t, p, "Credential=new/")
}

func TestCredentialsAsPeopleWriteThem(t *testing.T) {
	service := httptest.NewServer(echoSignature)
	defer service.Close()
	for _, text := range []string{
		"[default]\nAWS_ACCESS_KEY_ID = key\nAWS_SECRET_ACCESS_KEY = x\n",
		"[default]\naws_access_key_id = key # new\naws_secret_access_key = x\n\n[old]\nrotated in March\n",
		"export AWS_ACCESS_KEY_ID='key'\nexport AWS_SECRET_ACCESS_KEY=\"x\"\n",
		"\ufeff[Default]\r\naws_access_key_id=key\r\naws_secret_access_key=x\r\n",
	} {
		setEnv(t, "AWS_ENDPOINT_URL="+service.URL, "AWS_REGION=north", "AWS_SHARED_CREDENTIALS_FILE="+write(t, text))
		wantSignature(t, open(t, inBucket), "Credential=key/")
	}
}

func TestOddFolders(t *testing.T) {
	here, home := t.TempDir(), t.TempDir()
	t.Chdir(here)
	t.Setenv("HOME", home)
	prepare(t, open(t, "./nas:/export"))
	for address, want := range map[string]string{
		"~/a": home + "/a", "a/b:c": here + "/a/b:c", "/" + home: home, "nas:/export": here + "/nas:/export",
	} {
		p := open(t, address)
		if doubt := place.Doubt(p, address); p.String() != want || (doubt != "") != (address == "nas:/export") {
			t.Errorf("%s is %s, with the warning %q", address, p, doubt)
		}
	}
}

func TestInstanceCredentialsNeedTheirOption(t *testing.T) {
	var requests atomic.Int64
	metadata := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if !strings.HasSuffix(r.URL.Path, "/role") {
			fmt.Fprint(w, "role")
			return
		}
		fmt.Fprint(w, `{"Code": "Success", "AccessKeyId": "machine", "SecretAccessKey": "x"}`)
	}))
	defer metadata.Close()
	service := httptest.NewServer(echoSignature)
	defer service.Close()
	setEnv(t, "AWS_ENDPOINT_URL="+service.URL, "AWS_EC2_METADATA_SERVICE_ENDPOINT="+metadata.URL)

	_, err := place.Open(inBucket, place.S3Options{})
	wantError(t, err, "--s3-instance-credentials")
	p, err := place.Open(inBucket, place.S3Options{UsesInstance: true})
	must(t, err)
	if requests.Load() != 0 {
		t.Error("Open has asked for credentials")
	}
	wantSignature(t, p, "Credential=machine/")
}
