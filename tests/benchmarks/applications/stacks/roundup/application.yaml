registry: pypi
packages: [roundup==2.6.0, psycopg2-binary==2.9.13, gunicorn==27.0.1]
writes: [report an issue, edit the issue]
