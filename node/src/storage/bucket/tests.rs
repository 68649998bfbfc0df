//! Tests against mocks of S3 and of the credential services. The mocks listen on loopback, and clients are given no
//! other addresses.

use std::collections::BTreeMap;
use std::io::{self, Read, Seek};
use std::net::SocketAddr;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::serve::Listener;
use futures_util::TryStreamExt;
use object_store::Certificate;
use parking_lot::Mutex;
use plenary_directory::model::ObjectId;
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::PrivateKeyDer;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use uuid::Uuid;

use super::*;
use crate::config::Secret;
use crate::storage::Backend;

const ID: ObjectId = ObjectId::from_uuid(Uuid::from_u128(7));

/// The path of that object below the bucket.
const KEY: &str = "/cluster/07/00000000000000000000000000000007";

const ROLE_KEYS: &str = r#"{"AccessKeyId": "ROLEKEY", "SecretAccessKey": "s", "Token": "role-token", "Expiration": "2999-01-01T00:00:00Z"}"#;

const STS_KEYS: &str = "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>\
    <AccessKeyId>ROLEKEY</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>role-token</SessionToken>\
    <Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>";

/// A request that a mock has received.
#[derive(Debug, Clone)]
struct Seen {
    method: Method,
    uri: Uri,
    headers: HeaderMap,
}

impl Seen {
    fn line(&self) -> String {
        format!("{} {}", self.method, self.uri.path())
    }

    fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Behaviour {
    Working,
    /// Never responds to a download, and responds to an upload only after the third download attempt.
    Slow,
    /// Refuses all requests in the way that Amazon does when keys have expired.
    Expired,
}

/// A mock with all the paths of S3 and of the credential services, except `POST ?delete`.
struct Service {
    behaviour: Behaviour,
    seen: watch::Sender<Vec<Seen>>,
    objects: Mutex<BTreeMap<String, Bytes>>,
}

async fn respond(
    State(service): State<Arc<Service>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let request = Seen { method, uri, headers };
    service.seen.send_modify(|seen| seen.push(request.clone()));
    match service.behaviour {
        Behaviour::Working => {}
        Behaviour::Slow if request.method == Method::GET => std::future::pending().await,
        Behaviour::Slow => {
            let is_late = |seen: &Vec<Seen>| seen.iter().filter(|one| one.method == Method::GET).count() >= 3;
            service.seen.subscribe().wait_for(is_late).await.map(drop).expect("the service exists");
        }
        Behaviour::Expired => {
            let token = request.header("x-amz-security-token");
            let error = format!(
                "<Error><Code>ExpiredToken</Code>\n<Token-0>{token}</Token-0>\
                 <CanonicalRequest>x-amz-security-token:{token}</CanonicalRequest><RequestId>4711</RequestId></Error>"
            );
            return (StatusCode::BAD_REQUEST, error).into_response();
        }
    }
    let (path, mut objects) = (request.uri.path(), service.objects.lock());
    match (request.method.as_str(), path) {
        ("PUT", "/latest/api/token") => "metadata-token".into_response(),
        ("GET", "/latest/meta-data/iam/security-credentials/") => "plenary".into_response(),
        ("GET", "/latest/meta-data/iam/security-credentials/plenary" | "/v1/credentials") => ROLE_KEYS.into_response(),
        ("POST", "/sts") => STS_KEYS.into_response(),
        ("PUT", _) => {
            objects.insert(path.to_owned(), body);
            [("etag", "\"1\"")].into_response()
        }
        ("GET", _) => objects.get(path).map_or_else(
            || StatusCode::NOT_FOUND.into_response(),
            |content| {
                let range = format!("bytes 0-{}/{}", content.len() - 1, content.len());
                (StatusCode::PARTIAL_CONTENT, [("content-range", range)], content.clone()).into_response()
            },
        ),
        ("DELETE", _) => {
            objects.remove(path);
            StatusCode::NO_CONTENT.into_response()
        }
        _ => StatusCode::METHOD_NOT_ALLOWED.into_response(),
    }
}

struct TlsListener(TcpListener, TlsAcceptor);

impl Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, SocketAddr) {
        let (stream, from) = self.0.accept().await.expect("a connection");
        (self.1.accept(stream).await.expect("the client trusts the certificate"), from)
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

struct Mock {
    url: String,
    service: Arc<Service>,
    _task: JoinSet<()>,
}

impl Mock {
    async fn start(behaviour: Behaviour) -> Self {
        Self::serve("http", TcpListener::bind("127.0.0.1:0").await.expect("a free port"), behaviour)
    }

