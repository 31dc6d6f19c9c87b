#!/bin/sh
# Uses the shop once, as a person with curl would: places an order, and sets and changes a price.
set -eu
url=${PLANC_URL:-http://localhost:8080}
send() { curl -fsS -X "$1" -H 'Content-Type: application/json' -d "$3" "$url$2"; }

order=$(send POST /orders '{"item": "green tea"}' | tr -dc 0-9)
curl -fsS "$url/orders/$order" >/dev/null
send PUT /prices/tea '{"cents": 250}' >/dev/null
send PUT /prices/tea '{"cents": 300}' >/dev/null
curl -fsS "$url/prices/tea" >/dev/null
