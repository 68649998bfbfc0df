//! Telephone dial-in as state machines.
