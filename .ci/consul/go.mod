// The last Consul whose modules all have an open-source licence. `go install` refuses it for its replace directives.
module consul

// A later version would change the defaults of GODEBUG, which this release predates.
go 1.22

require github.com/hashicorp/consul v1.14.11
