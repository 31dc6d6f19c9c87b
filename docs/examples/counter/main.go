// Command counter keeps values: GET /KEY reads one, PUT /KEY?value=V writes it.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
	"sync"
)

type store struct {
	sync.RWMutex
	values map[string]string
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.Method {
	case http.MethodGet:
		s.RLock()
		defer s.RUnlock()
		value, known := s.values[r.URL.Path]
		if !known {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, value)
	case http.MethodPut:
		s.Lock()
		defer s.Unlock()
		s.values[r.URL.Path] = r.URL.Query().Get("value")
	default:
		http.Error(w, "GET or PUT", http.StatusMethodNotAllowed)
	}
}

func main() {
	listen := flag.String("listen", "127.0.0.1:8000", "the address to listen on")
	flag.Parse()
	log.Fatal(http.ListenAndServe(*listen, &store{values: map[string]string{}}))
}