    /// Starts the mock with TLS. Also returns the options of a client that trusts it.
    async fn encrypted() -> (Self, ClientOptions) {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
        let key = PrivateKeyDer::try_from(made.signing_key.serialize_der()).expect("a key");
        let config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()
            .expect("versions")
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key)
            .expect("a certificate with its key");
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let mock = Self::serve("https", TlsListener(listener, Arc::new(config).into()), Behaviour::Working);
        (mock, ClientOptions::new().with_root_certificate(Certificate::from_der(made.cert.der()).expect("DER")))
    }

    fn serve(scheme: &str, listener: impl Listener<Addr = SocketAddr>, behaviour: Behaviour) -> Self {
        let url = format!("{scheme}://{}", listener.local_addr().expect("it is bound"));
        let service = Arc::new(Service { behaviour, seen: watch::Sender::default(), objects: Mutex::default() });
        let (router, mut task) = (Router::new().fallback(respond).with_state(Arc::clone(&service)), JoinSet::new());
        task.spawn(async move { axum::serve(listener, router).await.expect("it serves") });
        Self { url, service, _task: task }
    }

    fn seen(&self) -> Vec<Seen> {
        self.service.seen.borrow().clone()
    }

    fn lines(&self) -> Vec<String> {
        self.seen().iter().map(Seen::line).collect()
    }

    /// A bucket of this service, without credentials.
    fn bucket(&self) -> Bucket {
        Bucket { name: "files".to_owned(), endpoint: self.url.clone(), ..Bucket::default() }
    }

    /// A bucket of this service, with temporary keys.
    fn bucket_with_keys(&self) -> Bucket {
        let (secret, session_token) = (Secret("s3cret".to_owned()), Secret("s3ssion".to_owned()));
        Bucket { access_key: "ADA".to_owned(), secret, session_token, ..self.bucket() }
    }

    /// Checks that there were requests, and that all used this key and session token.
    fn assert_signed(&self, key: &str, token: &str) {
        let is_signed = |one: &Seen| {
            one.header("authorization").contains(&format!("Credential={key}/"))
                && one.header("x-amz-security-token") == token
        };
        let seen = self.seen();
        assert!(!seen.is_empty() && seen.iter().all(is_signed), "{seen:?}");
    }
}

fn backend(config: &Bucket, options: ClientOptions) -> Backend {
    Backend::with_clients(Clients::with_options(config, options).expect("clients"), "cluster".into())
}

async fn write(backend: &Backend) -> Result<(), Fault> {
    let mut writer = backend.write(ID, None)?;
    writer.write(&Bytes::from_static(b"hello")).await?;
    writer.finish().await
}

/// The requests of [`use_once`], for an object with this path.
fn requests_of_one_use(path: &str) -> [String; 4] {
    [format!("PUT {path}"), format!("GET {path}"), format!("DELETE {path}"), format!("DELETE {path}.crc")]
}

/// Writes an object, reads it and deletes it.
async fn use_once(backend: &Backend) {
    write(backend).await.expect("written");
    let parts: Vec<Bytes> = backend.read(ID, 0..5).await.expect("found").try_collect().await.expect("read");
    assert_eq!(parts.concat(), b"hello");
    backend.delete(ID).await.expect("deleted");
}

#[tokio::test]
async fn requests_have_the_session_token_and_delete_single_objects() {
    let s3 = Mock::start(Behaviour::Working).await;
    use_once(&Backend::in_bucket(&s3.bucket_with_keys(), "cluster").expect("a backend")).await;
    assert_eq!(s3.lines(), requests_of_one_use(&format!("/files{KEY}")));
    s3.assert_signed("ADA", "s3ssion");
}

#[tokio::test]
async fn a_virtual_host_names_the_bucket() {
    let s3 = Mock::start(Behaviour::Working).await;
    let config = Bucket { endpoint: "http://s3.localhost".to_owned(), virtual_hosted: true, ..s3.bucket_with_keys() };
    // Use the mock as a proxy, so that no host name is resolved.
    use_once(&backend(&config, ClientOptions::new().with_proxy_url(&s3.url))).await;
    assert_eq!(s3.lines(), requests_of_one_use(KEY));
    assert!(s3.seen().iter().all(|one| one.header("host") == "files.s3.localhost"), "{:?}", s3.seen());
}

#[tokio::test]
async fn an_upload_outlasts_the_timeout_for_downloads() {
    let s3 = Mock::start(Behaviour::Slow).await;
    let backend = backend(&s3.bucket_with_keys(), ClientOptions::new().with_read_timeout(Duration::from_millis(300)));
    tokio::select! {
        written = write(&backend) => written.expect("written"),
        _ = backend.read(ID, 0..5) => panic!("the download was given up before the upload ended"),
    }
    assert_eq!(s3.seen().iter().filter(|one| one.method == Method::PUT).count(), 1);
}

