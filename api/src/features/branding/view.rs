//! The JSON representation of a tenant's branding.

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plenary_directory::model::{Branding, LegalLink, Logo, TenantId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::http::origin::Site;

/// The appearance of a tenant's pages. `null` stands for the product's own name, colour or logo.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Branding")]
pub(crate) struct BrandingView {
    name: Option<String>,
    /// The accent colour, as `#rrggbb`.
    colour: Option<String>,
    /// The URL changes with the logo, and needs no token.
    logo_url: Option<String>,
    links: Vec<LegalLinkView>,
}

/// A link to a page such as the privacy policy.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "LegalLink")]
pub(crate) struct LegalLinkView {
    label: String,
    url: String,
}

impl BrandingView {
    pub(super) fn new(app: &App, site: &Site, tenant: &TenantId, branding: Branding) -> Self {
        let tenant = utf8_percent_encode(tenant.as_str(), NON_ALPHANUMERIC);
        Self::with_logo_at(branding, |version| {
            site.link(app, &format!("/api/branding/logo?campus_id={tenant}&version={version}"))
        })
    }

    /// `url_of` returns the URL for a version of the logo.
    pub(crate) fn with_logo_at(branding: Branding, url_of: impl FnOnce(String) -> String) -> Self {
        let Branding { name, colour, logo, links } = branding;
        let links = links.into_iter().map(|LegalLink { label, url }| LegalLinkView { label, url }).collect();
        Self { name, colour, logo_url: logo.map(|logo| url_of(version_of(&logo))), links }
    }
}

/// A short hash of a logo.
pub(super) fn version_of(logo: &Logo) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(&digest(&SHA256, &logo.bytes).as_ref()[..9])
}
