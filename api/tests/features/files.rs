//! Files in the chat.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, Request, StatusCode};
use futures_util::{StreamExt, stream};
use plenary_api::settings::Settings;
use plenary_directory::model::StorageQuota;
use serde_json::{Value, json};

use crate::support::socket::{Client, LiveServer};
use crate::support::{Answer, World, request};

/// A live meeting with a host, Bob and Cyd.
struct Scene {
    open: LiveServer,
    /// The path of the meeting.
    path: String,
    host: Client,
    _bob: Client,
    cyd: Client,
    /// The participant id of Cyd.
    cyds: String,
}

impl Scene {
    async fn new() -> Self {
        Self::with(World::new()).await
    }

    async fn with(world: World) -> Self {
        let open = LiveServer::with(world).await;
        let (meeting, _) = open.world.live().await;
        let [(host, _), (bob, _), (cyd, joined)] = [
            open.joined(&meeting, "host").await,
            open.joined(&meeting, "bob").await,
            open.joined(&meeting, "cyd").await,
        ];
        let cyds = joined["participant"].as_str().expect("an id").to_owned();
        Self { open, path: format!("/api/meeting/{meeting}"), host, _bob: bob, cyd, cyds }
    }

    /// Sends a request. `path` is relative to the meeting's path.
    async fn ask(&self, who: &str, method: &str, path: &str, body: Value) -> Answer {
        let (token, path) = (self.open.world.token(who), format!("{}/{path}", self.path));
        let (path, body) = (path.trim_end_matches('/'), Some(body).filter(|body| !body.is_null()));
        self.open.world.ask(method, path, Some(&token), body.as_ref()).await
    }

    /// Uploads a file with these headers. `name` is encoded as in a URL.
    async fn upload(&self, who: &str, name: &str, headers: &[(&str, &str)], body: impl Into<Body>) -> Answer {
        let (token, path) = (self.open.world.token(who), format!("{}/files?name={name}", self.path));
        let path = path.strip_suffix("?name=").unwrap_or(&path);
        let request = request("POST", path, Some(&token), None);
        self.open.world.send(with(request, headers, body.into())).await
    }

    /// Uploads a text that has to be accepted, and returns its id.
    async fn store(&self, who: &str, name: &str, text: &str) -> String {
        let answer = self.upload(who, name, &[("content-type", "text/plain")], text.to_owned()).await;
        assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.text);
        id_of(&answer)
    }

    /// Sends files with a message that has no text, and returns its id.
    async fn share(&self, who: &str, files: &[&String]) -> String {
        let sent = self.ask(who, "POST", "chat", json!({"files": files})).await;
        assert_eq!(sent.status, StatusCode::CREATED, "{}", sent.text);
        sent.json()["data"]["id"].as_str().expect("an id").to_owned()
    }

    async fn read(&self, who: &str, file: &str, headers: &[(&str, &str)]) -> Answer {
        let (token, path) = (self.open.world.token(who), format!("{}/files/{file}", self.path));
        self.open.world.send(with(request("GET", &path, Some(&token), None), headers, Body::empty())).await
    }

    /// The path of a user's download link for a file.
    async fn link(&self, who: &str, file: &str) -> String {
        let link = self.ask(who, "GET", &format!("files/{file}/link"), Value::Null).await.json();
        let url = link["data"]["url"].as_str().expect("a link");
        url.find("/api/").map(|at| url[at..].to_owned()).expect("a path")
    }

    /// The names of the files that the user `who` can see.
    async fn names(&self, who: &str) -> Vec<Value> {
        let list = self.ask(who, "GET", "files", Value::Null).await.json();
        list["data"]["files"].as_array().expect("a list").iter().map(|file| file["name"].clone()).collect()
    }
}

fn with(mut request: Request<Body>, headers: &[(&str, &str)], body: Body) -> Request<Body> {
    for (name, value) in headers {
        let name: axum::http::HeaderName = name.parse().expect("a name");
        request.headers_mut().insert(name, value.parse().expect("a value"));
    }
    *request.body_mut() = body;
    request
}

