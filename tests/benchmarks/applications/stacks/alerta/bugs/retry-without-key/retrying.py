"""Alerta behind a layer that sends a slow request again, without an idempotency key."""

import io
from concurrent.futures import ThreadPoolExecutor

from alerta import create_app
from werkzeug.wrappers import Request, Response

alerta = create_app()
pool = ThreadPoolExecutor(32)


@Request.application
def application(request):
    body = request.get_data()

    def send():
        return Response.from_app(alerta, {**request.environ, "wsgi.input": io.BytesIO(body)}, True)

    try:
        return pool.submit(send).result(timeout=2)
    except TimeoutError:
        return send()
