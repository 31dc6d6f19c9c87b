registry: pypi
packages: [alerta-server==9.1.0, psycopg2-binary==2.9.13, gunicorn==27.0.1]
writes: [raise an alert, acknowledge it, add a note, edit the note, delete the alert]
races:
  - { reproducer: a_repeated_alert_undoes_its_acknowledgement, harm: lost-update, table: alerts, fix: write-lock }
  - { reproducer: an_alert_is_acknowledged_twice, harm: duplicate, table: alerts }