fn id_of(answer: &Answer) -> String {
    answer.json()["data"]["files"][0]["id"].as_str().expect("an id").to_owned()
}

/// The values of these headers, in the given order.
fn values<'a, const N: usize>(headers: &'a HeaderMap, names: [&str; N]) -> [&'a str; N] {
    names.map(|name| headers.get(name).map_or("", |value| value.to_str().expect("ASCII")))
}

#[tokio::test]
async fn others_see_a_file_when_it_is_sent_until_its_message_is_deleted() {
    let mut scene = Scene::new().await;
    let file = scene.store("bob", "plan.txt", "at nine").await;
    assert_eq!((scene.names("bob").await, scene.names("host").await), (vec![json!("plan.txt")], vec![]));
    assert_eq!(scene.read("cyd", &file, &[]).await.code(), "FILE_NOT_FOUND");
    assert_eq!(scene.ask("cyd", "POST", "chat", json!({"files": [file]})).await.code(), "FILE_NOT_FOUND");

    let message = scene.share("bob", &[&file]).await;
    let info = json!([{"id": file, "name": "plan.txt", "media_type": "text/plain", "size": 7}]);
    let told = scene.cyd.push("message").await;
    assert_eq!((&told["message"], &told["files"]), (&json!(""), &info));
    let history = scene.ask("cyd", "GET", "chat", Value::Null).await.json();
    assert_eq!(history["data"]["messages"][0]["files"], info);
    assert!(scene.ask("cyd", "GET", "chat/export", Value::Null).await.text.contains("plan.txt"));
    assert_eq!(scene.read("cyd", &file, &[]).await.text, "at nine");
    let again = scene.ask("bob", "POST", "chat", json!({"files": [file]})).await;
    assert_eq!(again.code(), "FILE_NOT_FOUND", "a file belongs to one message");
    assert!(again.text.contains("has already been shared"), "{}", again.text);

    let deleted = scene.ask("bob", "DELETE", &format!("chat/{message}"), Value::Null).await;
    assert_eq!(deleted.status, StatusCode::OK, "{}", deleted.text);
    assert!(scene.cyd.push("message_changed").await["files"].is_null());
    assert_eq!(scene.read("bob", &file, &[]).await.code(), "FILE_NOT_FOUND");
}

#[tokio::test]
async fn files_of_private_messages_are_private() {
    let scene = Scene::new().await;
    let file = scene.store("bob", "gift.txt", "a kite").await;
    let sent = scene.ask("bob", "POST", "chat", json!({"message": "psst", "to": scene.cyds, "files": [file]})).await;
    assert_eq!(sent.status, StatusCode::CREATED, "{}", sent.text);
    assert_eq!(scene.read("cyd", &file, &[]).await.text, "a kite");
    for (method, path) in [("GET", format!("files/{file}/link")), ("DELETE", format!("files/{file}"))] {
        assert_eq!(scene.ask("host", method, &path, Value::Null).await.code(), "FILE_NOT_FOUND");
    }
    assert_eq!(scene.names("host").await, [""; 0]);
}

#[tokio::test]
async fn owners_and_hosts_delete_single_files() {
    let mut scene = Scene::new().await;
    let [first, second] = [scene.store("bob", "1.txt", "1").await, scene.store("bob", "2.txt", "2").await];
    scene.share("bob", &[&first, &second]).await;
    assert_eq!(scene.host.push("message").await["files"][1]["name"], "2.txt");
    let denied = scene.ask("cyd", "DELETE", &format!("files/{first}"), Value::Null).await;
    assert_eq!(denied.status, StatusCode::FORBIDDEN, "{}", denied.text);
    for (who, file, left) in [("bob", &first, 1), ("host", &second, 0)] {
        let deleted = scene.ask(who, "DELETE", &format!("files/{file}"), Value::Null).await;
        assert_eq!(deleted.status, StatusCode::OK, "{}", deleted.text);
        let changed = scene.cyd.push("message_changed").await;
        assert_eq!(changed["files"].as_array().map_or(0, Vec::len), left, "{changed}");
    }
}

