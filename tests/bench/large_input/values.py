"""Texts and JSON values of a given size, and the places in a JSON Schema that can hold them."""

import json
from collections.abc import Callable, Iterator
from functools import lru_cache, partial
from typing import Any

Json = Any
# Makes a value whose encoding has at most this many bytes.
Fill = Callable[[int], Json]
# The path of a field, the name of a pattern, and what makes the whole value.
Place = tuple[str, str, Fill]

# The start, the repeated part and the end of each kind of text. `#` stands for a running number.
TEXTS = {
    "letters": ("", "a", ""),
    "words": ("", "a,", "@"),
    "spaces": ("a", " \n", "a"),
    "addresses": ("", "#@b.invalid,", ""),
    "domain": ("a@xn--", "a#", ""),
    "brackets": ("", '("<=?', "a@b>"),
    "digits": ("", "1", ""),
    "marks": ("a", "\u0301\u0316", ""),
    "ligatures": ("", "\ufdfa", ""),
}
# The pattern that stays within the limits in the schema, and so reaches the code behind the validation.
ALLOWED = "allowed"


def encoded(value: Json) -> bytes:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode()


@lru_cache
def repeated(unit: str, size: int) -> str:
    count = size // (len(encoded(unit.replace("#", "100000"))) - 2)
    return "".join(unit.replace("#", str(100_000 + n)) for n in range(count)) if "#" in unit else unit * count


def text(parts: tuple[str, str, str], size: int) -> str:
    start, unit, end = parts
    return start + repeated(unit, size - len(encoded(start + end))) + end


