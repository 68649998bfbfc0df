//! Quick tests with real nodes or simulated calls, which need no root; the others are in `tests/full`. They are one binary,
//! because each binary would compile and link the same dependencies again.

mod accounts;
mod audience;
mod backup;
mod capacity;
mod cluster;
mod command_line;
mod contract;
mod decoders;
mod first_start;
mod https;
mod memory;
mod metrics;
mod mute;
mod participants;
mod recorders;
mod relay;
mod sframe;
mod sfu;
mod slots;
