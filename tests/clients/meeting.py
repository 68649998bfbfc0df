"""Creates, starts, joins and ends a meeting with the client that check.py generates. Takes the URL of a node."""

import sys

from plenary_client import AuthenticatedClient, Client, models
from plenary_client.api.accounts import post_auth_guest
from plenary_client.api.meetings import post_meeting, post_meeting_meeting_id_end, post_meeting_meeting_id_start
from plenary_client.api.participants import post_meeting_meeting_id_join


def success[T](response: T | models.Problem | None) -> T:
    assert response is not None and not isinstance(response, models.Problem), response
    return response


url = sys.argv[1]
guest = success(post_auth_guest.sync(client=Client(url), body=models.PostAuthGuestBody(name="Ada"))).data
client = AuthenticatedClient(url, token=guest.token)

meeting: models.Meeting = success(
    post_meeting.sync(client=client, body=models.PostMeetingBody(meeting_name="Planning"))
).data
assert meeting.created_at.tzinfo is not None
success(post_meeting_meeting_id_start.sync(meeting.id, client=client))
join = models.PostMeetingMeetingIdJoinBody()
access: models.MeetingAccess = success(post_meeting_meeting_id_join.sync(meeting.id, client=client, body=join)).data
assert access.role is models.RoleName.HOST and access.meeting_info.name == "Planning", access
ended: models.EndedMeeting = success(post_meeting_meeting_id_end.sync(meeting.id, client=client)).data
assert ended.status is models.MeetingState.ENDED, ended

refusal = post_meeting_meeting_id_join.sync(meeting.id, client=client, body=join)
assert isinstance(refusal, models.Problem) and refusal.code is models.ProblemCode.MEETING_ENDED, refusal
