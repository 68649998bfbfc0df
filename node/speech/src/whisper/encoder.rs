//! The encoder: turns a spectrogram into features.

use candle_core::{Module, Result, Tensor};
use candle_nn::{Conv1d, Conv1dConfig, LayerNorm, VarBuilder, conv1d};

use super::layers::{Attention, FeedForward, gelu, norm};
use super::{Dimensions, first};

pub(super) struct Encoder {
    first: Conv1d,
    second: Conv1d,
    positions: Tensor,
    layers: Vec<Layer>,
    norm: LayerNorm,
}

struct Layer {
    norm: LayerNorm,
    attention: Attention,
    feed_forward: FeedForward,
}

impl Encoder {
    pub(super) fn load(dimensions: &Dimensions, weights: &VarBuilder) -> Result<Self> {
        let Dimensions { width, bands, features, encoder_layers, encoder_attention_heads, .. } = *dimensions;
        let convolution = |stride| Conv1dConfig { padding: 1, stride, ..Conv1dConfig::default() };
        let layer = |at: usize| {
            let weights = weights.pp("layers").pp(at);
            Ok(Layer {
                norm: norm(width, weights.pp("self_attn_layer_norm"))?,
                attention: Attention::load(width, encoder_attention_heads, &weights.pp("self_attn"))?,
                feed_forward: FeedForward::load(width, &weights)?,
            })
        };
        Ok(Self {
            first: conv1d(bands, width, 3, convolution(1), weights.pp("conv1"))?,
            second: conv1d(width, width, 3, convolution(2), weights.pp("conv2"))?,
            positions: weights.get((features, width), "embed_positions.weight")?,
            layers: (0..encoder_layers).map(layer).collect::<Result<_>>()?,
            norm: norm(width, weights.pp("layer_norm"))?,
        })
    }

    /// Maps a tensor of shape `[bands, 2 × features]` to `[features, width]`.
    pub(super) fn forward(&self, spectrum: &Tensor) -> Result<Tensor> {
        let input = gelu(&self.first.forward(&spectrum.unsqueeze(0)?)?)?;
        let input = gelu(&self.second.forward(&input)?)?.squeeze(0)?.t()?.contiguous()?;
        let mut state = (&input + first(&self.positions, input.dim(0)?)?)?;
        for layer in &self.layers {
            let input = layer.norm.forward(&state)?;
            let memory = layer.attention.key_values(&input)?;
            state = layer.feed_forward.forward(&(state + layer.attention.forward(&input, &memory, None)?)?)?;
        }
        self.norm.forward(&state)
    }
}
