// A program that reports how its network and its process behave. The tests run it natively and in the simulator, and compare the reports.
//
//	conformance peer ADDRESS      serves the requests of a client
//	conformance client PEER       checks files, connections over loopback and to the peer, and then what a kill of the peer does to them
//	conformance nettest PEER      runs nettest.TestConn over loopback, and through the peer
//	conformance names NAME...     looks up names
//	conformance spawn OUTCOME     tries to run a child process; then `carries-on`, `gives-up` or `crashes-later`
//	conformance calls PEER HOW    repeats system calls; after an error it `backs-off`, `spins`, `exits` or `panics`
//	conformance durability        reports what the last process left, and writes files with and without fsync
package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"time"
)

func main() {
	switch mode, args := os.Args[1], os.Args[2:]; mode {
	case "peer":
		runPeer(args[0])
		return
	case "client":
		checkFiles()
		checkConnections("loopback", localPeer())
		peer := awaitPeer(args[0])
		checkConnections("remote", peer)
		checkKill(peer)
	case "nettest":
		runNettest(awaitPeer(args[0]))
	case "names":
		checkNames(args)
	case "calls":
		repeatCalls(args[0], args[1])
	case "durability":
		checkDurability()
	case "spawn":
		checkSpawn(args[0])
	}
	report("done", "yes")
	// In the simulator, an exit would count as a crash.
	time.Sleep(time.Hour)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var addressPattern = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+:\d+`)

// report prints one result. Addresses differ between runs, and are masked.
func report(name string, values ...any) {
	fmt.Printf("result %s: %s", name, addressPattern.ReplaceAllString(fmt.Sprintln(values...), "ADDRESS"))
}

func checkNames(names []string) {
	report("hostname", must(os.Hostname()))
	for _, name := range names {
		addresses, err := net.LookupHost(name)
		var failure *net.DNSError
		report("lookup of "+name, addresses, errors.As(err, &failure) && failure.IsNotFound)
	}
}

func checkSpawn(outcome string) {
	err := errorOf(exec.Command("helper").Output())
	report("spawn", err)
	if outcome == "crashes-later" {
		time.Sleep(8 * time.Second)
	}
	if outcome != "carries-on" {
		panic("no helper")
	}
}
