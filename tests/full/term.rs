//! What a class leaves behind is neither lost nor piled up, and work after class harms no class.

mod spool;
