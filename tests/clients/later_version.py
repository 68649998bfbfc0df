"""Gives the client that check.py generates the values of a later version. Takes the URL of a node."""

import sys

import httpx
from plenary_client import AuthenticatedClient, models
from plenary_client.api.meetings import get_events

url = sys.argv[1]


def events_from(response: httpx.Response) -> models.EventListResponse | models.Problem | None:
    transport = httpx.MockTransport(lambda _: response)
    return get_events.sync(client=AuthenticatedClient(url, token="unused", httpx_args={"transport": transport}))


event = {"meeting_id": "meeting_1", "revision": 7}
events = [{**event, "type": "meeting_changed"}, {**event, "type": "hologram_started", "depth": 3}]
listed = events_from(httpx.Response(200, json={"success": True, "data": {"events": events, "next_since": 7}}))
assert isinstance(listed, models.EventListResponse), listed
known, unknown = listed.data.events
assert known.type_ is models.EventType.MEETING_CHANGED, known
assert unknown.type_ == "hologram_started" and unknown["depth"] == 3, unknown

real = httpx.get(f"{url}/api/events", trust_env=False)
refusal = events_from(httpx.Response(real.status_code, json={**real.json(), "code": "NOT_INVENTED_YET"}))
assert isinstance(refusal, models.Problem) and refusal.code == "NOT_INVENTED_YET", refusal
