// Command counter keeps values in a log: GET /KEY reads one, PUT /KEY?value=V writes it.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
)

type store struct {
	sync.Mutex
	values map[string]string
	log    *bufio.Writer
	lazy   bool
}

func (s *store) replay(file *os.File) {
	for lines := bufio.NewScanner(file); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), " ")
		s.values[key] = value
	}
}

func (s *store) write(key, value string) error {
	fmt.Fprintln(s.log, key, value)
	if !s.lazy {
		if err := s.log.Flush(); err != nil {
			return err
		}
	}
	s.values[key] = value
	return nil
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.Lock()
	defer s.Unlock()
	if r.Method == http.MethodPut {
		if err := s.write(r.URL.Path, r.URL.Query().Get("value")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	} else if value, known := s.values[r.URL.Path]; known {
		fmt.Fprint(w, value)
	} else {
		http.NotFound(w, r)
	}
}

func main() {
	listen := flag.String("listen", "127.0.0.1:8000", "the address to listen on")
	lazy := flag.Bool("lazy", false, "respond before the log is written")
	flag.Parse()
	file, err := os.OpenFile("values.log", os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	s := &store{values: map[string]string{}, log: bufio.NewWriter(file), lazy: *lazy}
	s.replay(file)
	log.Fatal(http.ListenAndServe(*listen, s))
}
