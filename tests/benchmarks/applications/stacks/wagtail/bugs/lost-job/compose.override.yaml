services:
  worker:
    command: python batching.py
    volumes:
      - ./batching.py:/opt/app/site/batching.py:ro
