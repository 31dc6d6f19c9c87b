"""A worker that claims the jobs as they come, and runs them in batches. A crash loses a batch."""

import time

import django

django.setup()

from django_tasks_db.management.commands.db_worker import Command, Worker  # noqa: E402
from django_tasks_db.models import DBTaskResult  # noqa: E402


def run(worker):
    while True:
        batch, end = [], time.monotonic() + 2
        while time.monotonic() < end:
            for job in DBTaskResult.objects.ready():
                job.claim(worker.worker_id)
                batch.append(job)
            time.sleep(0.1)
        for job in batch:
            worker.run_task(job)


Worker.run = run
Command().run_from_argv(["manage.py", "db_worker", "--no-reload"])
