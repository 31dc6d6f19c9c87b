services:
  api:
    command: gunicorn --bind 0.0.0.0:8080 --threads 4 --chdir /srv locking:application
    volumes:
      - ./locking.py:/srv/locking.py:ro
