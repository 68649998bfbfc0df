//! The HTTP server of a node, which serves the same routes over plain HTTP and over HTTPS.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::http::Uri;
use axum::http::uri::PathAndQuery;
use axum::middleware::from_fn_with_state;
use axum::routing::get;
use axum::{Extension, Router};
use futures_util::future::{OptionFuture, join};
use plenary_directory::claims::SessionClaims;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use crate::app::{App, Services};
use crate::balance::{Clients, MediaFailures, PacedQueue};
use crate::features::notes::SharedNotes;
use crate::features::participants::audience::Audience;
use crate::features::reactions::collector::Reactions;
use crate::features::recordings::cut_slides;
use crate::features::whiteboards::Whiteboards;
use crate::http::application::Applications;
use crate::http::archives::include_meeting;
use crate::http::in_process::InProcess;
use crate::http::listener::HttpsListener;
use crate::http::{accept, assets, compression};
use crate::input::path::tidy_uri;
use crate::settings::Settings;
use crate::transports::bigbluebutton;
use crate::transports::forward::ForwardedRequests;
use crate::transports::livekit;
use crate::transports::lti;
use crate::transports::node_url::{self, SessionRoutes};
use crate::transports::socket_io::SocketIo;
use crate::transports::telephone::Callers;
use crate::transports::websocket::upgrade;
use crate::transports::whip;
use crate::{features, routes};

/// How long open requests and sessions have to finish when the node shuts down.
const DRAIN: Duration = Duration::from_secs(3);

/// Removes the site's path prefix from the URL of a request.
fn without_prefix(mut request: Request, prefix: &str) -> Request {
    let path = request.uri().path_and_query().map_or("", PathAndQuery::as_str);
    let rest = path.strip_prefix(prefix).filter(|rest| rest.is_empty() || rest.starts_with(['/', '?']));
    // The metrics are not part of the site, so they have no prefix.
    let rest = rest.filter(|rest| rest.split('?').next() != Some("/metrics"));
    let Some(rest) = rest.map(|rest| if rest.starts_with('/') { rest.to_owned() } else { format!("/{rest}") }) else {
        return request;
    };
    let mut uri = request.uri().clone().into_parts();
    uri.path_and_query = rest.parse().ok();
    if let Ok(uri) = Uri::from_parts(uri) {
        *request.uri_mut() = tidy_uri(request.method(), &uri).unwrap_or(uri);
    }
    request
}

#[derive(Debug)]
pub struct Server {
    app: App,
    rest: InProcess,
    resumable: livekit::Resumable,
    socket_io: SocketIo,
    /// Another port for Socket.IO.
    socket_io_listener: Option<TcpListener>,
    https_listener: Option<HttpsListener>,
}

impl Server {
    /// Creates a server that is not listening yet. The caller keeps a handle to `whiteboards`, to pass in drawings from
    /// other nodes.
    #[must_use]
    pub fn new(settings: Settings, services: Services, whiteboards: Whiteboards) -> Self {
        let mut features = features::state(settings.limits, whiteboards);
        features.insert(Arc::new(Applications(livekit::reader)));
        let app = App::new(settings, services, features, features::participants::view::describe_member);
        let rest = InProcess::new(routes::finish(routes::routes(&app), app.clone()));
        let socket_io = SocketIo::new(app.clone(), rest.clone());
        Self {
            app,
            rest,
            resumable: livekit::Resumable::default(),
            socket_io,
            socket_io_listener: None,
            https_listener: None,
        }
    }

    /// Serves Socket.IO on another port, too. Nothing else is available there.
    #[must_use]
    pub fn with_socket_io_on(self, listener: TcpListener) -> Self {
        Self { socket_io_listener: Some(listener), ..self }
    }

    /// Serves only the health checks and the metrics on another port, until this server shuts down.
    pub fn serve_probes(&self, listener: TcpListener) -> impl Future<Output = ()> + use<> {
        accept::serve(
            listener,
            routes::finish(routes::probe_routes().merge(routes::metrics()), self.app.clone()),
            self.app.clone(),
        )
    }

    /// Serves the connections of the TLS port, too. All routes except `/metrics` are available there.
    #[must_use]
    pub fn with_https_on(self, listener: HttpsListener) -> Self {
        Self { https_listener: Some(listener), ..self }
    }

    /// Serves the clients that other nodes forward to this one.
    #[must_use]
    pub fn forwarded_requests(&self) -> ForwardedRequests {
        let livekit = livekit::routes(&self.app, &self.rest, &self.resumable);
        let sessions = SessionRoutes(self.finish(self.session_routes().merge(node_url::entry_routes()).merge(livekit)));
        ForwardedRequests { app: self.app.clone(), socket_io: self.socket_io.clone(), sessions }
    }

