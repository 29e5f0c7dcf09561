module hearsay.example/greeter

go 1.27

require hearsay.example/sim v0.0.0

replace hearsay.example/sim => ../../../../examples/libraries/sim
