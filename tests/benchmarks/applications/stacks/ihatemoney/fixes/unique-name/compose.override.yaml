services:
  web:
    command: gunicorn --bind 0.0.0.0:8000 --threads 4 --chdir /srv indexed:application
    volumes:
      - ./indexed.py:/srv/indexed.py:ro