#[tokio::test]
async fn there_is_no_client_without_keys_or_a_role() {
    let s3 = Mock::start(Behaviour::Working).await;
    assert!(Clients::new(&s3.bucket()).is_err());
}

/// Uses a bucket with a role whose keys come from `path` of the provider. Returns the provider's requests.
async fn use_role(provider: &Mock, options: ClientOptions, source: RoleSource, path: &str, token: &str) -> Vec<Seen> {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, token).expect("written");
    let token_file = if token.is_empty() { String::new() } else { file.path().display().to_string() };
    let role = Role { source: Some(source), url: format!("{}{path}", provider.url), token_file, arn: "arn".to_owned() };
    let s3 = Mock::start(Behaviour::Working).await;
    use_once(&backend(&Bucket { role, ..s3.bucket() }, options)).await;
    s3.assert_signed("ROLEKEY", "role-token");
    provider.seen()
}

#[tokio::test]
async fn an_instance_gets_its_keys_once_from_the_configured_address() {
    let provider = Mock::start(Behaviour::Working).await;
    let seen = use_role(&provider, ClientOptions::new(), RoleSource::Instance, "/", "").await;
    let roles = "GET /latest/meta-data/iam/security-credentials/";
    assert_eq!(provider.lines(), ["PUT /latest/api/token", roles, &format!("{roles}plenary")]);
    assert_eq!(seen[2].header("x-aws-ec2-metadata-token"), "metadata-token");
}

#[tokio::test]
async fn a_container_gets_its_keys_with_or_without_a_token() {
    for token in ["pod-token", ""] {
        let provider = Mock::start(Behaviour::Working).await;
        let seen = use_role(&provider, ClientOptions::new(), RoleSource::Container, "/v1/credentials", token).await;
        assert_eq!(provider.lines(), ["GET /v1/credentials"]);
        assert_eq!(seen[0].header("authorization"), token);
    }
}

#[tokio::test]
async fn a_web_identity_assumes_its_role() {
    let (provider, options) = Mock::encrypted().await;
    let seen = use_role(&provider, options, RoleSource::WebIdentity, "/sts", "jwt").await;
    assert_eq!(provider.lines(), ["POST /sts"]);
    let query = seen[0].uri.query().unwrap_or_default();
    assert!(query.contains("RoleArn=arn&") && query.contains("WebIdentityToken=jwt"), "{query}");
}

#[tokio::test]
async fn the_log_has_the_whole_error_without_secrets_and_users_read_no_address() {
    let s3 = Mock::start(Behaviour::Expired).await;
    let fault = write(&backend(&s3.bucket_with_keys(), ClientOptions::new())).await.expect_err("refused");
    let file = Arc::new(tempfile::tempfile().expect("a file"));
    let subscriber = tracing_subscriber::fmt().with_writer(Arc::clone(&file)).finish();
    let shown = tracing::subscriber::with_default(subscriber, || unavailable(fault)).to_string();
    assert_eq!(shown, "the storage service has failed (the log of the node says why)");
    let mut log = String::new();
    (&*file).rewind().and_then(|()| (&*file).read_to_string(&mut log)).expect("read");
    assert!([s3.url.as_str(), "400", "ExpiredToken", "4711"].iter().all(|part| log.contains(part)), "{log}");
    assert!(!log.contains("s3ssion") && !log.contains("s3cret") && log.lines().count() == 1, "{log}");
}

#[tokio::test]
async fn failed_requests_are_counted_but_absent_objects_are_not() {
    let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
    let _guard = metrics::set_default_local_recorder(&recorder);
    for behaviour in [Behaviour::Working, Behaviour::Expired] {
        let s3 = Mock::start(behaviour).await;
        let backend = backend(&s3.bucket_with_keys(), ClientOptions::new());
        let results = [backend.read(ID, 0..5).await.map(drop), write(&backend).await, backend.delete(ID).await];
        assert_eq!(results.map(|result| matches!(result, Err(Fault::Failed(_)))), [behaviour == Behaviour::Expired; 3]);
    }
    let metrics = recorder.handle().render();
    assert!(metrics.contains("plenary_storage_bucket_errors_total 3\n"), "{metrics}");
}

#[test]
fn an_error_is_described_with_each_cause_once() {
    let error =
        anyhow::anyhow!("connection refused").context("error sending request").context("PUT: error sending request");
    assert_eq!(describe(&*error), "PUT: error sending request: connection refused");
}