#[tokio::test]
async fn hosts_can_forbid_attendees_to_send_files() {
    let scene = Scene::new().await;
    let file = scene.store("bob", "1.txt", "1").await;
    let denied = json!({"attendee_permissions": {"share_files": false}});
    assert_eq!(scene.ask("host", "PATCH", "", denied).await.status, StatusCode::OK);
    for refused in
        [scene.upload("bob", "2.txt", &[], "2").await, scene.ask("bob", "POST", "chat", json!({"files": [file]})).await]
    {
        assert_eq!(refused.code(), "ACCESS_DENIED");
        assert!(refused.text.contains("files"), "{}", refused.text);
    }
    assert_eq!(scene.ask("bob", "POST", "chat", json!({"message": "oh"})).await.status, StatusCode::CREATED);
    scene.store("host", "3.txt", "3").await;
}

#[tokio::test]
async fn browsers_never_run_a_file() {
    const TYPES: [&str; 3] = ["content-type", "content-disposition", "x-content-type-options"];
    let scene = Scene::new().await;
    for (name, media_type, is_image) in [
        ("a.png", "image/png", true),
        ("a.svg", "image/svg+xml", false),
        ("a.html", "text/html", false),
        ("a.js", "text/javascript", false),
        ("a.png", "text/html; charset=utf-8", false),
    ] {
        let stored = scene.upload("bob", name, &[("content-type", media_type)], "<script>alert(1)</script>").await;
        let file = id_of(&stored);
        let answer = scene.read("bob", &file, &[]).await;
        let shown = [if is_image { "image/png" } else { "application/octet-stream" }, "nosniff"];
        let [content_type, disposition, sniffing] = values(&answer.headers, TYPES);
        assert_eq!([content_type, sniffing], shown, "{name} as {media_type}");
        assert_eq!(disposition.starts_with("inline;"), is_image, "{disposition}");
        let [policy] = values(&answer.headers, ["content-security-policy"]);
        assert!(policy.contains("default-src 'none'") && policy.ends_with("sandbox"), "{policy}");

        // A link needs no token, and anyone can be tricked into opening one. Range responses must therefore have the
        // same protective headers as the whole file.
        let link = scene.link("bob", &file).await;
        for (method, headers) in [("GET", &[][..]), ("GET", &[("range", "bytes=8-15")]), ("HEAD", &[])] {
            let opened = with(request(method, &link, None, None), headers, Body::empty());
            let answer = scene.open.world.send(opened).await;
            assert!(answer.status.is_success(), "{}", answer.text);
            let [content_type, disposition, sniffing] = values(&answer.headers, TYPES);
            assert_eq!([content_type, sniffing], shown, "{method} {name} as {media_type}");
            assert!(disposition.starts_with("attachment;"), "{disposition}");
            assert_eq!(values(&answer.headers, ["content-security-policy"]), [policy]);
        }
    }
}

#[tokio::test]
async fn names_are_text() {
    let scene = Scene::new().await;
    for (sent, name, saved) in [
        ("%3Cimg%20src%3Dx%20onerror%3Dalert(1)%3E", "<img src=x onerror=alert(1)>", "%3Cimg%20src%3Dx"),
        ("..%2F..%2Fetc%2Fpasswd", "../../etc/passwd", ".._.._etc_passwd"),
        ("C%3A%5CWindows%5Ca.txt", "C:\\Windows\\a.txt", "C%3A_Windows_a.txt"),
        ("invoice_%E2%80%AEfdp.exe", "invoice_fdp.exe", "invoice_fdp.exe"),
        ("%22%0D%0ASet-Cookie%3A%20a.txt", "\" Set-Cookie: a.txt", "%22%20Set-Cookie%3A%20a.txt"),
        ("Gr%C3%BC%C3%9Fe%20%F0%9F%91%8B.txt", "Grüße 👋.txt", "Gr%C3%BC%C3%9Fe%20%F0%9F%91%8B.txt"),
    ] {
        let stored = scene.upload("bob", sent, &[], "x").await;
        assert_eq!(stored.json()["data"]["files"][0]["name"], name);
        let answer = scene.read("bob", &id_of(&stored), &[]).await;
        let [disposition] = values(&answer.headers, ["content-disposition"]);
        assert!(disposition.contains(&format!("filename*=UTF-8''{saved}")), "{disposition}");
        assert!(!answer.headers.contains_key("set-cookie"));
    }
    let unnamed = scene.upload("bob", "", &[("content-disposition", "attachment; filename=\"b.txt\"")], "x").await;
    assert_eq!(unnamed.json()["data"]["files"][0]["name"], "b.txt");
    assert_eq!(scene.upload("bob", "", &[], "x").await.json()["data"]["files"][0]["name"], "file");
}

