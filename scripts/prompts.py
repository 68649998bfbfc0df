"""Synthesises the telephone prompts. `scripts/prompts` installs what this needs, and runs it."""

import io
import math
import subprocess
import sys
import tomllib
import wave
from array import array
from collections.abc import Iterator
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

from huggingface_hub import hf_hub_download  # type: ignore[import-not-found]
from piper_tts import PiperVoice  # type: ignore[import-not-found]

ROOT = Path(__file__).resolve().parent.parent
PROMPTS = ROOT / "node/telephone/prompts"

# Before adding a voice, check its licence and that of the voice it was trained from, and credit it in the README.
PIPER_VOICES = {"en": "en/en_US/ljspeech/medium/en_US-ljspeech-medium"}
ESPEAK_VOICES = {"ar": "ar", "de": "de", "es": "es", "fr": "fr-fr", "ja": "ja", "pt": "pt-br", "zh": "cmn-latn-pinyin"}
# Slower than eSpeak's default of 175, which is hard to follow on a telephone.
WORDS_PER_MINUTE = 160

# Samples per second of G.722, the widest codec of a call.
RATE = 16_000
# The RMS level, -20 dBFS, which leaves room for the meeting's sound.
LEVEL = 0.1
# Samples below -46 dBFS are silence.
SILENCE = 0.005
# The samples of silence that stay at each end, so that soft consonants are not cut: 40 ms.
MARGIN = RATE // 25
RAW = ["-f", "f32le", "-ar", str(RATE), "-ac", "1"]


def readings(file: Path) -> Iterator[tuple[str, str]]:
    """The name of each prompt, and the text to give the synthesiser."""
    tables: dict[str, dict[str, str]] = tomllib.loads(file.read_text(encoding="utf-8"))
    for name, text in (tables["texts"] | tables.get("readings", {})).items():
        for word, respelling in tables.get("respellings", {}).items():
            text = text.replace(word, respelling)
        yield name, text


@cache
def piper_voice(name: str) -> PiperVoice:
    """Loads a voice, which is downloaded if it is missing."""
    folder = ROOT / ".run/speech/piper"
    files = [hf_hub_download("rhasspy/piper-voices", f"{name}.onnx{end}", local_dir=folder) for end in (".json", "")]
    return PiperVoice.load(files[1])


def synthesise(language: str, text: str) -> bytes:
    """Returns a WAV file."""
    if language in ESPEAK_VOICES:
        command = ["espeak-ng", "--stdout", "-v", ESPEAK_VOICES[language], "-s", str(WORDS_PER_MINUTE)]
        return subprocess.check_output(command, input=text.encode())
    file = io.BytesIO()
    with wave.open(file, "wb") as recording:
        piper_voice(PIPER_VOICES[language]).synthesize_wav(text, recording)
    return file.getvalue()


def ffmpeg(arguments: list[str], data: bytes) -> bytes:
    return subprocess.check_output(["ffmpeg", "-v", "error", "-y", *arguments], input=data)


def trim_and_normalise(samples: array[float]) -> array[float]:
    loud = [index for index, sample in enumerate(samples) if abs(sample) > SILENCE]
    speech = samples[max(loud[0] - MARGIN, 0) : loud[-1] + MARGIN]
    rms = math.sqrt(math.sumprod(speech, speech) / len(speech))
    # A peak must not clip.
    gain = min(LEVEL / rms, 0.9 / max(map(abs, speech)))
    return array("f", (sample * gain for sample in speech))


def write(recording: bytes, file: Path) -> None:
    samples = trim_and_normalise(array("f", ffmpeg(["-i", "-", *RAW, "-"], recording)))
    opus = ["-c:a", "libopus", "-b:a", "12k", "-application", "voip", "-frame_duration", "20", "-cutoff", "8000"]
    # Without `bitexact`, each run would choose another serial number for the Ogg stream.
    ffmpeg([*RAW, "-i", "-", *opus, "-fflags", "+bitexact", "-flags", "+bitexact", str(file)], samples.tobytes())


def main() -> None:
    patterns = sys.argv[1:] or ["*"]
    chosen = [
        (file.parent.name, name, text)
        for file in sorted(PROMPTS.glob("*/texts.toml"))
        for name, text in readings(file)
        if any(fnmatchcase(f"{file.parent.name}/{name}", pattern) for pattern in patterns)
    ]
    if not chosen:
        sys.exit(f"no prompt matches {' '.join(patterns)}; a pattern has the form LANGUAGE/NAME")
    for language, name, text in chosen:
        write(synthesise(language, text), PROMPTS / language / f"{name}.opus")
    print(f"wrote {len(chosen)} prompts to {PROMPTS.relative_to(ROOT)}")


if __name__ == "__main__":
    main()
