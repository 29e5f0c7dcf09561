// Keeps these files out of `go test ./...` and `go mod tidy` in a Go project that has hearsay in its node_modules.
module hearsay.example/examples/go
