"""Hooks for schemathesis (scripts/properties): send one valid request for each operation that random requests rarely
satisfy, and every second random one to the same objects. At the end, print the operations that never succeeded, and exit
with 1 if there are any.
"""

import atexit
import collections
import json
import os
import urllib.request

import schemathesis
from valid_requests import DESTROYS, GOOD, HOST, URL, account, member, token

# These operations need an identity provider or a mail server, which this node does not have.
NEED_SERVERS = {
    "POST /api/auth/reset/request",
    *(f"POST /api/auth/sso/{path}" for path in ("start", "finish", "logout", "test/start", "test/finish")),
}

succeeded = set()
# For each operation, the path parameters of its valid request, and how many requests it got.
valid_paths = {}
counts = collections.Counter()


@schemathesis.serializer("application/sdp", "application/trickle-ice-sdpfrag")
def as_text(_context, value):
    return (value if isinstance(value, str) else json.dumps(value)).encode()


def has_documented_method(case):
    """Schemathesis also tries other methods on the path of an operation, of which OPTIONS succeeds."""
    return case.method.upper() == case.operation.method.upper()


@schemathesis.hook
def before_call(context, case, kwargs):
    label = case.operation.label
    if not has_documented_method(case):
        return
    who = HOST
    counts[label] += 1
    if label in DESTROYS:
        case.path_parameters = DESTROYS[label]()
    if label == "DELETE /api/me":
        who = token(member()[0]["user_id"])
    if label == "POST /api/auth/password":
        made, known = account()
        who = made["token"]
        if label not in succeeded:
            case.body = {"old_password": known["password"], "new_password": "battery staple"}
            case.media_type = "application/json"
    if label in GOOD and label not in succeeded:
        path, body = GOOD[label]()
        valid_paths[label] = {name: value for name, value in path.items() if f"{{{name}}}" in label}
        case.path_parameters, case.query = dict(valid_paths[label]), {}
        case.headers.pop("If-Match", None)
        if body is not None:
            # An operation with a text as its body has only one media type, which is already set.
            types = {str: case.media_type, bytes: "application/octet-stream"}
            case.body, case.media_type = body, types.get(type(body), "application/json")
    elif label in valid_paths and counts[label] % 2:
        case.path_parameters = dict(valid_paths[label])
    case.headers["Authorization"] = f"Bearer {who}"


@schemathesis.hook
def after_call(context, case, response):
    if has_documented_method(case) and 200 <= response.status_code < 300:
        succeeded.add(case.operation.label)


@atexit.register
def tell():
    with urllib.request.urlopen(URL + "/openapi.json") as answer:
        paths = json.load(answer)["paths"]
    described = {f"{method.upper()} {path}" for path, methods in paths.items() for method in methods} - NEED_SERVERS
    never = sorted(described - succeeded)
    print(f"{len(described) - len(never)} of {len(described)} operations succeeded at least once", *never, sep="\n  ", flush=True)
    if never:
        os._exit(1)
