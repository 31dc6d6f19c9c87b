"""Settings, accounts, sessions and an audit log for a one-file Flask service."""

import datetime
import os
import secrets
import uuid

from flask import Flask, abort, g, request
from flask_sqlalchemy import SQLAlchemy
from sqlalchemy.exc import IntegrityError
from werkzeug.security import check_password_hash, generate_password_hash

FIXED = os.environ["VARIANT"] == "fixed"
app = Flask("app")
app.config["SQLALCHEMY_DATABASE_URI"] = os.environ.get(
    "DATABASE_URL", "sqlite:///" + os.path.abspath("app.db")
).replace("postgres://", "postgresql+psycopg://")
db = SQLAlchemy(app, engine_options={"pool_pre_ping": True})


def now():
    return datetime.datetime.now(datetime.UTC)


class Record(db.Model):
    __abstract__ = True
    id = db.Column(db.Uuid, primary_key=True, default=uuid.uuid4)
    created_at = db.Column(db.DateTime(timezone=True), default=now, nullable=False)
    updated_at = db.Column(db.DateTime(timezone=True), default=now, onupdate=now, nullable=False)

    def json(self, *names):
        return {
            "id": str(self.id),
            "created_at": self.created_at.isoformat(),
            "updated_at": self.updated_at.isoformat(),
            **{name: getattr(self, name) for name in names},
        }


class User(Record):
    __tablename__ = "users"
    name = db.Column(db.String(80), nullable=False)
    password_hash = db.Column(db.String(200), nullable=False)
    bio = db.Column(db.Text, default="")


class Login(db.Model):
    __tablename__ = "sessions"
    token = db.Column(db.String(64), primary_key=True, default=lambda: secrets.token_hex(20))
    user_id = db.Column(db.Uuid, db.ForeignKey("users.id"), nullable=False)
    last_seen_at = db.Column(db.DateTime(timezone=True), default=now)


class Event(db.Model):
    __tablename__ = "audit_log"
    id = db.Column(db.Integer, primary_key=True)
    user_id = db.Column(db.Uuid)
    action = db.Column(db.String(40))
    target = db.Column(db.String(40))
    created_at = db.Column(db.DateTime(timezone=True), default=now)


def audit(action, target):
    db.session.add(Event(user_id=g.get("user_id"), action=action, target=str(target)))


def hashed(password):
    return generate_password_hash(password, "pbkdf2:sha256:20000")


@app.before_request
def authenticate():
    if request.path not in ("/health", "/signup", "/login"):
        login = db.session.get(
            Login, request.headers.get("Authorization", "").split(" ")[-1]
        ) or abort(401)
        g.user_id, login.last_seen_at = login.user_id, now()
        db.session.commit()


@app.get("/health")
def health():
    return {"ok": True}


@app.post("/login")
def log_in():
    user = User.query.filter_by(name=request.json["name"]).first()
    if not user or not check_password_hash(user.password_hash, request.json["password"]):
        return {"error": "wrong password"}, 401
    db.session.add(login := Login(user_id=user.id))
    audit("user.login", user.id)
    db.session.commit()
    return {"token": login.token}


def sign_up():
    db.session.add(
        user := User(name=request.json["name"], password_hash=hashed(request.json["password"]))
    )
    try:
        db.session.flush()
    except IntegrityError:
        db.session.rollback()
        return {"error": "name is taken"}, 409
    audit("user.create", user.id)
    db.session.commit()
    return user.json("name"), 201


def migrate(unique_names=True):
    if unique_names:
        db.Index("users_name", User.name, unique=True)
    with app.app_context():
        db.create_all()
