//! The layers that encoder and decoder share.

use candle_core::{Module, Result, Tensor};
use candle_nn::ops::{sigmoid, softmax_last_dim};
use candle_nn::{LayerNorm, Linear, VarBuilder, layer_norm, linear, linear_no_bias};

/// Added to the variance in layer normalisation, to avoid division by zero.
const EPSILON: f64 = 1e-5;

/// Multi-head attention.
pub(super) struct Attention {
    query: Linear,
    key: Linear,
    value: Linear,
    output: Linear,
    heads: usize,
}

/// Attention keys and values: `[heads, positions, width / heads]` each.
#[derive(Clone)]
pub(super) struct KeyValues {
    keys: Tensor,
    values: Tensor,
}

impl KeyValues {
    /// Appends the keys and values of later positions.
    pub(super) fn extend(&mut self, later: &Self) -> Result<()> {
        self.keys = Tensor::cat(&[&self.keys, &later.keys], 1)?;
        self.values = Tensor::cat(&[&self.values, &later.values], 1)?;
        Ok(())
    }
}

impl Attention {
    pub(super) fn load(width: usize, heads: usize, weights: &VarBuilder) -> Result<Self> {
        Ok(Self {
            query: linear(width, width, weights.pp("q_proj"))?,
            key: linear_no_bias(width, width, weights.pp("k_proj"))?,
            value: linear(width, width, weights.pp("v_proj"))?,
            output: linear(width, width, weights.pp("out_proj"))?,
            heads,
        })
    }

    /// Computes the keys and values of these positions.
    pub(super) fn key_values(&self, input: &Tensor) -> Result<KeyValues> {
        Ok(KeyValues { keys: self.split(&self.key.forward(input)?)?, values: self.split(&self.value.forward(input)?)? })
    }

    /// Computes the attention output for each position. `mask` is added to the scores.
    pub(super) fn forward(&self, input: &Tensor, memory: &KeyValues, mask: Option<&Tensor>) -> Result<Tensor> {
        let (positions, width) = input.dims2()?;
        let scale = ((width / self.heads) as f64).powf(-0.5);
        let queries = (self.split(&self.query.forward(input)?)? * scale)?;
        let mut scores = queries.matmul(&memory.keys.t()?)?;
        if let Some(mask) = mask {
            scores = scores.broadcast_add(mask)?;
        }
        let found = softmax_last_dim(&scores)?.matmul(&memory.values)?;
        self.output.forward(&found.transpose(0, 1)?.reshape((positions, width))?)
    }

    fn split(&self, tensor: &Tensor) -> Result<Tensor> {
        let (positions, width) = tensor.dims2()?;
        tensor.reshape((positions, self.heads, width / self.heads))?.transpose(0, 1)?.contiguous()
    }
}

/// Two linear layers, applied to each position separately.
pub(super) struct FeedForward {
    norm: LayerNorm,
    inner: Linear,
    outer: Linear,
}

impl FeedForward {
    pub(super) fn load(width: usize, weights: &VarBuilder) -> Result<Self> {
        Ok(Self {
            norm: norm(width, weights.pp("final_layer_norm"))?,
            inner: linear(width, 4 * width, weights.pp("fc1"))?,
            outer: linear(4 * width, width, weights.pp("fc2"))?,
        })
    }

    /// Applies the feed-forward layers, and adds the input to the result (residual connection).
    pub(super) fn forward(&self, input: &Tensor) -> Result<Tensor> {
        input + self.outer.forward(&gelu(&self.inner.forward(&self.norm.forward(input)?)?)?)?
    }
}

/// The tanh approximation of GELU, written with a sigmoid: `exp` is several times as fast as `erf` and `tanh`, which
/// candle's own versions call.
pub(super) fn gelu(input: &Tensor) -> Result<Tensor> {
    let scale = (8.0 / std::f64::consts::PI).sqrt();
    input * sigmoid(&(input * input.sqr()?.affine(0.044_715 * scale, scale)?)?)?
}

pub(super) fn norm(width: usize, weights: VarBuilder) -> Result<LayerNorm> {
    layer_norm(width, EPSILON, weights)
}

#[cfg(test)]
mod tests {
    use candle_core::Device;

    use super::*;

    #[test]
    fn gelu_is_close_to_the_exact_function() {
        let input = Tensor::arange_step(-100_f32, 100.0, 0.125, &Device::Cpu).unwrap();
        let errors = (gelu(&input).unwrap() - input.gelu_erf().unwrap()).unwrap().to_vec1::<f32>().unwrap();
        assert!(errors.iter().all(|error| error.abs() < 1e-3));
    }
}
