"""Kinto in which a write locks its record before it reads it, until the request commits."""

import os

from kinto.core.resource import Resource
from pyramid.paster import get_app
from sqlalchemy import text

LOCK = text("select 1 from objects where id = :id and parent_id = :parent for update")
read = Resource._get_object_or_404


def lock_and_read(resource, object_id):
    if resource.request.method in ("PATCH", "DELETE"):
        with resource.model.storage.client.connect() as session:
            session.execute(LOCK, {"id": object_id, "parent": resource.model.parent_id})
        resource.context.current_object = None  # The authorization has read it without the lock.
    return read(resource, object_id)


Resource._get_object_or_404 = lock_and_read
application = get_app(os.environ["KINTO_INI"], options={"http_port": "8888"})
