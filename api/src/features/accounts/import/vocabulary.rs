//! The headings and values that an import understands: those of user directories' exports, and the usual ones in the
//! languages of the web client.

use std::sync::OnceLock;

use plenary_directory::model::words;

/// The number of bytes of a cell that are compared.
const MAX_COMPARED_BYTES: usize = 200;

/// Terms with one meaning. They match regardless of letter case, diacritics, spaces and punctuation.
pub(super) struct Terms {
    /// Separated by commas. Earlier ones win if a file has several of them.
    written: &'static str,
    folded: OnceLock<Vec<String>>,
}

impl Terms {
    const fn new(written: &'static str) -> Self {
        Self { written, folded: OnceLock::new() }
    }

    /// The terms in the form of [`folded`].
    pub(super) fn all(&self) -> &[String] {
        self.folded.get_or_init(|| self.written.split(',').map(|term| words(term).concat()).collect())
    }

    pub(super) fn has(&self, folded: &str) -> bool {
        self.all().iter().any(|term| term == folded)
    }
}

/// The letters and digits of a cell, for comparing it with [`Terms`].
pub(super) fn folded(cell: &str) -> String {
    words(&cell[..cell.floor_char_boundary(MAX_COMPARED_BYTES)]).concat()
}

pub(super) static EMAIL: Terms = Terms::new(
    "email, email address, E-Mail-Adresse, mail, mail address, Mailadresse, primary email, email 1 value, work email, \
     user email, member email, student email, emails, \
     courriel, adresse e-mail, adresse de courriel, adresse courriel, adresse mail, adresse de messagerie, \
     adresse électronique, mél, \
     correo, correo electrónico, dirección de correo, dirección de correo electrónico, dirección email, \
     endereço de e-mail, correio eletrônico, \
     メールアドレス, メール, Eメール, Eメールアドレス, 電子メール, 電子メールアドレス, \
     邮箱, 电子邮箱, 邮箱地址, 电子邮件, 电子邮件地址, 邮件地址, Email地址, \
     البريد الإلكتروني, عنوان البريد الإلكتروني, بريد إلكتروني, البريد",
);

/// Microsoft's sign-in name. It has the form of an address, and usually is one.
pub(super) static PRINCIPAL_NAME: Terms = Terms::new(
    "user principal name, UPN, Benutzerprinzipalname, nom d'utilisateur principal, nom principal de l'utilisateur, \
     nombre principal de usuario, nome UPN, nome principal do usuário, ユーザープリンシパル名, 用户主体名称, \
     اسم المستخدم الأساسي",
);

/// Where Microsoft's exports have the real address of a guest.
pub(super) static GUEST_EMAIL: Terms = Terms::new(
    "proxy addresses, alternate email address, Proxyadressen, adresses proxy, direcciones de proxy, \
     endereços de proxy, プロキシアドレス, 代理地址, عناوين الوكيل",
);

/// Headings that can also stand above something other than email addresses.
pub(super) static POSSIBLE_EMAIL: Terms = Terms::new("username, Benutzername, address, Adresse");

pub(super) static FULL_NAME: Terms = Terms::new(
    "display name, Anzeigename, nom d'affichage, nombre para mostrar, nome de exibição, 表示名, 显示名称, اسم العرض, \
     full name, vollständiger Name, Vor- und Nachname, nom complet, nom et prénom, prénom et nom, nombre completo, \
     nombre y apellidos, nombre y apellido, nome completo, 氏名, 姓名, 全名, الاسم الكامل, \
     name, member name, student name, nom, nombre, nome, 名前, 名字, الاسم",
);

/// The terms that [`FULL_NAME`] has too mean the first name only beside a last name.
pub(super) static FIRST_NAME: Terms = Terms::new(
    "first name, given name, forename, first, Vorname, Vornamen, Rufname, prénom, prénoms, nombres, primeiro nome, \
     nome próprio, 名, الاسم الأول, nombre, nome, 名前, 名字, الاسم",
);

pub(super) static LAST_NAME: Terms = Terms::new(
    "last name, surname, family name, last, Nachname, Familienname, Zuname, nom de famille, apellido, apellidos, \
     primer apellido, apellido paterno, apellido 1, sobrenome, último nome, apelido, 姓, 姓氏, 苗字, \
     اسم العائلة, الاسم الأخير, اللقب",
);

/// Spanish names have two last names.
pub(super) static SECOND_LAST_NAME: Terms = Terms::new("segundo apellido, apellido materno, apellido 2");

/// Beside a column of first names, these headings mean the last name.
pub(super) static NAME_BESIDE_FIRST_NAME: Terms = Terms::new("name, nom, 名字");

pub(super) static ROLE: Terms = Terms::new(
    "role, Rolle, user role, Benutzerrolle, roles, Rollen, role 1, user type, Benutzertyp, account type, type, Typ, \
     rol, função, papel, 役割, ロール, 角色, الدور",
);

/// Headings above words such as those in [`INACTIVE`].
pub(super) static STATUS: Terms = Terms::new(
    "status, new status, account status, user status, Kontostatus, statut, état, estado, situação, ステータス, 状態, \
     状态, الحالة",
);

/// Headings above "yes" or "no". As values, they mean that an account is in use.
pub(super) static ACTIVE: Terms = Terms::new(
    "active, is active, enabled, account enabled, enabled user, aktiv, aktiviert, Konto aktiviert, actif, activé, \
     compte activé, activo, habilitado, cuenta habilitada, ativo, conta habilitada, 有効, 启用, 已启用, نشط, مفعل",
);

/// The states of accounts that are not in use. As headings, they stand above "yes", "no" or a date.
pub(super) static INACTIVE: Terms = Terms::new(
    "suspended, archived, deleted, disabled, deactivated, deprovisioned, inactive, blocked, terminated, departed, left, \
     to be deleted, block credential, block sign in, soft deletion time stamp, deleted date time, \
     gesperrt, archiviert, gelöscht, deaktiviert, inaktiv, ausgeschieden, Anmeldeinformationen blockieren, \
     Anmeldung blockieren, \
     suspendu, suspendue, archivé, supprimé, désactivé, inactif, bloqué, bloquer les informations d'identification, \
     suspendido, suspendida, archivado, eliminado, deshabilitado, desactivado, inactivo, inactiva, bloqueado, baja, \
     bloquear credencial, \
     suspenso, suspensa, arquivado, excluído, desativado, inativo, inativa, desligado, \
     停止, 停止中, 利用停止, アーカイブ済み, 削除済み, 無効, 退職, 資格情報のブロック, \
     已暂停, 已归档, 已删除, 停用, 已停用, 禁用, 已禁用, 离职, 阻止凭据, \
     معلق, موقوف, مؤرشف, محذوف, معطل, غير نشط, محظور",
);

/// Excel translates `FALSE` when it saves a file.
pub(super) static NO: Terms = Terms::new("false, no, n, null, falsch, nein, faux, non, falso, não, いいえ, 否, لا, خطأ");

/// What people and programs write instead of a date that doesn't exist.
pub(super) static NO_VALUE: Terms = Terms::new(
    "n/a, na, none, never, nan, nat, k. A., keine, nie, aucun, aucune, jamais, ninguno, ninguna, nunca, nenhum, nenhuma, \
     なし, 无, لا يوجد",
);