def items(item: Json, size: int) -> Json:
    return [item] * (size // (len(encoded(item)) + 1))


def long_items(count: int, fill: Fill, size: int) -> Json:
    return items(fill(max(size // count, 100) - 50), size)[:count]


def inside(wrap: Callable[[Json], Json], fill: Fill, size: int) -> Json:
    return wrap(fill(size))


def with_field(others: Json, name: str, value: Json) -> Json:
    return {**others, name: value}


# Contents for objects that take any field.
OBJECTS: dict[str, Fill] = {
    "keys": lru_cache(lambda size: {str(100_000 + n): "" for n in range(size // 12)}),
    "long key": lambda size: {repeated("a_", size): ""},
    "long text": lambda size: {"a": "a" * size},
    "objects": lambda size: {"a": items({"": 0}, size)},
    "arrays": lambda size: {"a": items([[[0]]], size)},
    "numbers": lambda size: {"a": items(1e-7, size)},
}


class Schemas:
    """Reads the schemas of one document. `known` has valid values for fields, by name."""

    def __init__(self, document: Json, known: dict[str, Json]) -> None:
        self.document, self.known = document, known

    def variants(self, schema: Json) -> list[Json]:
        """The alternatives of a schema, without references, and each with one `type`."""
        schema = dict(schema) if isinstance(schema, dict) else {}
        if "$ref" in schema:
            target = self.document
            for name in schema.pop("$ref").split("/")[1:]:
                target = target[name]
            properties = target.get("properties", {}) | schema.get("properties", {})
            required = target.get("required", []) + schema.get("required", [])
            schema = target | schema | {"properties": properties, "required": required}
        if choices := schema.get("oneOf") or schema.get("anyOf"):
            if all("const" in one for one in choices):
                return [{"type": "string", "enum": [one["const"] for one in choices]}]
            return [variant for one in choices for variant in self.variants(one)]
        kind = schema.get("type", "string" if "enum" in schema else "object")
        return [schema | {"type": one} for one in ([kind] if isinstance(kind, str) else kind) if one != "null"]

    def least(self, schema: Json) -> Json:
        """A small value with the required fields."""
        schema = self.variants(schema)[0]
        if "const" in schema or "enum" in schema:
            return schema.get("const") or schema["enum"][0]
        if schema["type"] == "object":
            return {
                name: self.known[name] if name in self.known else self.least(schema["properties"][name])
                for name in schema.get("required", [])
            }
        word = "2090-01-01T09:00:00Z" if "format" in schema else "a" * max(schema.get("minLength", 1), 1)
        return {"array": [], "boolean": True, "string": word}.get(schema["type"], schema.get("minimum", 1))

    def places(self, schema: Json, path: str = "") -> Iterator[Place]:
        for one in self.variants(schema):
            if one["type"] == "array":
                yield from self.in_array(one, path)
            elif one["type"] == "object":
                yield from self.in_object(one, path)
            elif one["type"] == "string":
                yield from ((path, name, partial(text, parts)) for name, parts in TEXTS.items())
                if "maxLength" in one:
                    yield path, ALLOWED, partial(allowed_text, one["maxLength"])
            else:
                # Numbers and booleans are also accepted as text.
                yield from ((path, name, partial(text, TEXTS[name])) for name in ("digits", "ligatures"))

    def in_array(self, schema: Json, path: str) -> Iterator[Place]:
        for name, item in {"items": self.least(schema.get("items")), "nulls": None, "empty texts": ""}.items():
            yield path, name, partial(items, item)
        for inner, name, fill in self.places(schema.get("items")):
            yield f"{path}.0{inner}", name, partial(inside, lambda value: [value], fill)
            if name in (ALLOWED, "addresses", "keys"):
                yield f"{path}.*{inner}", name, partial(long_items, schema.get("maxItems", 100), fill)

    def in_object(self, schema: Json, path: str) -> Iterator[Place]:
        least, fields = self.least(schema), schema.get("properties", {})
        for name in ("keys", "long key") if fields else OBJECTS:
            yield path, name, partial(inside, lambda more: least | more, OBJECTS[name])
        for field, inner in fields.items():
            for place, name, fill in self.places(inner, f"{path}.{field}"):
                yield place, name, partial(inside, partial(with_field, least, field), fill)


def allowed_text(length: int, size: int) -> str:
    return repeated("語,", size)[:length]


SDP = (
    "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n"
    "m=video 9 UDP/TLS/RTP/SAVPF 96\r\nc=IN IP4 0.0.0.0\r\na=mid:0\r\na=sendrecv\r\na=rtcp-mux\r\na=setup:actpass\r\n"
    f"a=ice-ufrag:abcd\r\na=ice-pwd:{'a' * 24}\r\na=fingerprint:sha-256 {':'.join(['AB'] * 32)}\r\n"
    "a=rtpmap:96 VP8/90000\r\n"
)


def full_sections(unit: str, size: int) -> str:
    """An offer whose sections stay just within the limit on their lines."""
    session, _, section = SDP.partition("m=")
    section = "m=" + section + "".join(unit.replace("#", str(1000 + n)) for n in range(1000 // unit.count("\n")))
    return session + "".join(section.replace("mid:0", f"mid:{n}") for n in range(max(size // len(encoded(section)), 1)))


# Session descriptions. They have no candidates, so the node sends no packets.
OFFERS: dict[str, Fill] = {
    "empty lines": partial(text, (SDP, "\n", "")),
    "codecs": partial(text, (SDP, "a=rtpmap:96 VP8/90000\r\na=rtcp-fb:96 nack\r\n", "")),
    "sources": partial(text, (SDP, "a=ssrc:# cname:a\r\n", "")),
    "sections of codecs": partial(full_sections, "a=rtpmap:96 VP8/90000\r\na=rtcp-fb:96 nack\r\n"),
    "sections of sources": partial(full_sections, "a=ssrc:# cname:a\r\n"),
    "layers": partial(text, (SDP + "a=simulcast:send ", "#;", "a\r\n")),
    "m-lines": lambda size: "v=0\r\n" + repeated("a=x\r\n", size // 2) + repeated("m=audio 0\r\n", size // 2),
}
