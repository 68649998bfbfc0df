//! Decodes each Opus packet once, for all callers of a node who receive it. In a lecture, that is hundreds.
//!
//! Packets are recognised by their bytes, so a caller gets only the sound of what their own session has received. The
//! state of a speaker's decoder moves from each packet to the one that is decoded after it.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use opus_pure::OpusDecoder;

use super::{decode_opus, opus_decoder};

/// Shorter packets, such as those of silence, can be the same for different speakers. They are shared only among callers
/// who also share the previous packet, since their sound has the end of that one.
const DISTINCT_BYTES: usize = 20;

/// The rate, the payload, and the number of the previous packet if that matters.
type Key = (usize, Arc<[u8]>, Option<u64>);

/// The packets that the callers of a node are waiting to hear, or have just heard.
#[derive(Default)]
pub struct SharedPackets(Mutex<Table>);

#[derive(Default)]
struct Table {
    packets: HashMap<Key, Weak<Packet>>,
    count: u64,
    /// The size at which the packets that nobody has are removed.
    sweep_at: usize,
}

pub(super) struct Packet {
    number: u64,
    rate: usize,
    payload: Arc<[u8]>,
    samples: OnceLock<Vec<f32>>,
    decoder: Mutex<Option<Box<OpusDecoder>>>,
}

impl SharedPackets {
    /// `previous` has arrived before it on the same stream.
    pub(super) fn share(&self, rate: usize, payload: Arc<[u8]>, previous: Option<&Packet>) -> Arc<Packet> {
        let table = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        table.count += 1;
        let context = (payload.len() < DISTINCT_BYTES).then(|| previous.map_or(table.count, |packet| packet.number));
        if table.packets.len() >= table.sweep_at {
            table.packets.retain(|_, packet| packet.strong_count() > 0);
            table.sweep_at = 2 * table.packets.len() + 64;
        }
        let known = table.packets.entry((rate, Arc::clone(&payload), context)).or_default();
        known.upgrade().unwrap_or_else(|| {
            let (samples, decoder) = Default::default();
            let packet = Arc::new(Packet { number: table.count, rate, payload, samples, decoder });
            *known = Arc::downgrade(&packet);
            packet
        })
    }
}

impl Packet {
    /// `previous` was played before it.
    pub(super) fn samples(&self, previous: Option<&Self>) -> &[f32] {
        self.samples.get_or_init(|| {
            let inherited = previous.and_then(|packet| packet.swap_decoder(None));
            let mut decoder = inherited.unwrap_or_else(|| Box::new(opus_decoder(self.rate)));
            // A packet without payload only fills its number.
            let samples =
                if self.payload.is_empty() { Vec::new() } else { decode_opus(&mut decoder, self.rate, &self.payload) };
            self.swap_decoder(Some(decoder));
            samples
        })
    }

    fn swap_decoder(&self, decoder: Option<Box<OpusDecoder>>) -> Option<Box<OpusDecoder>> {
        std::mem::replace(&mut self.decoder.lock().unwrap_or_else(PoisonError::into_inner), decoder)
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::opus_tone;
    use super::*;

    #[test]
    fn callers_who_take_turns_hear_what_one_decoder_would_give() {
        let (shared, mut alone, mut previous) = (SharedPackets::default(), opus_decoder(8_000), [None, None]);
        for (turn, payload) in opus_tone(440.0, 200).into_iter().enumerate() {
            let packets = previous
                .each_ref()
                .map(|one: &Option<Arc<Packet>>| shared.share(8_000, payload.clone(), one.as_deref()));
            assert!(Arc::ptr_eq(&packets[0], &packets[1]));
            assert_eq!(
                packets[turn % 2].samples(previous[turn % 2].as_deref()),
                decode_opus(&mut alone, 8_000, &payload)
            );
            previous = packets.map(Some);
        }
        assert!(shared.0.lock().unwrap().packets.len() < 100);
    }

    #[test]
    fn the_same_silence_of_two_speakers_is_not_shared() {
        let shared = SharedPackets::default();
        let [ada, bob] = [440.0, 900.0].map(|hertz| shared.share(8_000, opus_tone(hertz, 1).remove(0), None));
        let silences =
            [&ada, &ada, &bob].map(|previous| shared.share(8_000, [0xf8, 0xff, 0xfe].into(), Some(previous)));
        assert!(Arc::ptr_eq(&silences[0], &silences[1]) && !Arc::ptr_eq(&silences[0], &silences[2]));
    }
}
