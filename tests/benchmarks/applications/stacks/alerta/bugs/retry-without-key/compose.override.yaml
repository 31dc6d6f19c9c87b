services:
  api:
    command: gunicorn --bind 0.0.0.0:8080 --threads 4 --chdir /srv retrying:application
    volumes:
      - ./retrying.py:/srv/retrying.py:ro
