services:
  api:
    command: gunicorn --bind 0.0.0.0:8080 --threads 4 --chdir /srv queueing:application
    volumes:
      - ./queueing.py:/srv/queueing.py:ro