    /// The clients connected to this node, used to move them to other nodes.
    #[must_use]
    pub fn clients(&self) -> Clients {
        self.app.clients.clone()
    }

    /// The way into meetings for people who join by telephone.
    #[must_use]
    pub fn callers(&self) -> Callers {
        Callers::new(self.app.clone(), self.rest.clone())
    }

    /// The queue in which joins wait while this node is busy.
    #[must_use]
    pub fn join_queue(&self) -> PacedQueue {
        self.app.joins.clone()
    }

    /// The queue in which API requests wait while this node is busy.
    #[must_use]
    pub fn request_queue(&self) -> PacedQueue {
        self.app.requests.clone()
    }

    /// The sessions that have a connection. The caller closes the others regularly.
    #[must_use]
    pub fn session_claims(&self) -> SessionClaims {
        self.app.claims.clone()
    }

    /// The clients that can't connect their media to this node.
    #[must_use]
    pub fn media_failures(&self) -> MediaFailures {
        self.app.media_failures.clone()
    }

    /// All routes. If the site has a path prefix, they work with and without it, because some proxies strip it.
    pub fn router(&self) -> Router {
        self.finish(self.public_routes().merge(routes::private_metrics()))
    }

    fn public_routes(&self) -> Router<App> {
        let nodes = node_url::routes(&self.app, SessionRoutes(self.finish(self.session_routes())));
        let sessions = self.session_routes().merge(nodes).merge(self.socket_io.routes());
        let livekit = livekit::routes(&self.app, &self.rest, &self.resumable);
        routes::routes(&self.app)
            .merge(assets::routes())
            .merge(features::streams::watch::routes())
            .merge(bigbluebutton::routes())
            .merge(lti::routes())
            .merge(sessions)
            .merge(livekit)
    }

    /// The routes of signalling, WHIP and WHEP.
    #[expect(clippy::disallowed_methods, reason = "a session needs a room token")]
    fn session_routes(&self) -> Router<App> {
        let signalling = Router::new().route("/ws", get(upgrade)).layer(Extension(self.rest.clone()));
        whip::routes().layer(from_fn_with_state(self.app.clone(), include_meeting)).merge(signalling)
    }

    fn finish(&self, router: Router<App>) -> Router {
        let router = compression::compress_json(routes::finish(router, self.app.clone()));
        if self.app.path_prefix.is_empty() {
            return router;
        }
        let app = self.app.clone();
        let below = router.clone().map_request(move |request| without_prefix(request, &app.path_prefix));
        router.fallback_service(below)
    }

    /// Serves clients until cancelled, then notifies the sessions and waits for open requests.
    pub async fn run(mut self, listener: TcpListener, cancelled: CancellationToken) {
        let (shutdown, hub) = (self.app.shutdown.clone(), Arc::clone(&self.app.hub));
        let (app, sessions) = (self.app.clone(), self.app.sessions.clone());
        let serving = accept::serve(listener, self.router(), self.app.clone());
        let other = self.socket_io_listener.take();
        let serving_other =
            other.map(|other| accept::serve(other, self.finish(self.socket_io.routes()), self.app.clone()));
        let https = self.https_listener.take();
        let serving_https =
            https.map(|https| accept::serve_https(https, self.finish(self.public_routes()), self.app.clone()));
        let stopped = async {
            cancelled.cancelled().await;
            shutdown.cancel();
            tokio::time::sleep(DRAIN).await;
        };
        let all_left = CancellationToken::new();
        let serving = async {
            let audience = shutdown.run_until_cancelled(app.feature::<Audience>().run(app.directory(), app.media()));
            let reactions = app.feature::<Reactions>().run(app.directory(), shutdown.clone());
            let search = shutdown.run_until_cancelled(app.refresh_caches());
            sessions.spawn(shutdown.clone().run_until_cancelled_owned(bigbluebutton::callbacks::run(app.clone())));
            sessions.spawn(shutdown.clone().run_until_cancelled_owned(cut_slides::catch_up(app.clone())));
            let serving_other = join(OptionFuture::from(serving_other), OptionFuture::from(serving_https));
            tokio::join!(serving, serving_other, hub.run(shutdown.clone()), audience, reactions, search);
            sessions.close();
            sessions.wait().await;
            all_left.cancel();
        };
        let whiteboards = app.feature::<Whiteboards>().run(Arc::clone(&app.services.directory), all_left.clone());
        let notes =
            app.feature::<SharedNotes>().run(&*app.services.directory, &app.services.room_bus, all_left.clone());
        tokio::select! {
            _ = async { tokio::join!(serving, whiteboards, notes) } => {}
            () = stopped => {}
        }
    }
}
