package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

func contentOf(path string) string {
	bytes, err := os.ReadFile(path)
	return fmt.Sprintf("%q %v", bytes, err)
}

func checkFiles() {
	report("file in a missing directory", os.WriteFile("missing/a", nil, 0o600))
	report("new file", os.WriteFile("a", []byte("abc"), 0o600), time.Since(must(os.Stat("a")).ModTime()).Round(time.Hour))
	report("changed time", os.Chtimes("a", time.Unix(9, 0), time.Unix(9, 0)), must(os.Stat("a")).ModTime().Unix())
	report("owner", os.Chown("a", -1, -1))
	report("file as a directory", contentOf("a/b"))
	report("directory as a file", errorOf(os.OpenFile(".", os.O_WRONLY, 0)), must(os.Open(".")).Sync())

	reader, writer := must(os.Open("a")), must(os.OpenFile("a", os.O_WRONLY, 0))
	report("wrong access mode", errorOf(reader.WriteString("x")), reader.Truncate(0), errorOf(io.ReadAll(writer)), contentOf("a"))
	lock := func(file *os.File, how int) error { return syscall.Flock(int(file.Fd()), how) }
	report("locks", lock(reader, syscall.LOCK_SH), lock(writer, syscall.LOCK_SH), lock(writer, syscall.LOCK_EX|syscall.LOCK_NB))
	time.AfterFunc(50*time.Millisecond, func() { reader.Close() })
	report("lock after a close", lock(writer, syscall.LOCK_EX))

	report("hard link", os.Link("a", "b"), os.Link("a", "b"), os.Remove("a"), contentOf("b"))
	report("symbolic link", os.Symlink("b", "c"), must(os.Readlink("c")), must(os.Lstat("c")).Mode().Type(), contentOf("c"))
	report("link to a directory", os.Symlink(".", "d"), contentOf("d/d/c"), os.Remove("c"), contentOf("b"))
	report("loop of links", os.Symlink("e", "e"), contentOf("e"))
	report("null device", os.WriteFile(os.DevNull, []byte("x"), 0o600), contentOf(os.DevNull))
	report("executable", filepath.IsAbs(must(os.Executable())), errorOf(os.Stat(must(os.Executable()))))
	report("time zone", time.Unix(0, 0).In(must(time.LoadLocation("Europe/Berlin"))))

	from, to, _ := os.Pipe()
	go func() { to.Write(make([]byte, 1<<18)); to.Close() }()
	report("pipe", len(must(io.ReadAll(from))))
	unread, broken, _ := os.Pipe()
	report("broken pipe", unread.Close(), errorOf(broken.WriteString("x")))

	dial := func() error { return errorOf(net.Dial("unix", "socket")) }
	listen := func() error { return errorOf(net.Listen("unix", "socket")) }
	report("missing Unix socket", dial())
	listener := must(net.Listen("unix", "socket")).(*net.UnixListener)
	report("Unix socket", dial(), os.Chmod("socket", 0o600), must(os.Stat("socket")).Mode().Type())
	listener.SetUnlinkOnClose(false)
	report("stale Unix socket", listener.Close(), dial(), listen(), os.Remove("socket"), listen())
}
