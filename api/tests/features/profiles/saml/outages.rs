//! The metadata can't be read, while the provider works.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use axum::http::StatusCode;
use plenary_api::auth::{SamlProvider, SamlRegistration, SamlUsers};
use plenary_directory::model::Timestamp;

use super::super::single_sign_on::Browser;
use super::super::{cause, minutes_later};
use super::provider::{Key, MockSaml, SITE, metadata};
use super::{finish, other_node, scene, sign_in, start, visit};

#[tokio::test]
async fn sign_ins_go_on_for_a_day() {
    for (page, expected) in [(None, "unreachable"), (Some("<h1>Maintenance</h1>"), "invalid_metadata")] {
        let ((world, provider), minutes, new) = (scene(), Arc::<AtomicI64>::default(), Key::new());
        let world = minutes_later(&world, &minutes);
        let id_at = async |minute: i64, key: &Key| {
            minutes.store(minute, Ordering::Relaxed);
            let found = sign_in(&world, |asked| key.sign_assertion(&asked.response_with(minute, &[]))).await;
            found.get(0).unwrap_or(&found).clone()
        };
        assert_eq!(id_at(0, &provider.key).await, "ada-7");
        *provider.metadata.lock() = page.map(str::to_owned);
        assert_eq!([id_at(1, &provider.key).await, id_at(23 * 60, &provider.key).await], ["ada-7"; 2]);
        minutes.store(25 * 60, Ordering::Relaxed);
        assert_eq!(cause(&start(&world, &mut Browser::default()).await), expected);

        *provider.metadata.lock() = Some(metadata(&[("", &new)]));
        assert_eq!([id_at(26 * 60, &new).await, id_at(26 * 60, &provider.key).await], ["ada-7", "wrong_certificate"]);
    }
}

#[tokio::test]
async fn a_refresh_lets_another_node_finish_the_sign_in() {
    let (world, provider) = scene();
    let (refreshed, new) = (other_node(&world, &provider).await, other_node(&world, &provider).await);
    refreshed.settings.saml[0].refresh(world.services.clock.now()).await;
    let (mut browser, asked) = visit(&world).await;
    *provider.metadata.lock() = None;
    let response = provider.key.sign_assertion(&asked.response());
    assert_eq!(cause(&finish(&new, &mut browser, &asked, &response).await), "unreachable");
    assert_eq!(finish(&refreshed, &mut browser, &asked, &response).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_file_that_was_removed_has_no_copy() {
    let (mock, file) = (MockSaml::new(), std::env::temp_dir().join(format!("{}.xml", uuid::Uuid::new_v4())));
    std::fs::write(&file, metadata(&[("", &mock.key)])).unwrap();
    let (metadata, label) = (file.display().to_string(), Some("School".to_owned()));
    let registration = SamlRegistration { metadata, label, users: SamlUsers::default() };
    let provider = SamlProvider::new(registration, SITE, mock).unwrap();
    let before = provider.metadata(Timestamp::from_millis(0)).await.is_ok();
    std::fs::remove_file(file).unwrap();
    assert_eq!([before, provider.metadata(Timestamp::from_millis(10_000)).await.is_ok()], [true, false]);
}
