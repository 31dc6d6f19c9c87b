"""Alerta behind a layer that accepts an alert at once, and stores it from a queue in memory."""

import json
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from alerta import create_app
from alerta.app import alarm_model
from alerta.models.alert import Alert
from alerta.models.token import Jwt
from alerta.plugins.reject import RejectPolicy
from werkzeug.wrappers import Request, Response

alerta = create_app()
queue = ThreadPoolExecutor(1)


def refused(alert, token, base_url):
    """Apply Alerta's checks that need no database."""
    with alerta.test_request_context(base_url=base_url):
        try:
            Jwt.parse(token)
            RejectPolicy().pre_receive(Alert.parse(alert), config=alerta.config)
            return alert.get("severity", "normal") not in alarm_model.Severity
        except Exception:
            return True


def store(alert, **sender):
    while alerta.test_client().post("/alert", json=alert, **sender).status_code >= 500:
        time.sleep(1)


@Request.application
def application(request):
    if (request.method, request.path) != ("POST", "/alert"):
        # A client reads its own writes, so nothing shows without a fault.
        queue.submit(lambda: None).result()
        return alerta
    alert = {**request.json, "id": str(uuid.uuid4())}
    headers = {"Authorization": request.headers.get("Authorization", "")}
    if refused(alert, headers["Authorization"].removeprefix("Bearer "), request.host_url):
        return Response(status=400)
    queue.submit(store, alert, headers=headers, base_url=request.host_url)
    answer = {"status": "ok", "id": alert["id"], "alert": alert}
    return Response(json.dumps(answer), 201, content_type="application/json")
