# An order service. `base_images.py` creates its base images; then `docker compose up --wait`.
name: planc-orders

x-backends: &backends
  DATABASE_URL: postgresql://postgres@db/postgres
  REDIS_URL: redis://cache

x-probe: &probe
  interval: 1s
  timeout: 5s
  retries: 60

services:
  gateway:
    build: systems/gateway
    environment:
      API_HOST: api
    ports:
      - "127.0.0.1:${GATEWAY_PORT:-8080}:8080"
    depends_on:
      api: { condition: service_healthy }
    healthcheck:
      <<: *probe
      test: curl -fsS http://localhost:8080/health
    restart: unless-stopped

  api:
    build: systems/api
    environment: *backends
    expose: [8000]
    deploy:
      replicas: 2
    depends_on: &prepared
      migrate: { condition: service_completed_successfully }
      cache: { condition: service_healthy }
    healthcheck:
      <<: *probe
      test: curl -fsS http://localhost:8000/health
    restart: unless-stopped

  worker:
    build: systems/worker
    environment: *backends
    depends_on: *prepared
    restart: unless-stopped

  migrate:
    image: planc.invalid/postgres
    pull_policy: never
    command: psql -h db -v ON_ERROR_STOP=1 -f /schema.sql
    volumes:
      - ./systems/schema.sql:/schema.sql:ro
    depends_on:
      db: { condition: service_healthy }

  db:
    image: planc.invalid/postgres
    pull_policy: never
    stop_signal: SIGINT
    expose: [5432]
    volumes:
      - data:/var/lib/postgresql/data
    healthcheck:
      <<: *probe
      test: [CMD, pg_isready, -h, localhost]

  cache:
    image: planc.invalid/redis
    pull_policy: never
    expose: [6379]
    healthcheck:
      <<: *probe
      test: [CMD, redis-cli, ping]

volumes:
  data:
