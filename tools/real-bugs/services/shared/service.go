// Package shared has what the Go services have in common: their environment, and their HTTP server.
package shared

import (
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"
)

var (
	Name  = os.Getenv("NAME")
	Host  = os.Getenv("HOST")
	Peers = strings.Fields(os.Getenv("PEERS"))
)

func Must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func Number(setting string) int {
	return Must(strconv.Atoi(os.Getenv(setting)))
}

func Duration(setting string) time.Duration {
	return time.Duration(Number(setting)) * time.Millisecond
}

// Serve answers requests until SIGTERM or SIGINT arrives, and returns that signal.
func Serve() os.Signal {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	go func() { log.Fatal(http.ListenAndServe(Host+":8080", nil)) }()
	return <-signals
}
