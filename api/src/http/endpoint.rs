//! The definition of an endpoint: its handler together with its documentation.

use std::any::TypeId;
use std::collections::BTreeSet;

use axum::handler::Handler;
use axum::routing::{MethodRouter, delete, get, options, patch, post, put};
use axum::{Extension, Router};
use schemars::SchemaGenerator;
use serde_json::Value;

use super::access::{MeetingRequest, Member};
use super::caller::{Admin, Caller, ClusterAdmin};
use super::fields::Fields;
use super::participation::ParticipantRequest;
use super::response::{Documented, Success};
use crate::app::App;
use crate::auth::Action;
use crate::limits::rate::{Quota, Quotas};

/// The authorisation that an endpoint requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// Everyone, without a token.
    Anyone,
    /// Everyone with a user token.
    User,
    /// Administrators.
    Admin,
    /// Participants whose role allows the action.
    Member(Action),
    /// The same, and the administrators of the meeting's tenant.
    MemberOrAdmin(Action),
    /// The same as `Member`, but only the handler can check it, for example because it also accepts links.
    Custom(Action),
}

impl Access {
    /// Whether one of a handler's extractors refuses the callers who lack this access.
    fn is_enforced_by(self, extractors: &[TypeId]) -> bool {
        let guards: &[TypeId] = match self {
            Self::Anyone | Self::Custom(_) => return true,
            Self::User => &[TypeId::of::<Caller>()],
            Self::Admin => &[TypeId::of::<Admin>(), TypeId::of::<ClusterAdmin>()],
            Self::Member(_) | Self::MemberOrAdmin(_) => {
                &[TypeId::of::<ParticipantRequest>(), TypeId::of::<MeetingRequest>(), TypeId::of::<Member>()]
            }
        };
        guards.iter().any(|guard| extractors.contains(guard))
    }

    /// Passes the access to the extractors.
    ///
    /// # Panics
    /// If none of them enforces it, so that a node with such a route does not start.
    fn guard(self, path: &str, extractors: &[TypeId], service: MethodRouter<App>) -> MethodRouter<App> {
        assert!(self.is_enforced_by(extractors), "the handler of {path} has no extractor that enforces {self:?}");
        if matches!(self, Self::Member(_) | Self::MemberOrAdmin(_)) { service.layer(Extension(self)) } else { service }
    }
}

/// An action with its own rate limit, in addition to the limit for all requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LimitedAction {
    /// Creating a meeting.
    Meeting,
    /// Changing the participants of a meeting.
    People,
    /// Sending a chat message.
    Message,
    /// Uploading or reading a page of slides. This limit replaces the one for all requests.
    Slide,
}

impl LimitedAction {
    /// The rate limit for this action.
    pub(crate) const fn quota(self, quotas: &Quotas) -> &Quota {
        match self {
            Self::Meeting => &quotas.meetings,
            Self::People => &quotas.people,
            Self::Message => &quotas.messages,
            Self::Slide => &quotas.slides,
        }
    }
}

/// One method of one path.
pub(crate) struct Endpoint {
    /// The HTTP method in lower case.
    pub(crate) method: &'static str,
    pub(crate) path: &'static str,
    /// The heading in the OpenAPI document: the title of the feature.
    pub(crate) tag: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) access: Access,
    /// Additional documentation.
    pub(crate) description: &'static str,
    /// The JSON Schema of the request body.
    pub(crate) body: Option<Value>,
    /// The query parameters, as the JSON Schema of an object.
    pub(crate) query: Option<Value>,
    /// The media types that the response can have, if it is a file.
    pub(crate) media_types: &'static [&'static str],
    /// The name and description of a path parameter that is not the `id` of a resource.
    pub(crate) path_parameter: Option<(&'static str, &'static str)>,
    /// Describes the return type of the handler.
    pub(crate) success: fn(&mut SchemaGenerator) -> Success,
    /// Whether the request body is a file.
    pub(crate) takes_file: bool,
    /// The JSON Schema of the request body, if that is a multipart form.
    pub(crate) form: Option<Value>,
    /// Whether the request body is a CSV file.
    pub(crate) takes_table: bool,
    service: MethodRouter<App>,
}

/// A handler whose return type is documented. As in axum, `Arguments` allows one implementation per arity.
pub(crate) trait Returns<Arguments> {
    type Output: Documented;

    fn extractors() -> Vec<TypeId>;
}

