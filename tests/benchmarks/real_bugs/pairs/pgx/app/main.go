// `visit` runs a query of 50 ms through a pool of four connections.
package main

import (
	"context"
	"time"

	"github.com/jackc/pgx/v4/pgxpool"
)

func main() {
	config, err := pgxpool.ParseConfig("host=db user=postgres sslmode=disable pool_max_conns=4")
	must(err)
	config.LazyConnect = true
	pool, err := pgxpool.ConnectConfig(context.Background(), config)
	must(err)
	serve(operations{"visit": func(_, _ string) (string, error) {
		deadline, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := pool.Exec(deadline, "select pg_sleep(0.05)")
		return "", err
	}})
}
