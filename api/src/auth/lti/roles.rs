//! Reads the roles in a launch (LTI Core 1.3 §A.2), also in the deprecated forms of LTI 1.1.

use plenary_directory::model::{LtiRegistration, LtiRole};

const VOCABULARY: &str = "http://purl.imsglobal.org/vocab/lis/v2/";

/// The only role that hosts under a registration of version 0.5.
const RELEASED_HOST: &str = "http://purl.imsglobal.org/vocab/lis/v2/membership#Instructor";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    Course,
    /// This includes the roles in the platform's system.
    Institution,
}

/// A role's scope, its name, and the name of its sub-role. `None` for the role of another vocabulary.
fn parse(role: &str) -> Option<(Scope, &str, &str)> {
    let in_course = |name| {
        let (name, sub_role) = str::split_once(name, ['#', '/']).unwrap_or((name, ""));
        Some((Scope::Course, name, sub_role))
    };
    if let Some(path) = role.strip_prefix(VOCABULARY) {
        return match path.strip_prefix("membership") {
            Some(name) => in_course(name.get(1..)?),
            None => Some((Scope::Institution, path.split_once("person#")?.1, "")),
        };
    }
    match role.strip_prefix("urn:lti:").and_then(|rest| rest.split_once(":ims/lis/")) {
        Some(("role", name)) => in_course(name),
        Some((_, name)) => Some((Scope::Institution, name, "")),
        None if role.contains(':') => None,
        None => in_course(role),
    }
}

fn kind(role: (Scope, &str, &str)) -> Option<LtiRole> {
    Some(match role {
        (Scope::Course, "TeachingAssistant", _) | (Scope::Course, "Instructor", "Grader") => LtiRole::TeachingAssistant,
        (Scope::Course, "Instructor", sub_role) if sub_role.starts_with("TeachingAssistant") => {
            LtiRole::TeachingAssistant
        }
        (Scope::Course, "Instructor", _) => LtiRole::Instructor,
        (Scope::Course, "ContentDeveloper", _) => LtiRole::ContentDeveloper,
        (Scope::Course, "Administrator", _) => LtiRole::Administrator,
        (Scope::Institution, "Instructor" | "Faculty", _) => LtiRole::InstitutionInstructor,
        (Scope::Institution, "Administrator" | "SysAdmin", _) => LtiRole::InstitutionAdministrator,
        _ => return None,
    })
}

/// A role in the course outranks those in the institution: on Canvas, somebody who teaches one course can learn in another.
pub(super) fn is_host(sent: &[String], registration: &LtiRegistration) -> bool {
    if registration.host_roles.is_empty() {
        return sent.iter().any(|role| role == RELEASED_HOST);
    }
    let roles = || sent.iter().filter_map(|role| parse(role));
    let scope = if roles().any(|role| role.0 == Scope::Course) { Scope::Course } else { Scope::Institution };
    roles().filter(|role| role.0 == scope).filter_map(kind).any(|role| registration.hosts(role))
}

/// A role as people who wait are shown it, so that they can tell their administrator.
pub(super) fn short_name(role: &str) -> String {
    role.trim_start_matches(VOCABULARY).chars().take(60).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn full(role: &str) -> String {
        role.replacen("…", VOCABULARY, 1)
    }

    #[test]
    fn each_form_of_a_role_is_read() {
        use LtiRole::*;
        for (role, expected) in [
            ("…membership#Instructor", Some(Instructor)),
            ("…membership/Instructor#PrimaryInstructor", Some(Instructor)),
            ("Instructor", Some(Instructor)),
            ("urn:lti:role:ims/lis/Instructor/Lecturer", Some(Instructor)),
            ("…membership/Instructor#TeachingAssistant", Some(TeachingAssistant)),
            ("…membership#TeachingAssistant", Some(TeachingAssistant)),
            ("urn:lti:role:ims/lis/TeachingAssistant/Grader", Some(TeachingAssistant)),
            ("…membership/ContentDeveloper#Librarian", Some(ContentDeveloper)),
            ("…membership#Administrator", Some(Administrator)),
            ("…institution/person#Faculty", Some(InstitutionInstructor)),
            ("urn:lti:instrole:ims/lis/Instructor", Some(InstitutionInstructor)),
            ("…system/person#SysAdmin", Some(InstitutionAdministrator)),
            ("…person#Administrator", Some(InstitutionAdministrator)),
            ("…membership/Learner#Instructor", None),
            ("https://other.example/membership#Instructor", None),
            ("…membership", None),
        ] {
            assert_eq!(parse(&full(role)).and_then(kind), expected, "{role}");
        }
    }

    #[test]
    fn the_course_outranks_the_institution_and_old_registrations_get_no_new_hosts() {
        let old = LtiRegistration::default();
        let new = old.clone().with_host_roles(vec![LtiRole::Instructor, LtiRole::InstitutionInstructor]);
        for (sent, now, before) in [
            (&["…membership#Instructor", "…membership#Learner"][..], true, true),
            (&["Instructor"], true, false),
            (&["…institution/person#Instructor", "…system/person#User"], true, false),
            (&["…institution/person#Instructor", "…membership#Learner"], false, false),
            (&["…membership/Instructor#TeachingAssistant"], false, false),
            (&[], false, false),
        ] {
            let sent: Vec<String> = sent.iter().copied().map(full).collect();
            assert_eq!([is_host(&sent, &new), is_host(&sent, &old)], [now, before], "{sent:?}");
        }
    }
}
