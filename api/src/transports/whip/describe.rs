//! The OpenAPI description of WHIP and WHEP.

use serde_json::{Map, Value, json};

use super::{Protocol, SDP, TRICKLE};

/// The introduction for the API documentation.
pub(crate) const ABOUT: &str = include_str!("WHIP.md");

/// The OpenAPI paths.
pub(crate) fn paths() -> Map<String, Value> {
    let mut paths = Map::new();
    for protocol in [Protocol::Whip, Protocol::Whep] {
        let endpoint = format!("/{}/{{meeting_id}}", protocol.path());
        paths.insert(format!("{endpoint}/{{participant}}/{{session}}"), session(protocol));
        paths.insert(endpoint, json!({"post": post(protocol)}));
    }
    paths
}

fn post(protocol: Protocol) -> Value {
    let (summary, what, direction, answer_direction) = match protocol {
        Protocol::Whip => ("Publish with WHIP", "sends", "sendonly", "recvonly"),
        Protocol::Whep => ("Watch with WHEP", "receives", "recvonly", "sendonly"),
    };
    let text = |direction: &str, setup: &str| json!({"schema": body_schema(), "examples": {"example": {"value": sdp(direction, setup)}}});
    let name = json!({
        "name": "name", "in": "query", "schema": {"type": "string", "minLength": 1, "maxLength": 100},
        "description": "The participant's name. Default: the name of the user.",
    });
    let consent = json!({
        "name": "recording_consent", "in": "query", "schema": {"type": "boolean"},
        "description": "Whether the client's media may be recorded. By default, it is not. The header \
            `Plenary-Recording-Consent` has the same effect.",
    });
    let streaming = json!({
        "name": "streaming_consent", "in": "query", "schema": {"type": "boolean"},
        "description": "Whether the client's media may be streamed live. By default, it is not. The header \
            `Plenary-Streaming-Consent` has the same effect.",
    });
    let parameters = match protocol {
        Protocol::Whip => json!([parameter("meeting_id"), name, consent, streaming]),
        Protocol::Whep => json!([parameter("meeting_id"), name]),
    };
    let created = json!({
        "description": "The SDP answer. The session lasts until it is deleted or the client stops sending.",
        "headers": {
            "Location": header("The URL of the session, for `PATCH` and `DELETE`."),
            "ETag": header("Identifies the ICE session, for `If-Match`."),
            "Link": header("A TURN server with credentials (`rel=\"ice-server\"`). One header for each server; none \
                if the cluster has no TURN servers."),
            "Accept-Patch": header(TRICKLE),
        },
        "content": {SDP: text(answer_direction, "passive")},
    });
    json!({
        "operationId": format!("post_{}", protocol.path()),
        "tags": [TAG],
        "summary": summary,
        "description": format!("For clients that {what} audio and video. See {TAG} above."),
        "parameters": parameters,
        "requestBody": {"required": true, "content": {SDP: text(direction, "actpass")}},
        "responses": {
            "201": created,
            "307": {
                "description": "This node is full. Send the same request, with the token, to the node in `Location`.",
                "headers": {"Location": header("The endpoint on a node with spare capacity.")},
            },
            "400": error("The body is not a valid SDP offer, or its media has the wrong direction."),
            "401": error("The token is not valid, or the meeting does not allow guests and there is no token."),
            "403": error("A host would have to admit the client, the meeting is locked, or the user was removed."),
            "404": error("There is no such meeting."),
            "406": error("An m-line has no supported codec. The message lists the supported codecs. No part of the \
                offer is used."),
            "409": error("The meeting has not started, or is full."),
            "410": error("The meeting has ended."),
            "415": error("The content type must be `application/sdp`."),
            "503": error("The cluster has no quorum, or is full. Try again after the time in `Retry-After`."),
            "default": error("Error"),
        },
        "security": [{"user": []}, {}],
    })
}

fn session(protocol: Protocol) -> Value {
    let parameters = json!(["meeting_id", "participant", "session"].map(parameter));
    let tag = json!({
        "name": "If-Match", "in": "header", "schema": {"type": "string"},
        "description": "The `ETag` of the response to the `POST`.",
    });
    let mut patched = parameters.clone();
    if let Value::Array(all) = &mut patched {
        all.push(tag);
    }
    json!({
        "patch": {
            "operationId": format!("patch_{}", protocol.path()),
            "tags": [TAG],
            "summary": "Send ICE candidates",
            "description": "Anyone who knows the session URL can use this. The node learns the client's addresses \
                from its connectivity checks, so candidates are only acknowledged. To restart ICE, send a new `POST` \
                to the endpoint.",
            "parameters": patched,
            "requestBody": {"content": {TRICKLE: {"schema": body_schema()}}},
            "responses": {
                "204": {"description": "Success"},
                "412": error("`If-Match` does not match this session."),
                "415": error("The content type must be `application/trickle-ice-sdpfrag`."),
                "422": error("ICE restart is not supported."),
                "default": error("Error"),
            },
            "security": [],
        },
        "delete": {
            "operationId": format!("delete_{}", protocol.path()),
            "tags": [TAG],
            "summary": "End a session",
            "description": "Anyone who knows the session URL can use this, on any node.",
            "parameters": parameters,
            "responses": {
                "200": {"description": "Success"},
                "404": error("There is no such session, or it has ended."),
                "default": error("Error"),
            },
            "security": [],
        },
    })
}

const TAG: &str = "WHIP and WHEP";

fn parameter(name: &str) -> Value {
    let description = match name {
        "meeting_id" => "The `id` of the meeting.",
        _ => "From the `Location` header of the response to the `POST`.",
    };
    json!({"name": name, "in": "path", "required": true, "schema": {"type": "string"}, "description": description})
}

/// Client generators send bodies of other media types than JSON as bytes.
fn body_schema() -> Value {
    json!({"type": "string", "format": "binary"})
}

fn header(description: &str) -> Value {
    json!({"description": description, "schema": {"type": "string"}})
}

fn error(description: &str) -> Value {
    json!({"description": description, "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Problem"}}}})
}

/// An example session description with audio and video.
fn sdp(direction: &str, setup: &str) -> String {
    let print = ["AB"; 32].join(":");
    let line = |kind: &str, mid: u8, payload: u8, codec: &str| {
        format!(
            "m={kind} 9 UDP/TLS/RTP/SAVPF {payload}\r\nc=IN IP4 0.0.0.0\r\na=mid:{mid}\r\na={direction}\r\na=rtcp-mux\r\na=setup:{setup}\r\n\
             a=ice-ufrag:Kq3x\r\na=ice-pwd:wT8bq0Vd7RzcF5mYx2LhPn1e\r\na=fingerprint:sha-256 {print}\r\na=rtpmap:{payload} {codec}\r\n"
        )
    };
    let lines = line("audio", 0, 111, "opus/48000/2") + &line("video", 1, 96, "VP8/90000");
    format!("v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0 1\r\n{lines}")
}
