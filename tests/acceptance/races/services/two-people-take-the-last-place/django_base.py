"""Settings, accounts and an audit log for a one-file Django service."""

import os
import uuid
from urllib.parse import urlparse

import django
from django.conf import settings

FIXED = os.environ["VARIANT"] == "fixed"
url = urlparse(os.environ["DATABASE_URL"])
if url.scheme == "mysql":
    import pymysql

    pymysql.version_info = (2, 2, 1, "final", 0)
    pymysql.install_as_MySQLdb()
settings.configure(
    SECRET_KEY="only-for-tests",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF="app",
    USE_TZ=True,
    DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
    INSTALLED_APPS=[
        "django.contrib.auth",
        "django.contrib.contenttypes",
        "django.contrib.sessions",
        "rest_framework",
        "rest_framework.authtoken",
    ],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends." + ("mysql" if url.scheme == "mysql" else "postgresql"),
            "NAME": url.path[1:],
            "USER": url.username,
            "HOST": url.hostname,
            "PORT": url.port or "",
            "ATOMIC_REQUESTS": True,
            "CONN_MAX_AGE": 60,
            "CONN_HEALTH_CHECKS": True,
        }
    },
    REST_FRAMEWORK={
        "DEFAULT_AUTHENTICATION_CLASSES": ["rest_framework.authentication.TokenAuthentication"],
        "DEFAULT_PERMISSION_CLASSES": ["rest_framework.permissions.IsAuthenticated"],
        "DEFAULT_RENDERER_CLASSES": ["rest_framework.renderers.JSONRenderer"],
    },
    LOGGING={
        "version": 1,
        "handlers": {"e": {"class": "logging.StreamHandler"}},
        "loggers": {"django.request": {"handlers": ["e"], "level": "ERROR"}},
    },
)
django.setup()

from django.contrib import auth  # noqa: E402
from django.contrib.auth.models import User  # noqa: E402
from django.core.management import call_command  # noqa: E402
from django.db import IntegrityError, connection, models, transaction  # noqa: E402
from django.http import JsonResponse  # noqa: E402
from django.urls import path  # noqa: E402
from rest_framework.authtoken.models import Token  # noqa: E402
from rest_framework.decorators import api_view, permission_classes  # noqa: E402
from rest_framework.response import Response  # noqa: E402


class Record(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4, editable=False)
    created_at = models.DateTimeField(auto_now_add=True)
    updated_at = models.DateTimeField(auto_now=True)

    class Meta:
        abstract = True
        app_label = "app"


class History(models.Model):
    user = models.ForeignKey(User, on_delete=models.CASCADE)
    action = models.CharField(max_length=40)
    target = models.CharField(max_length=40)
    payload = models.JSONField(default=dict)
    created_at = models.DateTimeField(auto_now_add=True)

    class Meta:
        app_label = "app"


def audit(request, action, target, payload=None):
    History.objects.create(
        user=request.user, action=action, target=str(target), payload=payload or {}
    )


@api_view(["POST"])
@permission_classes([])
def sign_up(request):
    try:
        with transaction.atomic():
            user = User.objects.create_user(request.data["name"], password=request.data["password"])
    except IntegrityError:
        return Response({"error": "name is taken"}, 409)
    return Response({"id": user.id, "name": user.username, "created_at": user.date_joined}, 201)


@api_view(["POST"])
@permission_classes([])
def log_in(request):
    user = auth.authenticate(username=request.data["name"], password=request.data["password"])
    if not user:
        return Response({"error": "wrong password"}, 401)
    auth.login(request._request, user)
    return Response({"token": Token.objects.get_or_create(user=user)[0].key})


urls = [
    path("signup", sign_up),
    path("login", log_in),
    path("health", lambda request: JsonResponse({"ok": True})),
]


def migrate(*tables):
    call_command("migrate", verbosity=0)
    with connection.schema_editor() as editor:
        for table in (History, *tables):
            editor.create_model(table)
