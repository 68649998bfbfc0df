//! Large responses, and many at a time.

use futures_util::future::join_all;
use serde_json::json;

use super::super::cause;
use super::provider::{Asked, costly, with_groups};
use super::{ada, finish, scene, sign_in, visit};
use crate::ALLOCATOR;

#[tokio::test]
async fn a_response_that_would_expand_is_refused_before_it_does() {
    let (world, provider) = scene();
    let (mut browser, asked) = visit(&world).await;
    for (name, expected, xml) in costly(&provider.key.sign_assertion(&asked.response())) {
        let before = ALLOCATOR.total_allocated();
        let answer = finish(&world, &mut browser, &asked, &xml).await;
        let mebibytes = (ALLOCATOR.total_allocated() - before) >> 20;
        assert_eq!(json!(cause(&answer)), expected, "{name}: {}", answer.text);
        assert!(mebibytes < if expected == "too_large" { 5 } else { 64 }, "{name}: {mebibytes} MiB");
    }
    let form = format!("RelayState=a&SAMLResponse={}", "'".repeat(1_000));
    let page = world.ask_as("POST", "/saml/acs", None, "application/x-www-form-urlencoded", form).await;
    assert_eq!(page.paths(), ["SAMLResponse"]);
}

#[tokio::test]
async fn a_thousand_groups_and_inclusive_namespaces_fit() {
    let (world, provider) = scene();
    let list = "<p:Extensions><InclusiveNamespaces xmlns='http://www.w3.org/2001/10/xml-exc-c14n#' \
        PrefixList='#default samlp saml ds xs xsi'/></p:Extensions><p:Status>";
    let respond = |asked: &Asked| {
        let xml = with_groups(&asked.response(), 1_200).replace("<p:Status>", list);
        provider.key.sign_response(&provider.key.sign_assertion(&xml))
    };
    assert_eq!(sign_in(&world, respond).await, ada());
}

#[tokio::test]
async fn simultaneous_sign_ins_from_one_address_wait_for_their_turn() {
    let (world, provider) = scene();
    let mut visits = join_all((0..200).map(|_| visit(&world))).await;
    let respond = |asked: &Asked| provider.key.sign_assertion(&with_groups(&asked.response(), 150));
    let responses: Vec<String> = visits.iter().map(|(_, asked)| respond(asked)).collect();
    let finishing =
        visits.iter_mut().zip(&responses).map(|((browser, asked), xml)| finish(&world, browser, asked, xml));
    for answer in join_all(finishing).await {
        assert!(answer.status.is_success(), "{}", answer.text);
    }
}
