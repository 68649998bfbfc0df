"""A learning platform on the stock lti1p3platform: lti_platform.py TOOL_URL. It prints its own URL.

/open?USER redirects to the tool's login. /course?USER posts the login into a frame.
"""

import json
import sys
from html import escape
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

from jwcrypto.jwk import JWK
from lti1p3platform.ltiplatform import LTI1P3PlatformConfAbstract
from lti1p3platform.message_launch import MessageLaunchAbstract
from lti1p3platform.oidc_login import OIDCLoginAbstract
from lti1p3platform.registration import Registration
from lti1p3platform.request import Request

# The role and the name. Open edX sends no name by default.
USERS = {"tess": ("Instructor", "Tess Varga"), "ben": ("Learner", None)}


def form(action, fields, target="_self"):
    inputs = "".join(f'<input type="hidden" name="{name}" value="{escape(value)}">' for name, value in fields.items())
    submit = "<script>document.forms[0].submit()</script>"
    return f'<form method="post" action="{escape(action)}" target="{target}">{inputs}</form>{submit}'


class Platform(LTI1P3PlatformConfAbstract):
    def init_platform_config(self, issuer, tool):
        key = JWK.generate(kty="RSA", size=2048)
        self._registration = (
            Registration()
            .set_iss(issuer)
            .set_client_id("plenary")
            .set_deployment_id("1")
            .set_oidc_login_url(f"{tool}/lti/login")
            .set_launch_url(f"{tool}/lti/launch")
            .set_platform_public_key(key.export_to_pem().decode())
            .set_platform_private_key(key.export_to_pem(private_key=True, password=None).decode())
        )

    def get_registration_by_params(self):
        return self._registration


class Login(OIDCLoginAbstract):
    def set_lti_message_hint(self, link):
        self._lti_message_hint = link

    def get_redirect(self, url):
        return url


class Query(Request):
    def build_metadata(self, request):
        return {"get_data": dict(parse_qsl(request))}


class Launch(MessageLaunchAbstract):
    def prepare_launch(self, preflight_response):
        user = preflight_response["login_hint"]
        role, name = USERS[user]
        self.set_user_data(user, [f"http://purl.imsglobal.org/vocab/lis/v2/membership#{role}"], name)
        self.set_resource_link_claim(preflight_response["lti_message_hint"], title="Linear algebra: weekly seminar")

    def render_launch_form(self, launch_data):
        return form(launch_data.pop("launch_url"), launch_data)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        path, _, query = self.path.partition("?")
        platform = self.server.platform
        login = Login(None, platform)
        login.set_lti_message_hint("seminar")
        if path == "/keys":
            self.respond(200, "Content-Type", "application/json", json.dumps(platform.get_jwks()))
        elif path == "/authorize":
            self.respond(200, "Content-Type", "text/html", Launch(Query(query), platform).lti_launch())
        elif path == "/open":
            self.respond(302, "Location", login.initiate_login(query))
        elif path == "/course":
            action, _, fields = login.initiate_login(query).partition("?")
            frame = '<h1>Course</h1><iframe name="tool" width="600" height="300"></iframe>'
            self.respond(200, "Content-Type", "text/html", frame + form(action, dict(parse_qsl(fields)), "tool"))
        else:
            self.send_error(404)

    def respond(self, status, header, value, body=""):
        self.send_response(status)
        self.send_header(header, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    # To a browser, this is another site than the nodes' 127.0.0.1.
    url = f"http://localhost:{server.server_port}"
    server.platform = Platform(issuer=url, tool=sys.argv[1])
    print(url, flush=True)
    server.serve_forever()
