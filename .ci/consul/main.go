// Consul's commands, from its published Go packages, for the tests of its adapter.
package main

import (
	"log"
	"os"

	"github.com/hashicorp/consul/command"
	ui "github.com/hashicorp/consul/command/cli"
	"github.com/mitchellh/cli"
)

func main() {
	terminal := &ui.BasicUI{BasicUi: cli.BasicUi{Writer: os.Stdout, ErrorWriter: os.Stderr}}
	consul := &cli.CLI{Name: "consul", Args: os.Args[1:], Commands: command.RegisteredCommands(terminal)}
	status, err := consul.Run()
	if err != nil {
		log.Fatal(err)
	}
	os.Exit(status)
}
