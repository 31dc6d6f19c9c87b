services:
  web:
    command: waitress-serve --port 8888 caching:application
    working_dir: /srv
    volumes:
      - ./caching.py:/srv/caching.py:ro
    depends_on:
      cache: { condition: service_healthy }

  cache:
    image: planc.invalid/redis:7
    command: redis-server --protected-mode no --appendonly yes
    volumes:
      - cache:/data
    healthcheck:
      test: redis-cli ping
      interval: 2s
      retries: 30
    restart: unless-stopped

volumes:
  cache:
