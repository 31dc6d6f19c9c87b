services:
  web:
    command: waitress-serve --port 8888 locking:application
    working_dir: /srv
    volumes:
      - ./locking.py:/srv/locking.py:ro
