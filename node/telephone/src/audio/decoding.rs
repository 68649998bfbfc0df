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

/// A new decoder distorts its first packets, so other callers must not get their sound from it.
const WARM_UP: u8 = 5;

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

/// Plays the packets of one stream to one caller.
#[derive(Default)]
pub(super) struct Listener {
    played: Option<Arc<Packet>>,
    /// The decoder of a listener who has shared no packet yet, and how many it has decoded.
    own: Option<(Box<OpusDecoder>, u8)>,
}

impl Listener {
    /// The last packet that was played.
    pub(super) fn played(&self) -> Option<&Packet> {
        self.played.as_deref()
    }

    pub(super) fn decode(&mut self, packet: Arc<Packet>) -> Vec<f32> {
        let new_decoder = || Box::new(opus_decoder(packet.rate));
        let (previous, mut own) = (self.played.replace(Arc::clone(&packet)), self.own.take());
        if previous.is_none() && packet.samples.get().is_none() {
            own = Some((new_decoder(), 0));
        }
        if let Some((mut decoder, count)) = own.take_if(|(_, count)| *count < WARM_UP && packet.samples.get().is_none())
        {
            let samples = packet.decode(&mut decoder);
            self.own = Some((decoder, count + 1));
            return samples;
        }
        let samples = packet.samples.get_or_init(|| {
            let inherited = own.map(|(decoder, _)| decoder).or_else(|| previous?.swap_decoder(None));
            let mut decoder = inherited.unwrap_or_else(new_decoder);
            let samples = packet.decode(&mut decoder);
            packet.swap_decoder(Some(decoder));
            samples
        });
        samples.clone()
    }
}

impl Packet {
    /// A packet without payload only fills its number.
    fn decode(&self, decoder: &mut OpusDecoder) -> Vec<f32> {
        if self.payload.is_empty() { Vec::new() } else { decode_opus(decoder, self.rate, &self.payload) }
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
        let (shared, mut alone) = (SharedPackets::default(), opus_decoder(8_000));
        let mut listeners: [Listener; 2] = Default::default();
        for payload in opus_tone(440.0, 200) {
            let packets = listeners.each_ref().map(|one| shared.share(8_000, payload.clone(), one.played()));
            assert!(Arc::ptr_eq(&packets[0], &packets[1]));
            let expected = decode_opus(&mut alone, 8_000, &payload);
            assert!(listeners.iter_mut().all(|one| one.decode(Arc::clone(&packets[0])) == expected));
            listeners.reverse();
        }
        assert!(listeners.iter().all(|one| one.own.is_none()));
        assert!(shared.0.lock().unwrap().packets.len() < 100);
    }

    #[test]
    fn a_newcomer_who_is_ahead_does_not_reset_the_decoder_of_others() {
        let (shared, mut alone) = (SharedPackets::default(), opus_decoder(8_000));
        let [mut earlier, mut newcomer] = <[Listener; 2]>::default();
        for (number, payload) in opus_tone(440.0, 50 + usize::from(WARM_UP)).into_iter().enumerate() {
            let packet = shared.share(8_000, payload.clone(), earlier.played());
            if number >= 50 {
                newcomer.decode(Arc::clone(&packet));
            }
            assert_eq!(earlier.decode(packet), decode_opus(&mut alone, 8_000, &payload), "{number}");
        }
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
