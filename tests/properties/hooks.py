"""Hooks for schemathesis (scripts/properties): send one valid request for each operation before any random ones, and
every second random one to the same objects. At the end, print the operations that never succeeded, and exit with 1 if
there are any.
"""

import atexit
import collections
import json
import os
import re
import sys
import urllib.request

import schemathesis
from valid_requests import CALLERS, DESTROYS, FORM, HOST, MEETING, RECORDING, URL, account, ask, member, stop_streams, streamed, token, valid_request

# These operations need an identity provider, an LDAP server, a mail server, a model or LibreOffice, which this node need not have.
NEED_SERVERS = {
    f"POST {MEETING}/slide-conversion",
    "POST /api/auth/ldap/test",
    "POST /api/auth/reset/request",
    *(f"POST /api/{path}" for path in ("me/emails/request", "me/emails/confirm", "users/{user_id}/confirm")),
    *(f"{method} {MEETING}/registrations{path}" for method, path in (("POST", ""), ("POST", "/confirm"), ("PATCH", ""))),
    *(f"{method} {RECORDING}/{path}" for method, path in (("POST", "transcript"), ("POST", "summary"), ("PATCH", "summary"))),
    *(f"POST /api/auth/sso/{path}" for path in ("start", "finish", "logout", "test/start", "test/finish")),
}

succeeded = set()
# For each operation, the response to its valid request.
first_responses = {}
# For each operation, the path parameters of its valid request, and how many requests it got.
valid_paths = {}
counts = collections.Counter()
# The operation for which a stream is running.
streaming_for = None


@schemathesis.serializer("application/sdp", "application/trickle-ice-sdpfrag")
def as_text(_context, value):
    return (value if isinstance(value, str) else json.dumps(value)).encode()


def has_documented_method(case):
    """Schemathesis also tries other methods on the path of an operation, of which OPTIONS succeeds."""
    return case.method.upper() == case.operation.method.upper()


@schemathesis.hook
def before_add_examples(context, examples):
    """Adds the request that `before_call` makes valid, so that success depends on neither the seed nor the number of requests."""
    media_types = context.operation.get_request_payload_content_types()
    body = {"body": {}, "media_type": media_types[0]} if media_types else {}
    path = {parameter.name: "placeholder" for parameter in context.operation.path_parameters}
    examples.insert(0, context.operation.Case(path_parameters=path, **body))


@schemathesis.hook
def before_call(context, case, kwargs):
    global streaming_for
    label = case.operation.label
    if not has_documented_method(case):
        return
    if streamed and label != streaming_for:
        stop_streams()
        valid_paths.pop(streaming_for, None)
    counts[label] += 1
    if counts[label] == 1:
        valid_paths[label], case.query, body = valid_request(label)
        case.path_parameters = dict(valid_paths[label])
        if body is not None:
            # An operation with a text or a form as its body has only one media type, which is already set.
            types = {str: case.media_type, bytes: "application/octet-stream"}
            case.body, case.media_type = body, types.get(type(body), FORM if case.media_type == FORM else "application/json")
    elif label in DESTROYS:
        case.path_parameters = DESTROYS[label]()
    elif counts[label] % 2:
        if label not in valid_paths:
            valid_paths[label] = valid_request(label)[0]
        case.path_parameters = dict(valid_paths[label])
    streaming_for = label if streamed else None
    who = CALLERS.get(str((case.path_parameters or {}).get("meeting_id")), HOST)
    if label == "DELETE /api/me":
        who = token(member()[0]["user_id"])
    if label == "POST /api/auth/password":
        made, known = account()
        who = made["token"]
        if counts[label] == 1:
            case.body = {"old_password": known["password"], "new_password": "battery staple"}
    case.headers["Authorization"] = f"Bearer {who}"


@schemathesis.hook
def after_call(context, case, response):
    label = case.operation.label
    first_responses.setdefault(label, response)
    if not (has_documented_method(case) and 200 <= response.status_code < 300):
        return
    succeeded.add(label)
    if label == "PUT /api/policy":
        # A random policy would forbid much of what the later requests do.
        ask("PUT", "/api/policy")
    if label == f"POST {MEETING}/stream/start":
        streamed.append(case.path_parameters)
        stop_streams()


@atexit.register
def tell():
    with urllib.request.urlopen(URL + "/openapi.json") as answer:
        paths = json.load(answer)["paths"]
    labels = (f"{method.upper()} {path}" for path, methods in paths.items() for method in methods)
    only = sys.argv[sys.argv.index("--include-name-regex") + 1]
    selected = {label for label in labels if re.search(only, label)}
    described = selected - NEED_SERVERS
    never = sorted(described - succeeded)
    print(f"{len(described) - len(never)} of {len(described)} operations succeeded at least once", flush=True)
    for label in never:
        response = first_responses.get(label)
        reason = f"{response.status_code} {response.text}" if response else "no response"
        print(f"  {label} needs a valid request in tests/properties/valid_requests.py: {reason}", flush=True)
    if never or not selected:
        os._exit(1)
