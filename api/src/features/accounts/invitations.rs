//! `/api/auth/invitations`: invitations to create an account.

use std::sync::Arc;

use plenary_directory::model::{Invitation, InvitationId, MailQuota, Right, Timestamp, UserId};
use plenary_directory::state::{AccountCommand, AccountRejection, Command, NewAccount};

use super::people;
use super::sign_in::{SignInResponse, new_password, token_response};
use super::view::{CreatedInvitation, InvitationPreview, InvitationView};
use crate::app::App;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::credential::{Credential, End};
use crate::auth::{self, AccountToken, User};
use crate::client_address::ClientAddress;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, count_anonymous};
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, Created, MessageResponse};
use crate::http::revision::Consistency;
use crate::input::{self, address};

/// The request body of a new invitation.
pub(crate) struct NewInvitation {
    email: String,
    name: Option<String>,
    user_type: Option<String>,
    expires_at: Option<Timestamp>,
    sends_email: bool,
}

/// `POST`: creates an invitation. Its link appears only in this response.
pub(crate) async fn create(
    app: App,
    Admin(user): Admin,
    site: Site,
    body: JsonObject,
) -> Result<Created<ApiResponse<CreatedInvitation>>, Problem> {
    let NewInvitation { email, name, user_type, expires_at, sends_email } = body.read(read_body)?;
    let now = app.services.clock.now();
    if expires_at.is_some_and(|end| end <= now) {
        let message = "`expires_at` must be in the future";
        return Err(Problem::of_field(Code::ValidationFailed, "expires_at", "out_of_range", message));
    }
    let expires_at = expires_at.unwrap_or_else(|| auth::invited_until(now));
    let invited = auth::invite(user.tenant.clone(), Some(email), user_type, expires_at);
    let (invitation, path) = invited.ok_or_else(Problem::internal)?;
    // Older nodes can't store the name. It is only a suggestion, so the invitation is created without it.
    let name = name.filter(|_| app.directory().read_local().cluster_version() >= 3);
    let (invitation, mail) = (Arc::new(Invitation { name, ..invitation }), mail_quota(&app, sends_email));
    let command = match mail {
        Some(quota) => AccountCommand::InviteByMail { invitation: Arc::clone(&invitation), quota },
        None => AccountCommand::Invite(Arc::clone(&invitation)),
    };
    people::remember_maker(&app, &user).await;
    let written = app.propose(user.audit_context(), None, Command::Account(command)).await?;
    if user.created_id(&app.directory().read_local()).is_some_and(|made| made != invitation.id.uuid()) {
        return Err(Problem::shown_once("the invitation link"));
    }
    let stored = app.directory().read_local().invitation(invitation.id).cloned();
    let stored = stored.unwrap_or_else(|| Invitation { created_at: now, ..Invitation::clone(&invitation) });
    let data = CreatedInvitation {
        details: InvitationView::new(&stored),
        link: site.link(&app, &path),
        is_mailed: mail.is_some(),
    };
    let message = "Invitation created. Send the link to the invited person now: it can't be shown again";
    Ok(Created(ApiResponse::new(written.revision, data).with_message(message)))
}

/// The quota for the emails of new invitations; `None` if no emails are wanted or no mail server is configured.
pub(super) fn mail_quota(app: &App, is_wanted: bool) -> Option<MailQuota> {
    (is_wanted && app.settings.sends_mails).then_some(app.settings.mail_quota)
}

/// `POST /api/auth/invitation`: tells the invited person what the form for accepting should suggest.
pub(crate) async fn preview(
    app: App,
    address: ClientAddress,
    body: JsonObject,
) -> Result<ApiResponse<InvitationPreview>, Problem> {
    let invitation = find(&app, &body.read(read_secret)?, address).await?;
    let keeps_name = fixed_name(&app, &invitation).is_some();
    let Invitation { email, name, expires_at, .. } = invitation;
    Ok(ApiResponse::without_revision(InvitationPreview { email, name, keeps_name, expires_at }))
}

/// The name in the invitation, if the policy does not let the invited person choose another.
fn fixed_name(app: &App, invitation: &Invitation) -> Option<String> {
    let (state, role) = (app.directory().read_local(), invitation.user_type.as_deref());
    let is_fixed = state.policy(&invitation.tenant).is_some_and(|policy| !policy.allows(role, Right::RenameSelf));
    invitation.name.clone().filter(|_| is_fixed)
}

/// `GET`: lists the open invitations of the caller's tenant.
pub(crate) async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
) -> Result<ApiResponse<Vec<InvitationView>>, Problem> {
    let state = consistency.state(&app).await?;
    let now = app.services.clock.now();
    let open = state.invitations(&user.tenant).filter(|one| one.expires_at > now);
    Ok(ApiResponse::new(state.revision(), open.map(InvitationView::new).collect()))
}

/// `DELETE`: revokes an invitation.
pub(crate) async fn revoke(app: App, Admin(user): Admin, Path(id): Path<String>) -> Result<MessageResponse, Problem> {
    let invitation = input::id(&id).ok_or_else(|| Problem::from(AccountRejection::InvitationNotFound))?;
    let command = AccountCommand::RevokeInvitation { tenant: user.tenant.clone(), invitation };
    let written = app.propose(user.audit_context(), None, Command::Account(command)).await?;
    Ok(MessageResponse::new(written.revision, "Invitation revoked successfully"))
}

