//go:build !wasip1

package hearsay

// memberName lets editors and go vet check glue outside the simulator.
func memberName(string, []byte) int { return 0 }
