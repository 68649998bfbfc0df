//! Files as spreadsheet programs and user directories save them.

use encoding_rs::{
    BIG5, Encoding, GBK, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1254, WINDOWS_1256, WINDOWS_1257,
};

use super::columns::ImportField::{Email, FirstName, Ignored, LastName, Name};
use super::people::{self, Fault, PeopleFile};
use super::rows::decode;

const CLEAN: [&str; 2] = ["zoe@example.org|Zoë Müller|teacher", "bob@example.org|Bob Ray|"];

fn read(file: impl AsRef<[u8]>) -> PeopleFile {
    let decoded = decode(file.as_ref(), None, None, &[]).map_err(Fault::of_file);
    let file = decoded.and_then(|decoded| people::read(&decoded.text, None));
    file.unwrap_or_else(|fault| PeopleFile { faults: vec![fault], ..PeopleFile::default() })
}

/// The people, and then the skipped rows.
fn listed(file: PeopleFile) -> Vec<String> {
    assert_eq!(file.faults, []);
    let text = Option::unwrap_or_default;
    let people = file.people.into_iter().map(|(_, one)| [one.email, text(one.name), text(one.user_type)].join("|"));
    people.chain(file.skipped.into_iter().map(|one| format!("{}: {:?}", one.row, one.reason))).collect()
}

fn people(file: impl AsRef<[u8]>) -> Vec<String> {
    listed(read(file))
}

fn faults(file: impl AsRef<[u8]>) -> Vec<String> {
    read(file).faults.into_iter().map(|Fault { row, cause }| format!("{}: {cause}", row.unwrap_or(0))).collect()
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
    let file = read("email,Class,role\nada@example.org,7b,Administrator");
    assert_eq!(file.ignored_columns, ["Class"]);
    assert_eq!(file.people[0].1.user_type.as_deref(), Some("admin"));
}

#[test]
fn either_mark_of_a_leaver_in_oneroster_skips_the_row() {
    let file = "sourcedId,status,dateLastModified,enabledUser,orgSourcedIds,role,username,givenName,familyName,email\n\
        1,active,2026-05-23,true,north,teacher,zoe,Zoë,Müller,zoe@example.org\n\
        2,tobedeleted,2026-05-23,true,north,student,cy,Cy,Young,cy@example.org\n\
        3,,,false,north,student,di,Di,Old,di@example.org\n\
        4,,,true,north,student,bob,Bob,Ray,bob@example.org";
    assert_eq!(people(file), [CLEAN[0], "bob@example.org|Bob Ray|student", "3: Inactive", "4: Inactive"]);
}

