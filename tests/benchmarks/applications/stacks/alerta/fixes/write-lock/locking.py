"""Alerta in which writes to alerts take turns, also across replicas."""

from alerta import create_app
from alerta.app import db
from flask import request

application = create_app()


@application.before_request
def lock():
    if request.method != "GET" and request.path.startswith("/alert"):
        # A request commits several times, so the lock lasts until it closes its connection.
        db.get_db().cursor().execute("select pg_advisory_lock(1)")
