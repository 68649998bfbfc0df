#!/usr/bin/env python3
"""Converts the smallest models for whisper.cpp and llama.cpp, whose own converters need PyTorch.

    convert.py FOLDER

Reads openai/whisper-tiny in FOLDER, downloads the language model, and writes whisper.bin and llama.gguf there.
"""

import json
import struct
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import gguf
import numpy as np
from huggingface_hub import snapshot_download
from safetensors import deserialize

Array = np.typing.NDArray[np.float32]

LANGUAGE_MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
# How OpenAI's names of tensors differ from those on Hugging Face. The order matters.
WHISPER_NAMES = """model.= layers=blocks self_attn_layer_norm=attn_ln encoder_attn_layer_norm=cross_attn_ln
    final_layer_norm=mlp_ln self_attn=attn encoder_attn=cross_attn q_proj=query k_proj=key v_proj=value out_proj=out
    fc1=mlp.0 fc2=mlp.2 encoder.layer_norm=encoder.ln_post decoder.layer_norm=decoder.ln
    embed_positions.weight=positional_embedding embed_tokens=token_embedding"""
WHISPER_SIZES = """vocab_size max_source_positions d_model encoder_attention_heads encoder_layers
    max_target_positions d_model decoder_attention_heads decoder_layers num_mel_bins"""


def read(file: Path) -> Any:
    return json.loads(file.read_bytes())


def tensors(model: Path) -> Iterator[tuple[str, Array]]:
    for name, tensor in deserialize((model / "model.safetensors").read_bytes()):  # type: ignore[no-untyped-call]
        data = tensor["data"]
        if tensor["dtype"] == "BF16":
            data = np.frombuffer(data, "<u2").astype("<u4") << 16
        yield name, np.frombuffer(data, "<f4").reshape(tensor["shape"])


def integers(*values: int) -> bytes:
    return struct.pack(f"<{len(values)}i", *values)


def mel_filters(count: int) -> Array:
    """Triangles on Slaney's mel scale, for frames of 400 samples at 16 kHz."""
    step = np.log(6.4) / 27
    mels = np.linspace(0, 15 + np.log(8) / step, count + 2)
    edges = np.where(mels < 15, mels * 200 / 3, 1000 * np.exp(step * (mels - 15)))
    hertz = np.linspace(0, 8000, 201)
    triangles = (edges[at : at + 3] for at in range(count))
    return np.array([np.interp(hertz, one, [0, 2 / (one[2] - one[0]), 0]) for one in triangles], np.float32)


def whisper(model: Path) -> Iterator[bytes]:
    config, vocabulary = read(model / "config.json"), read(model / "vocab.json")
    filters, is_f16 = mel_filters(config["num_mel_bins"]), 1
    yield b"lmgg" + integers(*(config[name] for name in WHISPER_SIZES.split()), is_f16)
    yield integers(*filters.shape) + filters.tobytes() + integers(len(vocabulary))
    byte_of = {letter: byte for byte, letter in gguf.vocab.bytes_to_unicode().items()}
    for token in sorted(vocabulary, key=vocabulary.get):
        yield integers(len(token)) + bytes(byte_of[letter] for letter in token)
    for name, data in tensors(model):
        for old, new in (pair.split("=") for pair in WHISPER_NAMES.split()):
            name = name.replace(old, new)
        is_f16 = data.ndim > 1 and "positional" not in name
        shape = (*data.shape, 1) if "conv" in name and "bias" in name else data.shape
        yield integers(len(shape), len(name), is_f16, *reversed(shape)) + name.encode()
        yield data.astype("<f2" if is_f16 else "<f4").tobytes()


def write_llama(model: Path, file: Path) -> None:
    config, tokenizer, out = read(model / "config.json"), read(model / "tokenizer.json"), gguf.GGUFWriter(file, "llama")
    out.add_block_count(config["num_hidden_layers"])
    out.add_context_length(config["max_position_embeddings"])
    out.add_embedding_length(config["hidden_size"])
    out.add_feed_forward_length(config["intermediate_size"])
    out.add_head_count(config["num_attention_heads"])
    out.add_head_count_kv(config["num_key_value_heads"])
    out.add_layer_norm_rms_eps(config["rms_norm_eps"])
    out.add_rope_freq_base(config["rope_theta"])
    vocabulary, special = tokenizer["model"]["vocab"], {token["content"] for token in tokenizer["added_tokens"]}
    tokens = sorted(vocabulary, key=vocabulary.get)
    out.add_tokenizer_model("gpt2")
    out.add_tokenizer_pre("smollm")
    out.add_token_list(tokens)
    out.add_token_types([gguf.TokenType.CONTROL if one in special else gguf.TokenType.NORMAL for one in tokens])
    gguf.SpecialVocab(model, load_merges=True).add_to_gguf(out)
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
    half_head = config["hidden_size"] // config["num_attention_heads"] // 2
    for name, data in tensors(model):
        if "q_proj" in name or "k_proj" in name:
            # llama.cpp rotates neighbouring rows, not the two halves of a head.
            data = data.reshape(-1, 2, half_head, data.shape[1]).swapaxes(1, 2).reshape(data.shape)
        # Without AVX, llama.cpp is faster with 32 bits than with 16.
        out.add_tensor(names.get_name(name, (".weight",)) or name, data)
    out.write_header_to_file()
    out.write_kv_data_to_file()
    out.write_tensors_to_file()
    out.close()


if __name__ == "__main__":
    folder = Path(sys.argv[1])
    (folder / "whisper.bin").write_bytes(b"".join(whisper(folder / "openai/whisper-tiny")))
    snapshot_download(LANGUAGE_MODEL, allow_patterns=["*.json", "model.safetensors"], local_dir=folder / LANGUAGE_MODEL)
    write_llama(folder / LANGUAGE_MODEL, folder / "llama.gguf")
