// `submit` queues a message. `deliver` moves the backlog to a file, and returns all of that file.
package main

import (
	"encoding/json"
	"log"
	"os"
	"strings"
	"time"

	"github.com/nsqio/go-diskqueue"
)

func main() {
	logger := func(_ diskqueue.LogLevel, format string, values ...any) { log.Printf(format, values...) }
	queue := diskqueue.New("spool", ".", 100<<20, 1, 1<<20, 2500, 2*time.Second, logger)
	delivered, err := os.OpenFile("delivered", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(err)
	serve(operations{
		"submit": func(_, message string) (string, error) {
			return "", queue.Put([]byte(message))
		},
		"deliver": func(_, _ string) (string, error) {
			for {
				select {
				case message := <-queue.ReadChan():
					_, err := delivered.Write(append(message, '\n'))
					must(err)
				case <-time.After(50 * time.Millisecond):
					all, err := os.ReadFile(delivered.Name())
					must(err)
					list, err := json.Marshal(strings.Fields(string(all)))
					return string(list), err
				}
			}
		},
	})
}
