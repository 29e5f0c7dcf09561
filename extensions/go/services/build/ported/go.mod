module hearsay.example/ported

go 1.27

require (
	github.com/boltdb/bolt v1.3.1
	github.com/go-kit/log v0.2.1
	github.com/hashicorp/go-sockaddr v1.0.0
	github.com/syndtr/goleveldb v1.0.1-0.20210819022825-2ae1ddf74ef7
	go.etcd.io/bbolt v1.5.0
	golang.org/x/sys v0.49.0
	hearsay.example/hearsay v0.0.0
)

require (
	github.com/go-logfmt/logfmt v0.5.1 // indirect
	github.com/golang/snappy v0.0.4 // indirect
)

replace hearsay.example/hearsay => ../../../../../go/hearsay
