registry: pypi
packages: [isso==0.14.0, gunicorn==27.0.1]
writes: [post a comment, reply to it, edit the reply, delete the reply]
races: []
