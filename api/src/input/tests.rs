//! Each table lists the accepted forms of one value, and the forms that must be rejected.

use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, Method};
use encoding_rs::WINDOWS_1252;
use serde_json::{Value, json};

use super::address::{Mailbox, canonical, read};
use super::encoding::decode;
use super::path::{page_for, tidy_uri};
use super::time::{Moment, read as read_time, read_moment};

fn content_type(value: &str) -> HeaderMap {
    let value = value.parse().unwrap();
    HeaderMap::from_iter([(CONTENT_TYPE, value)])
}

#[test]
fn text_is_decoded_from_the_encodings_that_clients_send() {
    let text = r#"{"a":"Grüße €"}"#;
    let wide = |mark: &str, unit: fn(u16) -> [u8; 2]| -> Vec<u8> {
        format!("{mark}{text}").encode_utf16().flat_map(unit).collect()
    };
    let widest =
        |unit: fn(u32) -> [u8; 4]| -> Vec<u8> { text.chars().flat_map(|letter| unit(letter.into())).collect() };
    let (legacy, ..) = WINDOWS_1252.encode(text);
    let json = "application/json";
    let table = [
        (json, text.as_bytes().to_vec()),
        (json, format!("\u{feff}{text}").into_bytes()),
        (json, wide("\u{feff}", u16::to_le_bytes)),
        (json, wide("\u{feff}", u16::to_be_bytes)),
        (json, wide("", u16::to_le_bytes)),
        (json, wide("", u16::to_be_bytes)),
        (json, widest(u32::to_le_bytes)),
        (json, widest(u32::to_be_bytes)),
        ("application/json; charset=windows-1252", legacy.to_vec()),
        ("application/json; Charset=\"ISO-8859-1\"", legacy.to_vec()),
        // The library declares the wrong charset.
        ("application/json; charset=ISO-8859-1", text.as_bytes().to_vec()),
        ("application/json; charset=utf-16", text.as_bytes().to_vec()),
        ("application/json; charset=unknown", text.as_bytes().to_vec()),
        ("application/json; charset=utf8", text.as_bytes().to_vec()),
    ];
    for (kind, bytes) in table {
        assert_eq!(decode(&bytes, &content_type(kind)).as_deref(), Ok(text), "{kind}: {bytes:x?}");
    }
    let cyrillic = b"{\"a\":\"\xcf\xf0\xe8\xe2\xe5\xf2\"}";
    assert_eq!(decode(cyrillic, &content_type("text/json;charset=windows-1251")).unwrap(), r#"{"a":"Привет"}"#);
    for (kind, word) in [(json, "at byte 8, after"), ("application/json; charset=klingon", "`klingon`")] {
        let fault = decode(&legacy, &content_type(kind)).unwrap_err();
        assert!(fault.contains(word) && fault.contains("UTF-8"), "{fault}");
    }
}

#[test]
fn addresses_are_understood_as_people_paste_them() {
    let ada = || vec![Mailbox { name: String::new(), address: "ada@example.org".to_owned() }];
    for sent in [
        "ada@example.org",
        " ada@example.org\u{a0}",
        "ada@example.org;",
        "ada@example.org, ",
        "<ada@example.org>",
        "'ada@example.org'",
        "mailto:ada@example.org",
        "MAILTO:ada@example.org?subject=Hi",
        "<mailto:ada@example.org>",
        "ada@EXAMPLE.org.",
        "\u{200b}ada@example.org\n",
        "“ada@example.org”",
        "(ada@example.org)",
        "**ada@example.org**",
    ] {
        assert_eq!(read(sent), Ok(ada()), "{sent:?}");
    }
    let both = [("Lovelace, Ada", "ada@example.org"), ("", "bob@example.org")];
    let both: Vec<Mailbox> =
        both.map(|(name, address)| Mailbox { name: name.to_owned(), address: address.to_owned() }).into();
    for sent in [
        "\"Lovelace, Ada\" <ada@example.org>, bob@example.org",
        "Lovelace, Ada <ada@example.org>; bob@example.org;",
        "=?utf-8?Q?Lovelace=2C_Ada?= <ada@example.org>\nbob@example.org",
    ] {
        assert_eq!(read(sent).as_ref(), Ok(&both), "{sent:?}");
    }
    assert_eq!(read("ada@example.org bob@example.org").map(|found| found.len()), Ok(2));
    for wrong in [
        "ada@",
        "ada",
        "Ada <ada>",
        "ada@example.org, bob",
        "@example.org",
        "Ada <ada@exa mple.org>",
        "ada@@example.org",
        "ada@example..org",
        "ada@example.org/",
        "ada(at)example@org!",
    ] {
        assert!(read(wrong).is_err(), "{wrong}");
    }
    for sent in ["ada@xn--mnchen-3ya.example", "ada@MÜNCHEN.example", "ada@mu\u{308}nchen.example"] {
        assert_eq!(canonical(sent), "ada@münchen.example", "{sent}");
    }
}

#[test]
fn times_have_a_year_with_four_digits_in_utc() {
    let read = |sent: &str| read_time(&sent.into()).map(|time| time.to_string()).ok();
    assert_eq!(read("9999-12-31T23:59:59-05:00").as_deref(), Some("9999-12-31T23:59:59.999Z"));
    assert_eq!([read("1000-01-01T00:00+01:00"), read("1 Jan 0100 00:00:00 GMT")], [None, None]);
}

#[test]
fn times_are_understood_if_they_have_one_meaning() {
    let nine = "2027-01-04T09:00:00Z";
    for sent in [
        nine,
        "2027-01-04t09:00:00z",
        "2027-01-04 09:00:00Z",
        "2027-01-04T09:00Z",
        "2027-01-04T10:00:00+0100",
        "2027-01-04T10:00:00+01",
        "2027-01-04 10:00 +01:00",
        "2027-01-04T10:00:00 01:00",
        "2027-01-04T09:00:00.000Z",
        "2027-01-04T09:00:00,000Z",
        "20270104T090000Z",
        "2027-01-04 09:00 UTC",
        "2027-01-04T10:00:00+01:00[Europe/Berlin]",
        "2027-01-04T10:00[Europe/Berlin]",
        "2027-01-04 10:00 Europe/Berlin",
        "Mon, 04 Jan 2027 09:00:00 GMT",
        "Mon Jan 04 2027 10:00:00 GMT+0100 (Central European Standard Time)",
        "04.01.2027 09:00 Z",
        "2027/01/04 9:00 AM Z",
        "4 January 2027 09:00 UTC",
        "1799053200",
        "1799053200000",
        "\u{a0}2027-01-04T09:00:00Z\n",
    ] {
        assert_eq!(read_time(&json!(sent)).map(|time| time.to_string()).as_deref(), Ok(nine), "{sent}");
    }
    for sent in [json!(1_799_053_200), json!(1_799_053_200_000_u64), json!(1_799_053_200.0)] {
        assert_eq!(read_time(&sent).map(|time| time.to_string()).as_deref(), Ok(nine), "{sent}");
    }
    for sent in ["2027-01-04", "2027/01/04", "04.01.2027", "20270104", "Jan 4, 2027"] {
        let Ok(Moment::Day { start, end }) = read_moment(&json!(sent)) else { panic!("{sent}") };
        let day = (start.to_string(), end.to_string());
        assert_eq!(day, ("2027-01-04T00:00:00Z".to_owned(), "2027-01-05T00:00:00Z".to_owned()), "{sent}");
    }
    for (sent, hint) in [
        (json!("2027-01-04"), "2027-01-04T10:00:00Z"),
        (json!("2027-01-04T09:00:00"), "2027-01-04T09:00:00Z"),
        (json!("04.01.2027 09:00"), "2027-01-04T09:00:00Z"),
        (json!("01/02/2027"), "2027-02-01 or 2027-01-02"),
        (json!("46391"), "2027-01-04"),
        (json!(46391.375), "2027-01-04"),
        (
            json!("2027-03-28 02:30 Europe/Berlin"),
            "is skipped when the clocks change: choose another time, or write it with an offset",
        ),
        (json!("2027-10-31 02:30 Europe/Berlin"), "occurs twice when the clocks change"),
        (json!("soon"), "2027-01-31T10:00:00Z"),
        (json!("2027-02-30T10:00:00Z"), "2027-01-31T10:00:00Z"),
        (json!(true), "2027-01-31T10:00:00Z"),
        (Value::from(12), "2027-01-31T10:00:00Z"),
    ] {
        let fault = read_time(&sent).unwrap_err().to_string();
        assert!(fault.contains(hint), "{sent}: {fault}");
    }
}

#[test]
fn small_variations_of_a_url_lead_to_the_page() {
    let id = format!("meeting_{}", "0a".repeat(16));
    let table = [
        (format!("/m/{id}/"), format!("./../../m/{id}")),
        (format!("/m/{id}."), format!("./../m/{id}")),
        (format!("/m/{id}%3E?a=1"), format!("./../m/{id}?a=1")),
        (format!("//m/{id}%20"), format!("./../../m/{id}")),
        (format!("/M/{}", id.to_uppercase()), format!("./../m/{id}")),
        (format!("/m/{id}/Recordings"), format!("./../../m/{id}/recordings")),
        (format!("/m/{id}/recordings/x/"), format!("./../../../../m/{id}/recordings/x")),
        ("/login/".to_owned(), "./../login".to_owned()),
        ("/Webhooks".to_owned(), "./webhooks".to_owned()),
        ("/index.html".to_owned(), "./".to_owned()),
        ("/invite/Ab-_1/".to_owned(), "./../../invite/Ab-_1".to_owned()),
    ];
    for (path, page) in table {
        assert_eq!(page_for(&path.parse().unwrap()), Some(page), "{path}");
    }
    for path in ["/", "/m/nonsense", "/m/non%20sense", "/login", "/api/meeting/", "/unknown/"] {
        assert_eq!(page_for(&path.parse().unwrap()), None, "{path}");
    }
    let tidy = |method: Method, uri: &str| tidy_uri(&method, &uri.parse().unwrap()).map(|uri| uri.to_string());
    assert_eq!(tidy(Method::GET, "//api/meeting/?q=a/").as_deref(), Some("/api/meeting?q=a/"));
    for (method, path) in [(Method::GET, "/api/meeting"), (Method::GET, "/m/x/"), (Method::DELETE, "/api/meeting/x/")] {
        assert_eq!(tidy(method, path), None, "{path}");
    }
}
