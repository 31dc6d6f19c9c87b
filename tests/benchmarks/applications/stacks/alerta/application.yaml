registry: pypi
packages: [alerta-server==9.1.0, psycopg2-binary==2.9.13, gunicorn==27.0.1]
writes: [raise an alert, add a note, edit the note, delete the alert]