/// `POST /api/auth/accept`: creates an account and signs in.
pub(crate) async fn accept(
    app: App,
    address: ClientAddress,
    site: Site,
    body: JsonObject,
) -> Result<Created<SignInResponse>, Problem> {
    let Acceptance { secret, name, email, password } = body.read(read_acceptance)?;
    let invitation = find(&app, &secret, address).await?;
    let email = email_of(&invitation, email)?;
    let name = fixed_name(&app, &invitation).unwrap_or(name);
    let id = UserId::of_account(uuid::Uuid::now_v7());
    let password_hash = app.passwords.hash(&address.to_string(), password).await?;
    let account = Arc::new(NewAccount { id: id.clone(), email: email.clone(), name: name.clone(), password_hash });
    let command = AccountCommand::Accept { invitation: invitation.id, account };
    let Invitation { tenant, user_type, .. } = invitation;
    let user = User { name: Some(name.clone()), email: Some(email), user_type, ..User::new(id, tenant) };
    let context = AuditContext { tenant: &user.tenant, actor: &Actor::user(&user, address), request: None };
    let written = app.propose(context, None, Command::Account(command)).await?;
    let account_token =
        AccountToken { tenant: user.tenant.clone(), id: user.id.clone(), password_revision: written.revision };
    people::remember(&app, &user).await;
    Ok(Created(token_response(&app, &site, account_token, &name, "Account created")?))
}

/// Finds the invitation for a secret. If it is not found locally, retries with a linearizable read, because another
/// node may have just created it.
async fn find(app: &App, secret: &str, address: ClientAddress) -> Result<Invitation, Problem> {
    let refused = |message: &str| Problem::new(Code::InvitationNotFound, message);
    let malformed = || refused("this is not a valid invitation: copy the whole link");
    let id: InvitationId = auth::parse_invitation(secret).ok_or_else(malformed)?;
    let mut state = app.directory().read_local();
    if state.invitation(id).is_none() {
        count_anonymous(app, address)?;
        state = app.directory().read_linearizable().await?;
    }
    let invitation = state.invitation(id).ok_or(AccountRejection::InvitationNotFound)?;
    match Credential::AccountInvitation(invitation).check(&state, app.services.clock.now()) {
        Ok(()) => app.tokens.accepts(invitation, secret).then(|| invitation.clone()).ok_or_else(malformed),
        Err(End::Expiry) => Err(refused("this invitation has expired: ask an administrator for a new one")),
        Err(_) => Err(AccountRejection::InvitationNotFound.into()),
    }
}

/// The email address of the new account: the invitation's address if it has one, otherwise the one in the request.
fn email_of(invitation: &Invitation, given: Option<String>) -> Result<String, Problem> {
    let fault = |fault, message| Err(Problem::of_field(Code::ValidationFailed, "email", fault, message));
    match (&invitation.email, given) {
        (Some(invited), Some(given)) if address::canonical(invited).to_lowercase() != given.to_lowercase() => {
            fault("mismatch", "the invitation is for another email address: use the address that was invited")
        }
        (Some(invited), _) => Ok(invited.clone()),
        (None, Some(given)) => Ok(given),
        (None, None) => fault("required", "`email` is required"),
    }
}

pub(crate) fn read_body(fields: &mut Fields<'_>) -> Option<NewInvitation> {
    fields.about("email", "The email address of the invited person.");
    fields.about("expires_at", "When the invitation expires.");
    // The administrator must set the address, because the account gains access to every meeting that invites this
    // address.
    let email = fields.mailbox("email").map(|mailbox| mailbox.address);
    let email = fields.require("email", email);
    let (user_type, expires_at) = (people::user_type(fields), fields.protective(Protective::EXPIRES_AT, Fields::time));
    fields.about("name", "The name of the invited person. With `rename_self`, they can change it when they accept.");
    let (name, sends_email) = (fields.text("name", 0..=100).filter(|name| !name.is_empty()), read_send_email(fields));
    email.map(|email| NewInvitation { email, name, user_type, expires_at, sends_email })
}

pub(super) fn read_send_email(fields: &mut Fields<'_>) -> bool {
    fields.about("send_email", "Whether to send the link by email, if a mail server is configured. Default: `false`.");
    fields.boolean("send_email").unwrap_or(false)
}

pub(crate) fn read_secret(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("invitation", "The part after `#` in an invitation link, or the whole link.");
    let secret = fields.text("invitation", 1..=2048).map(|text| auth::invitation_secret(&text));
    fields.require("invitation", secret)
}

/// The request body for accepting an invitation.
pub(crate) struct Acceptance {
    secret: String,
    name: String,
    email: Option<String>,
    password: String,
}

pub(crate) fn read_acceptance(fields: &mut Fields<'_>) -> Option<Acceptance> {
    fields.about("name", "The display name.");
    fields.about("email", "The email address of the account. Default: the address in the invitation.");
    let secret = read_secret(fields);
    let name = fields.text("name", 1..=100);
    let name = fields.require("name", name);
    let email = fields.mailbox("email").map(|mailbox| mailbox.address);
    let password = new_password(fields, "password");
    Some(Acceptance { secret: secret?, name: name?, email, password: password? })
}
