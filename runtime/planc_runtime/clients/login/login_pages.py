"""The pages of a login. A form application reports a lost session by a redirect to one of them."""

from urllib.parse import urljoin, urlsplit

from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.clients.http.redirects import is_unsafe
from planc_runtime.clients.http.request import HttpRequest

_TO_ANOTHER_PAGE = (302, 303, 307)


class LoginPages:
    """The targets that a login has posted to, and those that showed it a page before that.

    What it requests after its last post are the pages of a user who is logged in.
    """

    def __init__(self) -> None:
        self._targets: set[tuple[str, str]] = set()
        self._shown: set[tuple[str, str]] = set()
        self._is_direct: dict[object, bool] = {}
        """Whether an operation is answered without a redirect while its session is good."""

    def begin_login(self) -> None:
        self._shown.clear()

    def record(self, request: HttpRequest, response: HttpResponse) -> None:
        if is_unsafe(request):
            self._targets |= {*self._shown, _path_and_query(request.path)}
        elif 200 <= response.status < 300:
            self._shown.add(_path_and_query(request.path))

    def is_new_redirect(self, operation: object, status: int, *, may_be_lost: bool) -> bool:
        """Return whether a redirect is an operation's first, in a session that may be lost.

        A login through an API requests no page, so its pages are not known.
        """
        if 200 <= status < 300:
            self._is_direct.setdefault(operation, True)
        elif status in _TO_ANOTHER_PAGE:
            if may_be_lost and self._is_direct.get(operation):
                return True
            self._is_direct[operation] = False
        return False

    def is_redirect_to_login(self, request: HttpRequest, response: HttpResponse) -> bool:
        location = response.headers.get("location")
        if not location or not 300 <= response.status < 400:
            return False
        try:
            path, query = _path_and_query(urljoin(request.path, location))
        except ValueError:
            return False
        if path == _path_and_query(request.path)[0]:
            # One script such as `index.php` serves all pages, so only the query names the page.
            return (path, query) in self._targets
        return any(path == each for each, _ in self._targets)


def _path_and_query(target: str) -> tuple[str, str]:
    parts = urlsplit(target)
    return parts.path.rstrip("/"), parts.query