macro_rules! returns {
    () => {};
    ($first:ident $($other:ident)*) => {
        impl<H, Fut, $first: 'static, $($other: 'static),*> Returns<($first, $($other),*)> for H
        where
            H: FnOnce($first, $($other),*) -> Fut,
            Fut: Future<Output: Documented>,
        {
            type Output = Fut::Output;

            fn extractors() -> Vec<TypeId> {
                vec![TypeId::of::<$first>(), $(TypeId::of::<$other>()),*]
            }
        }
        returns! { $($other)* }
    };
}

returns! { A1 A2 A3 A4 A5 A6 A7 A8 A9 A10 }

macro_rules! methods {
    ($($method:ident)*) => {$(
        pub(crate) fn $method<H, T, A>(path: &'static str, summary: &'static str, access: Access, handler: H) -> Self
        where
            H: Handler<T, App> + Returns<A>,
            T: 'static,
        {
            let (method, service) = (stringify!($method), access.guard(path, &H::extractors(), $method(handler)));
            Self {
                method,
                path,
                tag: "",
                summary,
                access,
                description: "",
                body: None,
                query: None,
                media_types: &[],
                path_parameter: None,
                success: H::Output::document,
                takes_file: false,
                form: None,
                takes_table: false,
                service,
            }
        }
    )*};
}

impl Endpoint {
    methods! { get post put patch delete }

    /// Adds documentation.
    pub(crate) fn description(self, description: &'static str) -> Self {
        Self { description, ..self }
    }

    /// Responds with a file of one of these media types.
    pub(crate) fn media_types(self, media_types: &'static [&'static str]) -> Self {
        Self { media_types, ..self }
    }

    /// Describes a path parameter that is not the `id` of a resource.
    pub(crate) fn path_parameter(self, name: &'static str, description: &'static str) -> Self {
        Self { path_parameter: Some((name, description)), ..self }
    }

    /// Takes a file as the request body.
    pub(crate) fn takes_file(self) -> Self {
        Self { takes_file: true, ..self }
    }

    /// Takes a multipart form with this JSON Schema as the request body.
    pub(crate) fn takes_form(self, schema: Value) -> Self {
        Self { form: Some(schema), ..self }
    }

    /// Takes a CSV file as the request body.
    pub(crate) fn takes_table(self) -> Self {
        Self { takes_table: true, ..self }
    }

    /// Applies an additional rate limit.
    pub(crate) fn limited_as(self, action: LimitedAction) -> Self {
        Self { service: self.service.layer(Extension(action)), ..self }
    }

    /// Sets the function that reads the request body.
    pub(crate) fn body<T>(self, reads: impl FnOnce(&mut Fields<'static>) -> T) -> Self {
        Self { body: Some(schema(reads)), ..self }
    }

    /// Sets the function that reads the query parameters.
    pub(crate) fn query<T>(self, reads: impl FnOnce(&mut Fields<'static>) -> T) -> Self {
        Self { query: Some(schema(reads)), ..self }
    }
}

fn schema<T>(reads: impl FnOnce(&mut Fields<'static>) -> T) -> Value {
    Fields::describe(|fields| {
        // Only the schema is needed, not the result.
        let _ = reads(fields);
    })
}

/// Lists the endpoints of a feature under one heading in the OpenAPI document.
pub(crate) fn tagged(tag: &'static str, endpoints: impl Into<Vec<Endpoint>>) -> Vec<Endpoint> {
    let mut endpoints = endpoints.into();
    for endpoint in &mut endpoints {
        endpoint.tag = tag;
    }
    endpoints
}

/// Creates the routes, which also accept the OPTIONS requests of browsers (CORS).
#[expect(clippy::disallowed_methods, reason = "each endpoint has declared its access")]
pub(crate) fn serve(all: Vec<Endpoint>) -> Router<App> {
    let paths: BTreeSet<&str> = all.iter().map(|endpoint| endpoint.path).collect();
    let router = all.into_iter().fold(Router::new(), |router, endpoint| router.route(endpoint.path, endpoint.service));
    // The OPTIONS handler is empty, because the CORS layer creates the response.
    paths.into_iter().fold(router, |router, path| router.route(path, options(async || ())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::response::MessageResponse;

    #[test]
    #[should_panic(expected = "no extractor that enforces Member(UseChat)")]
    fn a_route_whose_handler_ignores_its_access_does_not_start() {
        let handler = async |_: Caller| MessageResponse::new(0, "Hello");
        Endpoint::get("/api/meeting/{meeting_id}/new", "New", Access::Member(Action::UseChat), handler);
    }
}
