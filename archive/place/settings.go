package place

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const credentialsAdvice = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --s3-credentials"

// openBucket opens "bucket/prefix". Its errors do not repeat an address that may contain a secret.
func openBucket(address string, o S3Options) (Place, error) {
	name, prefix, _ := strings.Cut(strings.TrimRight(address, "/"), "/")
	switch {
	case strings.ContainsAny(name, ":@") && strings.Contains(address, "@"):
		return nil, errors.New("the archive's address must not contain credentials: " + credentialsAdvice)
	case strings.Contains(name, ":"), strings.Contains(address, "?"):
		return nil, errors.New("the archive's address must be just s3://bucket/prefix: --s3-endpoint names the service")
	case name == "":
		return nil, errors.New("the archive's address has no bucket: write s3://bucket/prefix")
	case s3utils.CheckValidBucketName(name) != nil:
		return nil, fmt.Errorf("%q is not a valid name for a bucket", name)
	case prefix == "." || prefix != "" && !fs.ValidPath(prefix):
		return nil, fmt.Errorf("%q is not a valid prefix in a bucket", prefix)
	}
	if prefix != "" {
		prefix += "/"
	}
	endpoint, err := o.endpoint()
	if err != nil {
		return nil, err
	}
	provider, err := o.provider()
	if err != nil {
		return nil, err
	}
	transport, err := newTransport(os.Getenv("AWS_CA_BUNDLE"))
	if err != nil {
		return nil, err
	}
	lookup, err := o.lookup()
	if err != nil {
		return nil, err
	}
	b := &bucket{endpoint: endpoint, name: name, prefix: prefix, hedgeAfter: silenceMax, options: minio.Options{
		Creds:        credentials.New(provider),
		Secure:       endpoint.Scheme == "https",
		Transport:    listingCheck{transport},
		BucketLookup: lookup,
		// This counts attempts. The library would repeat a PUT without asking whether it had taken effect.
		MaxRetries: 1,
	}}
	return b, b.connect(cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")))
}

func (o S3Options) lookup() (minio.BucketLookupType, error) {
	switch given := cmp.Or(o.Addressing, os.Getenv("AWS_S3_ADDRESSING_STYLE")); strings.ToLower(given) {
	case "", "auto":
		return minio.BucketLookupAuto, nil
	case "path":
		return minio.BucketLookupPath, nil
	case "virtual":
		return minio.BucketLookupDNS, nil
	default:
		return 0, fmt.Errorf("the addressing of S3 must be path, virtual or auto, and not %q", given)
	}
}

func (o S3Options) endpoint() (*url.URL, error) {
	given := cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
	if strings.Contains(given, "@") {
		return nil, errors.New("the S3 endpoint must not contain credentials: " + credentialsAdvice)
	}
	if given != "" && !strings.Contains(given, "://") { // Services print their endpoints as bare names.
		given = "https://" + given
	}
	endpoint, err := url.Parse(cmp.Or(given, "https://s3.amazonaws.com"))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || endpoint.RequestURI() != "/" {
		return nil, errors.New("the S3 endpoint must be https://host[:port] or http://host[:port], without a path")
	}
	return endpoint, nil
}

// provider chooses one source of credentials. An option comes before the variables, and those before ~/.aws.
func (o S3Options) provider() (credentials.Provider, error) {
	hasKey := os.Getenv("AWS_ACCESS_KEY_ID") != ""
	hasSecret := os.Getenv("AWS_SECRET_ACCESS_KEY") != ""
	switch {
	case o.UsesInstance && o.CredentialsFile != "":
		return nil, errors.New("give either --s3-credentials or --s3-instance-credentials")
	case o.UsesInstance:
		return &credentials.IAM{
			Endpoint: strings.TrimRight(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/"),
			Region:   o.Region,
		}, nil
	case o.CredentialsFile != "":
		return openCredentialsFile(o.CredentialsFile)
	case hasKey && hasSecret:
		return &credentials.EnvAWS{}, nil
	case hasKey || hasSecret:
		return nil, errors.New("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set")
	}
	if path := usualCredentialsFile(); path != "" {
		return openCredentialsFile(path)
	}
	return nil, errors.New("no credentials for S3: " + credentialsAdvice + " or --s3-instance-credentials")
}