#[tokio::test]
async fn forms_can_have_several_files() {
    const FORM: &str = "--x\r\nContent-Disposition: form-data; name=\"title\"\r\n\r\nMinutes\r\n\
        --x\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a %22b%22.txt\"\r\n\
        Content-Type: text/plain\r\n\r\none\r\n\
        --x\r\nContent-Disposition: form-data; name=\"f\"; filename=\"c.png\"\r\n\
        Content-Type: application/octet-stream\r\n\r\ntwo\r\n\
        --x\r\nContent-Disposition: form-data; name=\"empty\"; filename=\"\"\r\n\r\n\r\n--x--\r\n";
    let scene = Scene::new().await;
    let form = [("content-type", "multipart/form-data; boundary=x")];
    let stored = scene.upload("bob", "", &form, FORM).await;
    let files = stored.json()["data"]["files"].clone();
    let names_and_types = [0, 1].map(|at| json!([files[at]["name"], files[at]["media_type"], files[at]["size"]]));
    assert_eq!(names_and_types, [json!(["a \"b\".txt", "text/plain", 3]), json!(["c.png", "image/png", 3])]);
    assert_eq!(files.as_array().map(Vec::len), Some(2));

    // Test a form in which no file was chosen, and a form that is truncated in the middle of a file.
    let (_, nothing) = FORM.split_at(FORM.rfind("--x\r\n").expect("a part"));
    let (cut, _) = FORM.split_at(FORM.find("one").expect("a file") + 1);
    assert_eq!(scene.upload("bob", "", &form, nothing).await.paths(), ["file"]);
    assert_eq!(scene.upload("bob", "", &form, cut).await.status, StatusCode::BAD_REQUEST);
    assert_eq!(scene.names("bob").await.len(), 2);
}

#[tokio::test]
async fn forms_are_read_as_libraries_write_them() {
    const FORM: &[u8] =
        b"----=_Part_0\r\nContent-Disposition: form-data; name=\"file\"; filename=\"Gr%C3%BC%C3%9Fe\"\r\n\
        Content-Type: Image/*; q=1\r\n\r\n\xff\xd8\xff<script>\r\n----=_Part_0--\r\n";
    let scene = Scene::new().await;
    let form = [("content-type", "Multipart/Form-Data; charset=UTF-8; Boundary=--=_Part_0")];
    let bytes = FORM.chunks(1).map(|byte| Ok::<_, std::io::Error>(Bytes::from_static(byte)));
    let stored = scene.upload("bob", "", &form, Body::from_stream(stream::iter(bytes))).await;
    let file = stored.json()["data"]["files"][0].clone();
    assert_eq!((&file["name"], &file["media_type"]), (&json!("Grüße"), &json!("image/jpeg")), "{}", stored.text);
}

#[tokio::test]
async fn errors_name_what_is_wrong_with_a_form() {
    const TEXT: &str = "--x\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\nplan.pdf\r\n--x--\r\n";
    const OPEN: &str = "--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\none\r\n";
    let scene = Scene::new().await;
    for (content_type, form, named) in [
        ("multipart/form-data", TEXT, "has no `boundary`"),
        ("multipart/form-data; boundary=y", TEXT, "the `boundary` of `Content-Type`"),
        ("multipart/form-data; boundary=x", TEXT, "`filename`"),
        ("multipart/form-data; boundary=x", OPEN, "`--BOUNDARY--`"),
    ] {
        let refused = scene.upload("bob", "", &[("content-type", content_type)], form).await;
        assert!(refused.status == StatusCode::BAD_REQUEST && refused.text.contains(named), "{}", refused.text);
    }
    assert_eq!(scene.names("bob").await, [""; 0]);
}

