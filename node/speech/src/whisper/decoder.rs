//! The decoder: generates text from features, token by token.

use candle_core::{DType, Module, Result, Tensor};
use candle_nn::{LayerNorm, VarBuilder};

use super::Dimensions;
use super::layers::{Attention, FeedForward, KeyValues, norm};

pub(super) struct Decoder {
    /// The embeddings, which are also the output layer. Reading them takes much of the time for a token, so they are
    /// kept as 16-bit floats, the precision in which Whisper was published.
    tokens: Tensor,
    positions: Tensor,
    layers: Vec<Layer>,
    norm: LayerNorm,
}

struct Layer {
    own_norm: LayerNorm,
    cache: Attention,
    sound_norm: LayerNorm,
    sound: Attention,
    feed_forward: FeedForward,
}

impl Decoder {
    pub(super) fn load(dimensions: &Dimensions, weights: &VarBuilder) -> Result<Self> {
        let Dimensions { width, tokens, positions, decoder_layers, decoder_attention_heads: heads, .. } = *dimensions;
        let layer = |at: usize| {
            let weights = weights.pp("layers").pp(at);
            Ok(Layer {
                own_norm: norm(width, weights.pp("self_attn_layer_norm"))?,
                cache: Attention::load(width, heads, &weights.pp("self_attn"))?,
                sound_norm: norm(width, weights.pp("encoder_attn_layer_norm"))?,
                sound: Attention::load(width, heads, &weights.pp("encoder_attn"))?,
                feed_forward: FeedForward::load(width, &weights)?,
            })
        };
        Ok(Self {
            tokens: weights.get((tokens, width), "embed_tokens.weight")?.to_dtype(DType::F16)?,
            positions: weights.get((positions, width), "embed_positions.weight")?,
            layers: (0..decoder_layers).map(layer).collect::<Result<_>>()?,
            norm: norm(width, weights.pp("layer_norm"))?,
        })
    }

    pub(super) fn start(&self, features: &Tensor) -> Result<Decoding<'_>> {
        let sound = self.layers.iter().map(|layer| layer.sound.key_values(features)).collect::<Result<_>>()?;
        Ok(Decoding { decoder: self, sound, cache: Vec::new(), position: 0 })
    }
}

/// The state of decoding one piece of audio.
pub(crate) struct Decoding<'a> {
    decoder: &'a Decoder,
    sound: Vec<KeyValues>,
    /// The self-attention cache of each layer.
    cache: Vec<KeyValues>,
    position: usize,
}

impl Decoding<'_> {
    /// Forgets all tokens, so that another text can be decoded.
    pub(crate) fn restart(&mut self) {
        self.cache.clear();
        self.position = 0;
    }

    /// Whether the model's context is full.
    pub(crate) fn is_full(&self) -> bool {
        self.decoder.positions.dims().first().is_none_or(|positions| self.position >= *positions)
    }

    /// Appends tokens. Returns the logits of the next token.
    pub(crate) fn push(&mut self, tokens: &[u32]) -> Result<Vec<f32>> {
        let Decoder { tokens: table, positions, layers, norm } = self.decoder;
        let device = table.device();
        let count = tokens.len();
        let embedded = table.index_select(&Tensor::new(tokens, device)?, 0)?.to_dtype(DType::F32)?;
        let mut state = (embedded + positions.narrow(0, self.position, count)?)?;
        let mask = (count > 1).then(|| self.mask(count)).transpose()?;
        for (at, layer) in layers.iter().enumerate() {
            let input = layer.own_norm.forward(&state)?;
            let new = layer.cache.key_values(&input)?;
            match self.cache.get_mut(at) {
                Some(memory) => memory.extend(&new)?,
                None => self.cache.push(new),
            }
            state = (state + layer.cache.forward(&input, &self.cache[at], mask.as_ref())?)?;
            let input = layer.sound_norm.forward(&state)?;
            state = (state + layer.sound.forward(&input, &self.sound[at], None)?)?;
            state = layer.feed_forward.forward(&state)?;
        }
        self.position += count;
        let last = norm.forward(&state.narrow(0, count - 1, 1)?)?;
        last.to_dtype(DType::F16)?.matmul(&table.t()?)?.squeeze(0)?.to_dtype(DType::F32)?.to_vec1()
    }

    /// The causal mask, which hides later tokens from each new token.
    fn mask(&self, count: usize) -> Result<Tensor> {
        let all = self.position + count;
        let hidden = |row: usize, column: usize| if column > self.position + row { f32::NEG_INFINITY } else { 0.0 };
        let entries: Vec<f32> = (0..count * all).map(|at| hidden(at / all, at % all)).collect();
        Tensor::from_vec(entries, (count, all), self.decoder.tokens.device())
    }
}
