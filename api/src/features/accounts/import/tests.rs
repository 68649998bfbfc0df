//! Files as spreadsheet programs and user directories save them.

use super::people::{Fault, read};

const CLEAN: [&str; 2] = ["zoe@example.org|Zoë Müller|teacher", "bob@example.org|Bob Ray|"];

fn people(file: impl AsRef<[u8]>) -> Vec<String> {
    let people = read(file.as_ref(), None).expect("the file has no faults").people.into_iter();
    let text = Option::unwrap_or_default;
    people.map(|(_, one)| format!("{}|{}|{}", one.email, text(one.name), text(one.user_type))).collect()
}

fn faults(file: impl AsRef<[u8]>) -> Vec<String> {
    let faults = read(file.as_ref(), None).expect_err("the file has faults").into_iter();
    faults.map(|Fault { row, cause }| format!("{}: {cause}", row.unwrap_or(0))).collect()
}

#[test]
fn separators_titles_and_headings_give_the_same_people() {
    for file in [
        "email,name,role\nzoe@example.org,Zoë Müller,teacher\nbob@example.org,Bob Ray,\n",
        "\u{feff}E-Mail-Adresse;Name;Rolle\r\nzoe@example.org;Zoë Müller;Teacher.\r\nbob@example.org;Bob Ray\r\n",
        "sep=;\r\nName;Vorname;Mail;Typ\r\nMüller;Zoë;zoe@example.org;teacher\r\nRay;Bob;bob@example.org;",
        "Full name\tEmail Address\tUser type\rZoë Müller\tzoe@example.org\tteacher\rBob Ray\tbob@example.org\t\r",
        "Class 7b, 2026;;\n;;\n\nEmail;Name;Role\n\nzoe@example.org;Zoë Müller;teacher\n;;\nbob@example.org;Bob Ray;\n;;\n",
        "Ask office@example.org\nemail, name, role\n zoe@example.org , \"Zoë Müller\", teacher\nmailto:bob@example.org,Bob Ray",
        "Kontakt,Name,Rolle\nzoe@example.org,Zoë Müller,teacher\nKontakt,Name,Rolle\nbob@example.org,Bob Ray,\n",
        "email,role\nZoë Müller <zoe@example.org>,teacher\nBob Ray <bob@example.org>,\n",
        "zoe@example.org,Zoë Müller,teacher\nbob@example.org,Bob Ray\n",
        "Class 7b\nZoë;Müller;zoe@example.org;teacher\nBob;Ray;bob@example.org;\n",
    ] {
        assert_eq!(people(file), CLEAN, "{file}");
    }
}

#[test]
fn encodings_give_the_same_people() {
    let file = "email;name;role\r\nzoe@example.org;Zoë Müller;teacher\r\nbob@example.org;Bob Ray;\r\n";
    let windows_1252: Vec<u8> = file.chars().map(|letter| u8::try_from(letter).unwrap()).collect();
    let utf_16 = |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{file}").encode_utf16().flat_map(bytes).collect();
    for bytes in [windows_1252, utf_16(u16::to_le_bytes), utf_16(u16::to_be_bytes)] {
        assert_eq!(people(bytes), CLEAN);
    }
}

#[test]
fn exports_of_user_directories_are_read() {
    for file in [
        "First Name [Required],Last Name [Required],Email Address [Required],Org Unit Path [Required],Recovery Email\n\
         Zoë,Müller,zoe@example.org,/,private@example.net",
        "Block credential,Display name,First name,Last name,Title,User principal name\n\
         False,Zoë Müller,,,Teacher,zoe@example.org",
        "version:v1.0\nName [displayName] Required,User name [userPrincipalName] Required\nZoë Müller,zoe@example.org",
        "id,username,email,firstname,lastname,idnumber\n7,zoe,zoe@example.org,Zoë,Müller,",
    ] {
        assert_eq!(people(file), ["zoe@example.org|Zoë Müller|"], "{file}");
    }
    let file = read(b"email,Class,role\nada@example.org,7b,Administrator", None).unwrap();
    assert_eq!(file.ignored_columns, ["Class"]);
    assert_eq!(file.people[0].1.user_type.as_deref(), Some("admin"));
}

#[test]
fn a_fault_names_its_row_and_cause() {
    let file = "Title\r\n\r\nemail,name\r\nada@example.org,\"Ada\r\nKing\"\r\n\r\nbob(at)example.org,Bob\r\n,Cy\r\n\
                ADA@example.org,Ada Byron\r\ndee@example.org,Ray, Dee\r\neve@example.org,\"Eve\r\nfay@example.org,Fay\r\n";
    let expected = [
        "6: \"bob(at)example.org\" is not an email address",
        "7: the email address is missing",
        "8: ADA@example.org is also in row 4",
        "9: it has more cells than the header",
        "10: a quotation mark is not closed",
    ];
    let found = faults(file);
    assert_eq!(found.len(), expected.len(), "{found:?}");
    assert!(found.iter().zip(expected).all(|(found, expected)| found.starts_with(expected)), "{found:?}");
}

#[test]
fn other_files_are_refused_with_the_fix() {
    let many: Vec<String> = (0..=5000).map(|number| format!("user{number}@example.org")).collect();
    for (file, fix) in [
        (&b"PK\x03\x04\x14\0"[..], "the format CSV"),
        (b"", "add a column Email"),
        (b"name,role\nAda,teacher", "add a column Email"),
        (b"ada@example.org,Ada,King", "add a first row"),
        (b"17,Ada,ada@example.org", "add a first row"),
        (b"email,name\na@example.org,Zo\xc3\xab\nb@example.org,Zo\xeb\n", "row 3 has characters"),
        (many.join("\n").as_bytes(), "the limit is 5000"),
    ] {
        let found = faults(file);
        assert!(found[0].contains(fix), "{found:?}");
    }
}

#[test]
fn only_rows_and_cells_with_content_count_towards_the_limits() {
    let wide = format!("ada@example.org{}", ",".repeat(600));
    assert_eq!(people(format!("{wide}\n{}", ",,\n".repeat(11_000))), ["ada@example.org||"]);
    assert!(faults(format!("{wide}x"))[0].contains("row 1 has more than 500 cells"));
    assert!(faults("a\n".repeat(11_000))[0].contains("more than 10000 rows"));
}

#[test]
fn a_file_is_never_cut_short_at_a_long_row() {
    for filler in [",", "\n", "語"] {
        let file = format!("ada@example.org\n{}\nbob@example.org", filler.repeat(300_000));
        assert!(faults(file)[0].contains("is longer than 262144 bytes"), "{filler:?}");
    }
}
