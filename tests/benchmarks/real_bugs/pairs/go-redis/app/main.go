// `visit` counts a visit in Redis, which it reaches by the name of a primary endpoint.
package main

import (
	"os"

	"github.com/go-redis/redis"
)

func main() {
	db := redis.NewClient(&redis.Options{Addr: os.Args[2]})
	serve(operations{"visit": func(_, _ string) (string, error) {
		return "", db.Incr("visits").Err()
	}})
}
