module hearsay.example/conformance

go 1.22

require golang.org/x/net v0.35.0
