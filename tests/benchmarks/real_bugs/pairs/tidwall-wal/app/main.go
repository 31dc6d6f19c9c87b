// A key-value store in memory, which a synced log restores at each start.
package main

import (
	"strings"
	"sync"

	"github.com/tidwall/wal"
)

func main() {
	journal, err := wal.Open("wal", nil)
	must(err)
	last, err := journal.LastIndex()
	must(err)
	values := map[string]string{}
	for index := uint64(1); index <= last; index++ {
		entry, err := journal.Read(index)
		must(err)
		key, value, _ := strings.Cut(string(entry), "=")
		values[key] = value
	}
	var lock sync.Mutex
	serve(operations{
		"write": func(key, value string) (string, error) {
			lock.Lock()
			defer lock.Unlock()
			if err := journal.Write(last+1, []byte(key+"="+value)); err != nil {
				return "", err
			}
			last++
			values[key] = value
			return "", nil
		},
		"read": func(key, _ string) (string, error) {
			lock.Lock()
			defer lock.Unlock()
			if value, found := values[key]; found {
				return value, nil
			}
			return "", errAbsent
		},
	})
}
