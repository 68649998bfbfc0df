//! What a class leaves behind is neither lost nor piled up, and work after class harms no class.

mod audit;
mod composites;
mod cpu_limit;
mod meetings;
mod packs;
mod playback;
mod pollers;
mod refused_joins;
mod spool;
