"""Roundup under whichever host name a request has. Each worker handles one request at a time."""

from roundup.cgi.wsgi_handler import RequestDispatcher

dispatcher = RequestDispatcher("/tracker")


def application(environ, start_response):
    dispatcher.tracker.config["TRACKER_WEB"] = f"http://{environ['HTTP_HOST']}/"
    return dispatcher(environ, start_response)
