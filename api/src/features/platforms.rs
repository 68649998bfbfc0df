//! The rooms that learning platforms open through BigBlueButton's API or LTI, and what they send along for a meeting.

pub(crate) mod documents;
pub(crate) mod rooms;
pub(crate) mod routes;
mod view;
