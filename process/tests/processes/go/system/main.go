// A correct generator of ids from its process id. It first checks that files behave as on a real system.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	sys "syscall"

	"unmodified/node"
)

func must[T any](value T, err error) T {
	equal(err, nil)
	return value
}

func equal(found, expected any) {
	if found != expected {
		panic(fmt.Sprint(found, " is not ", expected))
	}
}

func useFiles() {
	equal(os.MkdirAll("data/logs", 0o777), nil)
	equal(must(os.Stat(".")).IsDir() && must(os.Stat("data/logs")).IsDir(), true)
	file := must(os.Create("data/logs/a"))
	must(file.WriteString("one two three"))
	equal(file.Truncate(7), nil)
	must(file.WriteAt([]byte("T"), 4))
	equal(must(file.Seek(-3, io.SeekEnd)), int64(4))
	equal(string(must(io.ReadAll(file))), "Two")
	equal(os.Rename("data/logs", "data/old"), nil)
	must(must(os.OpenFile("data/old/a", os.O_WRONLY|os.O_APPEND, 0)).WriteString("!"))
	equal(string(must(os.ReadFile("data/../data/old/a"))), "one Two!")
	_, err := os.OpenFile("data/old/a", os.O_CREATE|os.O_EXCL, 0o666)
	equal(errors.Is(err, os.ErrExist), true)
	equal(fmt.Sprint(must(os.ReadDir("data"))), "[d old/]")
	equal(os.RemoveAll("data"), nil)
	_, err = os.Stat("data")
	equal(errors.Is(err, os.ErrNotExist), true)
	equal(must(file.Stat()).Size(), int64(8))
	must(must(os.OpenFile(os.DevNull, os.O_WRONLY, 0)).WriteString("nothing"))
}

func main() {
	useFiles()
	if len(os.Args) > 1 {
		os.Symlink("a", "b")
		must(os.CreateTemp("", "large")).Truncate(1 << 40)
		os.Exit(1)
	}
	equal(os.Getpid(), sys.Getpid())
	count := 0
	node.Run(func(message node.Message) node.Body {
		if count++; message.Body["type"] == "generate" {
			return node.Body{"id": fmt.Sprint(os.Getpid(), "-", count)}
		}
		return node.Body{}
	})
}
