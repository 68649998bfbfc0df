//! Refuses every response whose structure is not the one that providers send. It runs before the signature is verified.
//!
//! ```text
//! Response ─┬─ Signature?     refers to the Response
//!           └─ Assertion ──── Signature?     refers to the Assertion
//! ```
//!
//! With one assertion in the whole document, the assertion that is verified is the one that is read.

use saml_rs::constants::{digest_algorithm, signature_algorithm, status_code, transform_algorithm};
use saml_rs::xml::XmlLimits;
use saml_rs::xml::dom::{Node, parse_with_limits};

use super::error::{SamlFailure, quote};
use super::{select, size, subtree};

/// The library runs a signature's transforms before it knows who made it, so XPath and XSLT must not get there.
const ALGORITHMS: [&str; 8] = [
    transform_algorithm::ENVELOPED_SIGNATURE,
    transform_algorithm::EXC_C14N,
    signature_algorithm::RSA_SHA256,
    signature_algorithm::RSA_SHA384,
    signature_algorithm::RSA_SHA512,
    digest_algorithm::SHA256,
    digest_algorithm::SHA384,
    digest_algorithm::SHA512,
];

/// Real responses are about eight elements deep, and have one element for each of a user's groups.
const DEPTH_MAX: usize = 32;
const ELEMENTS_MAX: usize = 5_000;

pub(super) fn limits() -> XmlLimits {
    XmlLimits { max_depth: DEPTH_MAX, max_nodes: ELEMENTS_MAX, ..XmlLimits::default() }
}

/// Parses a successful response that is within the limits. Nothing in it is verified yet.
pub(super) fn response(xml: &str) -> Result<Node, SamlFailure> {
    size::check(xml)?;
    check_prefixes(xml)?;
    let response = parse_with_limits(xml, limits())?.root;
    check_status(&response)?;
    Ok(response)
}

/// Returns the assertion of a response that has no encryption, or was decrypted.
pub(super) fn only_assertion(response: &Node) -> Result<Node, SamlFailure> {
    if ["EncryptedAssertion", "EncryptedID", "EncryptedAttribute"].iter().any(|name| count(response, name) > 0) {
        let problem = "a part of the assertion is encrypted separately, which this server can't read";
        let fix = "let the provider encrypt only the whole assertion, not its NameID or attributes";
        return Err(SamlFailure::new("encrypted", problem, fix));
    }
    let assertion = match (&select(response, &["Assertion"])[..], count(response, "Assertion")) {
        (_, 0) => return Err(SamlFailure::malformed("it has no assertion")),
        (&[assertion], 1) if count(response, "Response") == 1 => assertion,
        _ => return Err(SamlFailure::wrapped("it has a second or a nested assertion or response")),
    };
    let mut expected = 0;
    for signed in [response, assertion] {
        if let [signature] = select(signed, &["Signature"])[..] {
            check_signature(signature, signed)?;
            expected += 1;
        }
    }
    if count(response, "Signature") != expected {
        return Err(SamlFailure::wrapped("it has a signature in an unusual place"));
    }
    if select(assertion, &["Subject", "NameID"]).len() > 1 {
        let fix = "let the provider send one persistent NameID";
        return Err(SamlFailure::new("no_user_id", "the assertion has several NameIDs", fix));
    }
    Ok(assertion.clone())
}

/// The library reads attributes without their prefix, so it takes `xmlns:Name="role"` for the attribute `Name`. Anyone
/// can add such a declaration to a signed element, because exclusive canonicalization drops unused ones. All attributes
/// of SAML begin with a capital letter, and the usual prefixes don't.
fn check_prefixes(xml: &str) -> Result<(), SamlFailure> {
    if xml.split("xmlns:").skip(1).any(|rest| rest.starts_with(|first: char| first.is_ascii_uppercase())) {
        return Err(SamlFailure::wrapped("a namespace prefix begins with a capital letter, like an attribute"));
    }
    Ok(())
}

/// SAML Core §3.2.2.2.
fn check_status(response: &Node) -> Result<(), SamlFailure> {
    let Some(&status) = select(response, &["Status"]).first() else { return Ok(()) };
    let codes: Vec<&str> = subtree(status).into_iter().filter_map(|node| node.attr("Value")).collect();
    if codes.first().is_none_or(|code| *code == status_code::SUCCESS) {
        return Ok(());
    }
    let names = codes.iter().filter_map(|code| code.rsplit(':').next());
    let messages = select(status, &["StatusMessage"]).into_iter().map(|message| message.text.trim());
    let said = quote(names.chain(messages).collect::<Vec<_>>().join(", "));
    let problem = format!("the provider refused the sign-in ({said})");
    let fix = if codes.iter().any(|code| code.ends_with(":InvalidNameIDPolicy")) {
        "let it send a persistent NameID, or to set `attributes.user` in `auth.saml` to an attribute that is never reused"
    } else {
        "check whether you have access to this application"
    };
    Err(SamlFailure::new("refused", problem, fix))
}

/// SAML Core §5.4: a signature has one reference, to the element that contains it, and at most two transforms.
pub(super) fn check_signature(signature: &Node, signed: &Node) -> Result<(), SamlFailure> {
    let own = format!("#{}", signed.attr("ID").unwrap_or_default());
    for (name, value) in subtree(signature).into_iter().flat_map(|node| &node.attrs) {
        if name == "Algorithm" && !ALGORITHMS.contains(&value.as_str()) {
            return Err(SamlFailure::weak_algorithm(value));
        }
        if name == "URI" && *value != own {
            return Err(SamlFailure::wrapped("a signature refers to something other than the element that has it"));
        }
    }
    if count(signature, "Reference") != 1 || count(signature, "Transform") > 2 || count(signature, "Object") > 0 {
        return Err(SamlFailure::wrapped("a signature has additional content"));
    }
    Ok(())
}

pub(super) fn count(node: &Node, name: &str) -> usize {
    usize::from(node.local_name == name) + node.children.iter().map(|child| count(child, name)).sum::<usize>()
}
