"""The functions that make the values of requests, or take them from pages."""

from planc.vocabulary.functions.definition import FunctionDefinition

DEFINITIONS = (
    FunctionDefinition(
        "unique_number()",
        (),
        "number",
        "Returns a new number each time, which no workload sends.",
        "expect unique_number() != unique_number()",
        needs="world",
    ),
    FunctionDefinition(
        "unique_key(x)",
        ("text",),
        "text",
        "Returns the string, with a unique suffix if the system [holds the data of earlier "
        "runs](../how-to/test-a-running-system.md#data-of-earlier-runs).",
        """
        let key = unique_key("cart")
        call kv.write(key, 1) on store
        expect call kv.read(key) on store has value == 1
        """,
        needs="world",
    ),
    FunctionDefinition(
        "today(DAYS, FORMAT, WEEKDAY)",
        ("number", "text", "text"),
        "text",
        "Returns the date in so many days, in UTC and by the real clock. The format is that of "
        "`strftime`. The weekday is optional. With it, the days count from midnight, and the date "
        "moves up to six days further from today until it is that day of the week.",
        """
        expect today(7, "%Y-%m-%d") > today(0, "%Y-%m-%d")
        expect today(7, "%w", "Tuesday") == "2"
        """,
        optional=1,
    ),
    FunctionDefinition(
        "url_encode(x)",
        ("any",),
        "text",
        "Returns a value as one part of a URL.",
        'expect url_encode("a/b") == "a%2Fb"',
    ),
    FunctionDefinition(
        "base64(x)",
        ("text",),
        "text",
        "Returns a string encoded in Base64.",
        'expect base64("pen") == "cGVu"',
    ),
    FunctionDefinition(
        "unbase64(x)",
        ("text",),
        "text",
        "Returns the string that Base64 encodes. It also reads the parts of a JWT.",
        'expect unbase64("cGVu") == "pen"',
    ),
    FunctionDefinition(
        "decode(x)",
        ("text",),
        "text",
        "Is another name for `unbase64`.",
        'expect decode("cGVu") == "pen"',
    ),
    FunctionDefinition(
        "unescape(x)",
        ("text",),
        "text",
        "Returns a string without the escapes of HTML, JavaScript and URLs.",
        'expect unescape("pens &amp; cups") == "pens & cups"',
    ),
    FunctionDefinition(
        "crlf(x)",
        ("text",),
        "text",
        "Returns a string with the line ends that a browser submits.",
        'expect crlf("a\\nb") == "a\\r\\nb"',
    ),
    FunctionDefinition(
        "cookie(NAME)",
        ("text",),
        "text",
        "Returns one of the client's [cookies](http.md#cookies). It works only in a request.",
        """
        client browser over http on port http {
          cookies
          log_in() POST "/login"
          buy()    POST "/orders" header X-CSRF-Token cookie("token")
        }
        """,
        needs="world",
    ),
    FunctionDefinition(
        "form_field(text, NAME)",
        ("text", "text"),
        "text",
        "Returns the first value that a browser would submit under a name in an HTML page. "
        "A button, a disabled field and a box that is not checked have none. If no field has the "
        "name, a `meta` with that name counts.",
        'expect form_field("<input name=token value=x7>", "token") == "x7"',
    ),
    FunctionDefinition(
        "hidden_fields(text, SELECTOR)",
        ("text", "text"),
        "record",
        "Returns the hidden fields of the form that a [CSS selector](http.md#values-in-pages) "
        "finds in an HTML page.",
        """
        let page = "<form id=buy><input type=hidden name=token value=x7></form>"
        expect hidden_fields(page, "form#buy") == { token: "x7" }
        """,
    ),
    FunctionDefinition(
        "page_values(text, SELECTOR)",
        ("text", "text"),
        "list",
        "Returns the texts that a [CSS selector](http.md#values-in-pages) finds in an HTML page.",
        'expect page_values("<ul><li>pen<li>cup</ul>", "ul > li") == ["pen", "cup"]',
    ),
)
