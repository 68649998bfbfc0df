//! A flood of costly SAML responses harms neither a call nor a sign-in, on a node with the least memory that is supported.

#[expect(dead_code, reason = "the API's tests use the rest")]
#[cfg(test)]
#[path = "../../api/tests/features/profiles/saml/provider.rs"]
mod provider;

use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::try_join_all;
use plenary_tests::bystanders::Bystanders;
use plenary_tests::cgroup::Group;
use plenary_tests::{Cluster, HostOptions, Rest, now, report_duration, say};
use provider::{Asked, Key, SITE, costly, metadata, with_groups};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

const MEMORY_BYTES: u64 = 400_000_000;
const RESPONSES: usize = 50;

/// It only appears in assertions.
const URL: &str = "http://localhost";

/// A browser that has gone to the provider.
struct Visit {
    asked: Asked,
    cookie: String,
}

fn post(rest: &Rest, step: &str, body: &Value) -> RequestBuilder {
    rest.request(Method::POST, &format!("/api/auth/sso/{step}")).header("sec-fetch-site", "same-origin").json(body)
}

async fn answer(request: RequestBuilder) -> Result<Value> {
    Ok(request.send().await?.json().await?)
}

impl Visit {
    async fn start(rest: &Rest) -> Result<Self> {
        let methods = rest.get("/api/auth/methods").await?.success()?;
        let started = post(rest, "start", &json!({"provider": methods["data"]["providers"][0]["id"]})).send().await?;
        let cookie = started.headers().get("set-cookie").context("no cookie")?.to_str()?;
        let cookie = cookie.split(';').next().unwrap_or_default().to_owned();
        Ok(Self { asked: Asked::at(&started.json::<Value>().await?["data"]["url"]), cookie })
    }

    fn response(&self, key: &Key, groups: usize) -> String {
        key.sign_assertion(&with_groups(&self.asked.response().replace(SITE, URL), groups))
    }

    fn finish(&self, rest: &Rest, xml: &str) -> RequestBuilder {
        let body = json!({"state": self.asked.state, "saml_response": STANDARD.encode(xml)});
        post(rest, "finish", &body).header("cookie", &self.cookie)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn costly_responses_are_refused_while_a_call_and_a_sign_in_go_on() -> Result<()> {
    let (group, key, folder) = (Group::with_memory(MEMORY_BYTES)?, Key::new(), tempfile::tempdir()?);
    let file = folder.path().join("metadata.xml");
    fs::write(&file, metadata(&[("", &key)]))?;
    let settings = format!("[[auth.saml]]\nmetadata = {file:?}\nlabel = \"School\"\n").leak();
    let host =
        HostOptions { environment: vec![("PLENARY__HTTP__URL".to_owned(), URL.to_owned())], ..HostOptions::default() };
    let cluster = Cluster::start_in(folder, 1, 1, settings, &host).await?;
    let (node, rest) = (cluster.node(1), cluster.node(1).rest()?);
    fs::write(group.processes(), node.pid()?.to_string())?;
    let (call, stranger) = (Bystanders::start(&cluster).await?, Visit::start(&rest).await?);

    for (name, cause, xml) in costly(&stranger.response(&key, 1)) {
        let ada = Visit::start(&rest).await?;
        let mut requests: Vec<_> = (0..RESPONSES).map(|_| stranger.finish(&rest, &xml)).collect();
        requests.push(ada.finish(&rest, &ada.response(&key, 150)));
        let began = now();
        let answers = try_join_all(requests.into_iter().map(answer)).await?;
        report_duration(&format!("{RESPONSES} responses with {name}"), now() - began, Duration::from_secs(2));
        for refusal in &answers[..RESPONSES] {
            ensure!(refusal["errors"][0]["code"] == cause, "{name}: {refusal}");
        }
        ensure!(answers[RESPONSES]["data"]["name"] == "Ada", "{name}: {}", answers[RESPONSES]);
    }
    let speech = call.check(None).await?;
    // The group does not count what the node had allocated before it joined.
    let peak = node.process_status("VmHWM")? * 1024;
    say(format!("at most {} MB; {speech:?}", peak / 1_000_000));
    ensure!(peak < MEMORY_BYTES);
    Ok(())
}
