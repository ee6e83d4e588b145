"""References to files that an area holds beside its objects (docs/attachments.md)."""
from __future__ import annotations

import re

from ._converters import register_converter

# The flags of weft_attach.
NO_REFERENCE, IN_DOCUMENT = 1, 2
_FORM = re.compile(r"weft-attachment:1:(?P<sha256>[0-9a-f]{64}):(?P<size>[0-9]+):(?P<media_type>.+)")


class Attachment(str):
    """A reference. It is the text that objects store, so it can be written wherever a str can."""
    sha256: str
    size: int
    media_type: str

    def __new__(cls, reference: str) -> Attachment:
        found = _FORM.fullmatch(reference)
        if not found:
            raise ValueError(f"no reference to an attachment: {reference!r:.80}")
        made = super().__new__(cls, reference)
        made.sha256, made.size, made.media_type = found["sha256"], int(found["size"]), found["media_type"]
        return made


register_converter(Attachment, str, Attachment)
