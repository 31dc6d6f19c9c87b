"""The settings of `wagtail start`, with MariaDB and a worker for the background tasks."""

import os

import pymysql

from .base import *  # noqa: F403
from .base import INSTALLED_APPS

pymysql.install_as_MySQLdb()

SECRET_KEY = "only-for-this-benchmark"
ALLOWED_HOSTS = ["*"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.mysql",
        "HOST": os.environ["DB_HOST"],
        "NAME": "wagtail",
        "USER": "wagtail",
        "PASSWORD": os.environ["DB_PASSWORD"],
    }
}
INSTALLED_APPS += ["django_tasks", "django_tasks_db"]
TASKS = {"default": {"BACKEND": "django_tasks_db.DatabaseBackend"}}
LOGGING = {
    "version": 1,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "loggers": {"django.request": {"handlers": ["console"], "level": "ERROR"}},
    "disable_existing_loggers": False,
}