#[test]
fn code_pages_are_detected() {
    let lists: [(&'static Encoding, &[&str]); 8] = [
        (WINDOWS_1252, &["João Gonçalves", "Søren Kjær", "Begoña Díaz"]),
        (WINDOWS_1250, &["Michał Dąbrowski", "Paweł Zając"]),
        (WINDOWS_1250, &["Jiří Dvořák", "Věra Šťastná"]),
        (WINDOWS_1251, &["Иван Петров", "Анна Смирнова"]),
        (WINDOWS_1254, &["Ayşe Yılmaz", "Çağrı Doğan"]),
        (WINDOWS_1256, &["ليلى أحمد", "محمد علي"]),
        (SHIFT_JIS, &["山田 花子", "佐藤 太郎", "伊藤 さくら"]),
        // The bytes of the last name are also valid UTF-8.
        (GBK, &["李明", "王芳", "张伟", "刘洋", "陈静", "杨磊", "谢英"]),
    ];
    for (encoding, names) in lists {
        let rows = |separator: &str| -> Vec<String> {
            let row = |(number, name)| format!("p{number}@example.org{separator}{name}{separator}");
            names.iter().enumerate().map(row).collect()
        };
        let text = format!("Email;Name;Role\r\n{}", rows(";").join("\r\n"));
        let bytes = encoding.encode(&text).0;
        assert_eq!(people(&bytes), rows("|"));
        let decoded = decode(&bytes, None, None, &[]).unwrap();
        assert_eq!((decoded.encoding, decoded.is_guessed), (encoding.name(), true));
    }
}

/// Whether names that are saved in a code page are read correctly for a sender with these languages.
fn is_read_correctly(names: &[&str], encoding: &'static Encoding, languages: &[&str]) -> bool {
    let rows: Vec<String> = names.iter().map(|name| format!("p0@example.org;{name}\r\n")).collect();
    let (text, languages) = (rows.concat(), Vec::from_iter(languages.iter().copied().map(str::to_owned)));
    decode(&encoding.encode(&text).0, None, None, &languages).unwrap().text == text
}

#[test]
fn the_language_decides_the_code_page_of_a_short_file() {
    for (name, encoding, language) in [
        ("Inês Araújo", WINDOWS_1252, "pt-BR"),
        ("Zdeněk Svoboda", WINDOWS_1250, "cs"),
        ("Ali Doğan", WINDOWS_1254, "TR"),
        ("Jānis Bērziņš", WINDOWS_1257, "lv"),
        ("李明", GBK, "zh-CN"),
        ("李明", GBK, "zh-Hans-HK"),
        ("周杰", BIG5, "zh-TW"),
        ("ليلى", WINDOWS_1256, "ar"),
    ] {
        assert!(!is_read_correctly(&[name], encoding, &["en"]), "the content is enough for {name} in {language}");
        assert!(is_read_correctly(&[name], encoding, &["en", language, "de"]), "{name} in {language}");
    }
}

#[test]
fn hungarian_decides_the_code_page_of_a_long_file_too() {
    let names = ["Fehér Enikő"; 20];
    assert!(!is_read_correctly(&names, WINDOWS_1250, &[]));
    assert!(is_read_correctly(&names, WINDOWS_1250, &["hu-HU"]));
}

#[test]
fn a_language_does_not_garble_a_file_that_is_clear() {
    let polish = ["Michał Dąbrowski", "Małgorzata Wiśniewska", "Paweł Zając", "Bożena Kozłowska", "Łukasz Jabłoński"];
    for language in ["en", "de", "ja", "zh", "ar", "", "*", "É.x"] {
        assert!(is_read_correctly(&polish, WINDOWS_1250, &[language]), "{language}");
    }
    let western = ["Hélène Lefèvre", "Begoña Díaz", "Søren Kjær", "João Gonçalves"].repeat(10);
    for language in ["pl", "hu", "ru"] {
        assert!(is_read_correctly(&western, WINDOWS_1252, &[language]), "{language}");
    }
}

#[test]
fn headings_are_understood_in_all_languages_of_the_web_client() {
    for header in [
        "E-Mail,Name,Rolle",
        "Correo,Nombre,Rol",
        "E-mail,Nom,Rôle",
        "E-mail,Nome,Função",
        "メールアドレス,名前,役割",
        "邮箱,姓名,角色",
        "البريد الإلكتروني,الاسم,الدور",
    ] {
        assert_eq!(people(format!("{header}\nzoe@example.org,Zoë Müller,teacher")), CLEAN[..1], "{header}");
    }
    for header in [
        "Nom de famille,Prénom,Adresse de courriel",
        "Nom,Prénom,Courriel",
        "Apellido(s),Nombre,Dirección de correo",
        "Sobrenome,Nome,Endereço de e-mail",
        "姓,名,メールアドレス",
        "名字,名前,ﾒｰﾙｱﾄﾞﾚｽ",
        "姓氏,名字,电子邮件地址",
        "اسم العائلة,الاسم الاول,عنوان البريد الالكتروني",
    ] {
        let file = format!("{header}\nMüller,Zoë,zoe@example.org\n山田,花子,hanako@example.org");
        assert_eq!(people(file), ["zoe@example.org|Zoë Müller|", "hanako@example.org|山田 花子|"], "{header}");
    }
    let file = "Primer apellido,Segundo apellido,Nombre,Correo\nGarcía,López,Ana,ana@example.org";
    assert_eq!(people(file), ["ana@example.org|Ana García López|"]);
}

#[test]
fn suspended_and_departed_people_are_skipped() {
    for (heading, active, inactive) in [
        ("Status [READ ONLY]", "Active", "Suspended"),
        ("Status [READ ONLY]", "", "Archived"),
        ("Statut", "Enseignant", "Désactivé"),
        ("Block credential", "False", "True"),
        ("Block credential", "FALSCH", "WAHR"),
        ("Soft deletion time stamp", "", "2026-05-23 19:59:03Z"),
        ("accountEnabled", "True", "False"),
        ("status", "active", "tobedeleted"),
        ("enabledUser", "true", "false"),
        ("Block sign in (Yes/No) [accountEnabled] Required", "No", "Yes"),
        ("suspended", "0", "1"),
        ("suspended", "0.0", "1.0"),
        ("deleted", "", "1"),
        ("Terminated", "N/A", "2026-05-23"),
        ("Ausgeschieden", "nie", "23.05.2026"),
    ] {
        // A suspended account neither conflicts with a later one at its address, nor needs a valid address.
        let file =
            format!("email,name,{heading}\na@example.org,Old,{inactive}\na@example.org,Ada,{active}\nb,,{inactive}");
        assert_eq!(people(file), ["a@example.org|Ada|", "2: Inactive", "4: Inactive"], "{heading}");
    }
}

#[test]
fn people_in_microsoft_exports_get_an_address_that_receives_email() {
    let entra = "userPrincipalName,displayName,mail,alternateEmailAddress\n\
        ada@example.org,Ada,ada.king@example.org,\n\
        bob@example.org,Bob,,private@example.net\n\
        cy_example.net#EXT#@north.onmicrosoft.com,Cy,cy@example.net,\n\
        di_example.net#EXT#@north.onmicrosoft.com,Di,,di@example.net\n\
        ed_example.net#EXT#@north.onmicrosoft.com,Ed,,";
    let expected = ["ada.king@example.org|Ada|", "bob@example.org|Bob|", "cy@example.net|Cy|", "di@example.net|Di|"];
    assert_eq!(people(entra), [&expected[..], &["6: GuestWithoutEmail"]].concat());
    let admin_center = "Display name,Proxy addresses,User principal name\n\
        Ada,SMTP:king@example.org,ada@example.org\n\
        Cy,smtp:old@example.net+SMTP:cy+work@example.net+X500:/o=North,cy_example.net#EXT#@north.onmicrosoft.com\n\
        Di,X500:/o=North,di_example.net#ext#@north.onmicrosoft.com";
    assert_eq!(people(admin_center), ["ada@example.org|Ada|", "cy+work@example.net|Cy|", "4: GuestWithoutEmail"]);
}

#[test]
fn rows_without_an_address_are_skipped_and_do_not_count_as_people() {
    let file = "name,email\nCy,\nAda,ada@example.org\nDi,-\n2 pupils";
    assert_eq!(people(file), ["ada@example.org|Ada|", "2: NoEmail", "4: NoEmail", "5: NoEmail"]);
    assert_eq!(people("Cy,Young,\nAda,King,ada@example.org"), ["ada@example.org|Ada King|", "1: NoEmail"]);
    assert_eq!(read(format!("name,email\n{}Ada,ada@example.org", "Cy,\n".repeat(5000))).people.len(), 1);
}

#[test]
fn a_quoted_cell_may_have_several_lines_unless_they_are_rows() {
    let note = "\"North \"\"School\"\"\r\nRoom 4, office@example.org\"";
    let file = format!("Name,Email,Notes\r\nAda,ada@example.org,{note}\r\nCy,,{note}\r\nBob,bob@example.org,");
    assert_eq!(people(file), ["ada@example.org|Ada|", "bob@example.org|Bob|", "3: NoEmail"]);
    assert_eq!(people(format!("Name,Email,Notes,Class\nAda,ada@example.org,{note},7b")), ["ada@example.org|Ada|"]);
    for file in [
        "Name,Email,Class\nAda,ada@example.org,\"7b\nBob,bob@example.org\n",
        "Name,Email,Class\nAda,ada@example.org,\"7b\n\"Ray, Bob\",bob@example.org,7b\n",
        "Name,Email,Class\nAda,ada@example.org,\"\nBob,bob@example.org,\"\n",
        "Name,Class,Email\nAda,\",ada@example.org\nBob,\",bob@example.org\n",
    ] {
        assert_eq!(faults(file), ["2: a quotation mark is not closed: add the second one, or delete it"], "{file}");
    }
}

#[test]
fn chosen_columns_replace_the_detected_ones() {
    let file = "Nazwisko;Imię;Klasa;Adres\nKról;Ada;7b;ada@example.org";
    let detected: Vec<_> = read(file).columns.into_iter().map(|column| (column.label, column.field)).collect();
    assert_eq!([&detected[0], &detected[3]], [&("Nazwisko".to_owned(), Ignored), &("Adres".to_owned(), Email)]);
    assert!(faults(file)[0].contains("choose what each contains"));
    let with = |file, fields: &[_]| people::read(file, Some(fields.to_vec())).unwrap();
    assert_eq!(listed(with(file, &[LastName, FirstName, Ignored, Email])), ["ada@example.org|Ada Król|"]);
    assert!(with(file, &[Name, Name, Name, Name, Email]).faults[0].cause.contains("no column is chosen"));
    assert_eq!(listed(with("email,suspended\nada@example.org,1", &[Email])), ["ada@example.org||"]);
    assert!(faults("bob(at)example.org,Bob\nada@example.org,Ada")[0].starts_with("1: "), "this is no header");
}

#[test]
fn a_fault_names_its_row_and_cause() {
    let file = "Title\r\n\r\nemail,name\r\nada@example.org,\"Ada\r\nKing\"\r\n\r\nbob(at)example.org,Bob\r\n,Cy\r\n\
                ADA@example.org,Ada Byron\r\ndee@example.org,Ray, Dee\r\neve@example.org,\"Eve\r\nfay@example.org,Fay\r\n";
    let expected = [
        "6: \"bob(at)example.org\" is not an email address",
        "8: ADA@example.org is also in row 4",
        "9: it has more cells than the header",
        "10: a quotation mark is not closed",
    ];
    assert_eq!(read(file).skipped[0].row, 7);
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
