registry: pypi
packages: [wagtail==8.0.1, django-tasks-db==0.13.0, pymysql==1.2.4, gunicorn==27.0.1]
then: ["mkdir site && PYTHONPATH=. bin/wagtail start mysite site"]
writes: [publish a page, edit the page, delete the page]
# Its queue never takes up a job that a killed worker has left as RUNNING.
fatal_incidents: [crash worker]
decisions:
  - allow unfinished-write by web_client.publish_homepage "the page is stored before it is published, and its slug is then taken"
