"""Fills the content of an upload, and each part of its form."""

from collections.abc import Iterator
from functools import partial

from .clients import Probe, Scene
from .rest import sender
from .values import TEXTS, text

# What a form may have beside its files.
FORM_BYTES = 4_000_000
PART = "--b\r\nContent-Disposition: form-data; name=file"
FILE, END = f"{PART}; filename=a.txt", "\r\n\r\na\r\n--b--\r\n"
FORMS = {
    "content": (f"{FILE}\r\n\r\n", "\r\n--", END),
    "preamble": ("", "--\r\n", FILE + END),
    "fields": ("", f"{PART}\r\n\r\na\r\n", FILE + END),
    "files": ("", f"{FILE}\r\n\r\na\r\n", FILE + END),
    "headers": (FILE, "\r\nX-#: a", END),
    "parameters": (FILE, ";a=b", END),
    "media type": (f"{FILE}\r\nContent-Type: text/plain", ";a=b", END),
    "encoded name": (f"{PART}; filename*=UTF-8''", "%41", END),
}


def probes(port: int) -> Iterator[Probe]:
    scene = Scene(port)
    post = partial(sender, scene, "post", f"{scene.path}/files")
    form = partial(post, "multipart/form-data; boundary=b")
    yield Probe("file", "letters", FORM_BYTES, partial(text, TEXTS["letters"]), partial(post, "text/plain"))
    yield from (Probe(f"form {name}", name, FORM_BYTES, partial(text, parts), form) for name, parts in FORMS.items())
    for name, (start, unit, end) in TEXTS.items():
        parts = (f'{PART}; filename="{start}', unit, f'{end}"{END}')
        yield Probe("file name", name, FORM_BYTES, partial(text, parts), form)
