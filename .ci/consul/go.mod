// The last Consul whose modules all have an open-source licence. `go install` refuses it for its replace directives.
module consul

go 1.22

require github.com/hashicorp/consul v1.14.11
