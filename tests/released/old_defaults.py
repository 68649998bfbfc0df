"""Meetings, a user and a secret that 0.6.0 has stored with its unsafe defaults, which an upgrade must end."""

import subprocess

from platforms import ROOT, BigBlueButton, create_key
from series import expect
from visit import Node


class OldDefaults:
    def __init__(self, node: Node) -> None:
        """Stores them through a node of 0.6.0, and checks that the holes are open there."""
        self.platform, self.viewers = BigBlueButton(node), 0
        self.key = create_key(node, "moodle")["key"]
        self.room = self.platform.call("create", meetingID="maths", name="Maths", webcamsOnlyForModerator="true")
        plan = {"meeting_name": "Class", "meeting_start_time": "2077-01-04T09:00:00Z"}
        invitation = {"participants": [{"email": "kim@example.org"}], "send_invitation": True}
        for user in ("leaver", "heir"):
            token = node.token(f"{user}@dale")
            meeting = node.call("POST", "/api/meeting", token, plan)["data"]["id"]
            node.call("POST", f"/api/meeting/{meeting}/participants", token, invitation)
        node.call("POST", "/api/users/leaver/link", node.token(ROOT), {"user_id": "heir"})
        holes = self.holes(node)
        expect("the holes of 0.6.0", holes, dict.fromkeys(holes, True))

    def holes(self, node: Node) -> dict[str, bool]:
        """Whether each hole is open."""
        room = f"/api/meeting/{self.room['internalMeetingID']}"
        outbox = node.call("GET", "/api/outbox", node.token(ROOT))["data"]
        expect("the outbox has the invitation", "kim@example.org" in str(outbox), True)
        permissions = node.call("GET", room, self.key)["data"]["attendee_permissions"]
        self.viewers += 1
        name = f"Viewer {self.viewers}"
        viewer = {"userID": self.viewers, "fullName": name, "role": "VIEWER", "redirect": "false"}
        link = self.platform.call("join", meetingID="maths", **viewer)["url"].partition("#link=")[2]
        node.call("POST", f"{room}/join", link, {})
        people = node.call("GET", f"{room}/participants", self.key)["data"]["participants"]
        (record,) = (one for one in people if one["name"] == name)
        return {
            "the outbox shows an invitee's personal link": "#invitation=" in str(outbox),
            "a room shows the cameras that its platform hides": permissions.get("camera", True),
            "a linked former id signs in": node.call("GET", "/api/me", node.token("leaver@dale"), refused=True)[
                "success"
            ],
            "a secret vouches for any user id": not record.get("unverified"),
        }

    def expect_closed(self, nodes: list[Node]) -> None:
        for node in nodes:
            holes = self.holes(node)
            expect(f"the holes on node {node.number}", holes, dict.fromkeys(holes, False))
        doctor = [nodes[0].binary, "doctor", "--data-dir", nodes[0].data, "--config", nodes[0].config]
        report = subprocess.run(doctor, capture_output=True, text=True, check=False).stdout
        expect(f"doctor asks about the secret in: {report}", "trust_user_ids" in report, True)
        print(f"{len(holes)} holes of 0.6.0 are closed on all nodes, and doctor asks about the secret")
