// Uses what the heartbeats example does not use of package sim, and logs each result for sim-package.deep.test.ts.
package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"hearsay.example/sim"
)

const timeout = 300 * time.Millisecond

func log(format string, values ...any) { fmt.Fprintf(os.Stderr, format, values...) }

// greet returns the response of the member at the address, or the error.
func greet(network *sim.Network, address, name string) any {
	conn, err := network.Dial(address, timeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	fmt.Fprintln(conn, name)
	response, err := io.ReadAll(conn)
	if err != nil {
		return err
	}
	return string(response)
}

func respond(conn net.Conn) {
	defer conn.Close()
	name, _ := bufio.NewReader(conn).ReadString('\n')
	fmt.Fprintf(conn, "%v greets %.2s at %v", conn.LocalAddr(), name, conn.RemoteAddr())
}

func main() {
	network, member := sim.Start()
	sim.View(nil)
	network.OnLeave = func() { log("leaves") }
	network.OnOperation = func(operation sim.Operation) {
		if operation.F == "members" {
			sim.Reply(operation.Id, member.Name)
		} else {
			sim.Refuse(operation.Id, "cannot "+operation.F)
		}
	}
	go func() {
		for conn := range network.Connections {
			go respond(conn)
		}
	}()
	// By then all members have started.
	time.Sleep(time.Second)
	for ; ; time.Sleep(100 * time.Millisecond) {
		start := time.Now()
		seeds, err := network.LookUpSeeds()
		if err != nil || len(seeds) == 0 {
			log("no seeds: %v", err)
			continue
		}
		if waited := time.Since(start).Round(time.Second); waited > 0 {
			log("seeds after %v", waited)
		}
		log("%v", greet(network, sim.Address(seeds[0]), member.Name))
	}
}
