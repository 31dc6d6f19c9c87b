"""I Hate Money with an index that refuses a second active participant of one name."""

import sqlite3
from contextlib import closing

from ihatemoney.models import db
from ihatemoney.run import create_app
from sqlalchemy.exc import IntegrityError

application = create_app()
with closing(sqlite3.connect("/database/ihatemoney.db")) as database:
    database.execute(
        "create unique index if not exists one_name on person (project_id, name) where activated"
    )


@application.errorhandler(IntegrityError)
def repeat_request(_error):
    """The second attempt finds the other row, and answers as in series."""
    db.session.rollback()
    return application.dispatch_request()
