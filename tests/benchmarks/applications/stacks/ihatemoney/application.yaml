registry: pypi
packages: [ihatemoney==7.2.1, gunicorn==27.0.1]
writes: [add a participant, add a bill, edit the bill, delete the bill]
