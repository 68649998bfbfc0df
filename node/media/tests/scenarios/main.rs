//! Scenario tests: real `Sfu`s and headless str0m clients on a virtual clock and a seeded network. They do not sleep,
//! open sockets or depend on the machine's speed.

#[cfg(test)]
mod alternatives;
#[cfg(test)]
mod audio;
#[cfg(test)]
mod breakouts;
#[cfg(test)]
mod bundles;
#[cfg(test)]
mod call;
#[cfg(test)]
mod cascade;
#[cfg(test)]
mod common;
#[cfg(test)]
mod control;
#[cfg(test)]
mod encoders;
#[cfg(test)]
mod faults;
#[cfg(test)]
mod grid;
#[cfg(test)]
mod handover;
#[cfg(test)]
mod limits;
#[cfg(test)]
mod links;
#[cfg(test)]
mod malformed;
#[cfg(test)]
mod messages;
#[cfg(test)]
mod offers;
#[cfg(test)]
mod pacing;
#[cfg(test)]
mod quality;
#[cfg(test)]
mod relay;
#[cfg(test)]
mod repair;
#[cfg(test)]
mod robustness;
#[cfg(test)]
mod shedding;
#[cfg(test)]
mod sources;
#[cfg(test)]
mod switching;
#[cfg(test)]
mod taps;
