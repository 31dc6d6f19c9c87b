import json, os, urllib.request
opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())
def send(path, **body):
    data = json.dumps(body).encode() if body else None
    kind = {"Content-Type": "application/json"}
    opener.open(urllib.request.Request(os.environ["PLANC_URL"] + path, data, kind))
for path in ("/users", "/login"):
    send(path, name="bookkeeper", password="correct-horse-7")
send("/entries", text="Rent for March")
send("/entries")