#[tokio::test]
async fn a_form_whose_headers_never_end_does_not_fill_the_memory() {
    let scene = Scene::new().await;
    let taken = Arc::<AtomicUsize>::default();
    let (counter, part) = (Arc::clone(&taken), Bytes::from(vec![b'a'; 1_000_000]));
    let begin = Bytes::from("--x\r\nContent-Disposition: form-data; filename=");
    let endless = stream::once(async { begin }).chain(stream::repeat(part).take(100));
    let body = endless.map(move |part| {
        counter.fetch_add(1, Ordering::Relaxed);
        Ok::<_, std::io::Error>(part)
    });
    let form = [("content-type", "multipart/form-data; boundary=x")];
    let refused = scene.upload("bob", "", &form, Body::from_stream(body)).await;
    assert_eq!((refused.status, refused.paths()), (StatusCode::BAD_REQUEST, vec!["body".to_owned()]));
    assert!(taken.load(Ordering::Relaxed) < 10, "{taken:?} megabytes were read");
}

#[tokio::test]
async fn clients_can_read_parts_and_ask_whether_a_file_has_changed() {
    let scene = Scene::new().await;
    let digits: String = (0..500).map(|number| format!("{number:04}")).collect();
    let file = scene.store("bob", "digits.txt", &digits).await;
    let whole = scene.read("bob", &file, &[]).await;
    let [tag, length, ranges] = values(&whole.headers, ["etag", "content-length", "accept-ranges"]);
    assert_eq!((&whole.text, length, ranges), (&digits, "2000", "bytes"));

    for (range, expected, header) in [
        ("bytes=4-7", "0001", "bytes 4-7/2000"),
        ("bytes=1996-", "0499", "bytes 1996-1999/2000"),
        ("bytes=-4", "0499", "bytes 1996-1999/2000"),
        ("bytes=1996-9999", "0499", "bytes 1996-1999/2000"),
    ] {
        let part = scene.read("bob", &file, &[("range", range), ("if-range", tag)]).await;
        assert_eq!((part.status, &*part.text), (StatusCode::PARTIAL_CONTENT, expected), "{range}");
        assert_eq!(values(&part.headers, ["content-range"]), [header]);
    }
    let behind = scene.read("bob", &file, &[("range", "bytes=2000-")]).await;
    assert_eq!(behind.status, StatusCode::RANGE_NOT_SATISFIABLE);
    assert_eq!(values(&behind.headers, ["content-range"]), ["bytes */2000"]);
    // The whole file is returned if the client has another version, or if the range is unclear.
    for headers in [[("range", "bytes=4-7"), ("if-range", "\"old\"")], [("range", "lines=1-2"), ("if-range", tag)]] {
        let answer = scene.read("bob", &file, &headers).await;
        assert_eq!((answer.status, answer.text.len()), (StatusCode::OK, 2000), "{headers:?}");
    }
    let known = scene.read("bob", &file, &[("if-none-match", tag)]).await;
    assert_eq!((known.status, &*known.text), (StatusCode::NOT_MODIFIED, ""));
}

#[tokio::test]
async fn a_link_works_without_a_token_for_as_long_as_its_owner_may_read_the_file() {
    let scene = Scene::new().await;
    let file = id_of(&scene.upload("bob", "a.png", &[], "image").await);
    scene.share("bob", &[&file]).await;
    let link = scene.link("cyd", &file).await;
    let path = &*link;
    let open = async |path: &str| scene.open.world.ask("GET", path, None, None).await;
    let saved = open(path).await;
    assert_eq!((saved.status, &*saved.text), (StatusCode::OK, "image"));
    assert!(values(&saved.headers, ["content-disposition"])[0].starts_with("attachment;"));

    let other = scene.store("bob", "b.txt", "b").await;
    assert_eq!(open(&path.replace(&file, &other)).await.code(), "FILE_NOT_FOUND", "it is for one file");
    assert_eq!(open(&path[..path.len() - 5]).await.status, StatusCode::UNAUTHORIZED);
    let removed = scene.ask("host", "DELETE", "participants", json!({"participant_ids": [scene.cyds]})).await;
    assert_eq!(removed.status, StatusCode::OK, "{}", removed.text);
    assert_eq!(open(path).await.code(), "FILE_NOT_FOUND");
}

#[tokio::test]
async fn limits_are_named_when_they_are_reached() {
    let settings = World::new().settings;
    let quota = StorageQuota { per_meeting: 25, ..settings.storage_quota };
    let scene = Scene::with(World::with(Settings { largest_file: 10, storage_quota: quota, ..settings })).await;
    let file = "0123456789";
    // Clients don't always declare the file's length.
    let parts = || Body::from_stream(stream::iter([file, "x"].map(|part| Ok::<_, std::io::Error>(Bytes::from(part)))));
    for (body, length) in [(parts(), None), (Body::from(format!("{file}x")), Some(("content-length", "20000")))] {
        let refused = scene.upload("bob", "a", length.as_slice(), body).await;
        assert_eq!((refused.status, refused.code()), (StatusCode::PAYLOAD_TOO_LARGE, "PAYLOAD_TOO_LARGE".to_owned()));
        assert!(refused.text.contains("10 bytes"), "{}", refused.text);
    }
    for _ in 0..2 {
        scene.store("bob", "a", file).await;
    }
    let list = scene.ask("bob", "GET", "files", Value::Null).await.json();
    assert_eq!((&list["data"]["max_file_bytes"], &list["data"]["free_bytes"]), (&json!(5), &json!(5)));
    let refused = scene.upload("cyd", "a", &[], file).await;
    assert_eq!((refused.status, refused.code()), (StatusCode::CONFLICT, "STORAGE_LIMIT_REACHED".to_owned()));
    scene.open.world.storage.is_full.store(true, Ordering::Relaxed);
    let refused = scene.upload("cyd", "a", &[], "1").await;
    assert_eq!(refused.status, StatusCode::INSUFFICIENT_STORAGE);
    assert!(refused.text.contains("disk"), "{}", refused.text);
}

#[tokio::test]
async fn operators_can_turn_files_off() {
    let settings = World::new().settings;
    let scene = Scene::with(World::with(Settings { largest_file: 0, ..settings })).await;
    for body in ["", "x"] {
        let refused = scene.upload("bob", "a", &[], body).await;
        assert_eq!((refused.status, refused.code()), (StatusCode::FORBIDDEN, "ACCESS_DENIED".to_owned()));
    }
}

#[tokio::test]
async fn an_upload_that_breaks_off_leaves_nothing_and_a_repeated_one_only_one_file() {
    let scene = Scene::new().await;
    let parts = [Ok(Bytes::from("beginning")), Err(std::io::Error::other("the connection is closed"))];
    let broken = scene.upload("bob", "a.txt", &[], Body::from_stream(stream::iter(parts))).await;
    assert_eq!((broken.status, broken.paths()), (StatusCode::BAD_REQUEST, vec!["body".to_owned()]));
    assert_eq!(scene.names("bob").await, [""; 0]);

    let key = [("idempotency-key", "upload-1")];
    let [first, again] = [scene.upload("bob", "a.txt", &key, "a").await, scene.upload("bob", "a.txt", &key, "a").await];
    assert_eq!(first.status, StatusCode::CREATED, "{}", first.text);
    assert_eq!(id_of(&first), id_of(&again));
    assert_eq!(scene.names("bob").await, ["a.txt"]);
    assert_eq!(scene.upload("bob", "a.txt", &key, "b").await.status, StatusCode::UNPROCESSABLE_ENTITY);
}
