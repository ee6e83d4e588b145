"""A node's files, and how to put them back so that the node cannot tell."""
import os
import struct

IDENTITY = "identity.weft"
VOLATILE = ("control.sock", "lock")


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def sealed(magic, version, body):
    """An identity file (docs/internals/formats.md) of those contents."""
    counted = struct.pack("<II", version, len(body))
    return magic + counted + struct.pack("<I", crc32c(counted + body)) + body


def files_of(node):
    return {path.name: path.read_bytes() for path in node.dir.iterdir() if path.name not in VOLATILE}


def write_in_place(path, content):
    with open(path, "r+b" if path.exists() else "wb") as file:
        file.truncate(0)
        file.write(content)


def write_identity(path, content):
    """As if weft had written it there: it keeps the time that it states at its end."""
    write_in_place(path, content)
    os.utime(path, ns=struct.unpack("<QQ", 2 * content[-8:]))


def restore_in_place(node, old):
    """As a file system does that rolls back: old contents in the same files, and nothing tells that they are old."""
    for path in node.dir.iterdir():
        if path.name not in VOLATILE and path.name not in old:
            path.unlink()
    for name, content in old.items():
        if name == IDENTITY:  # it names its own inode and birth; those of today
            today = (node.dir / name).read_bytes()
            content = sealed(content[:8], struct.unpack("<I", content[8:12])[0], today[20:36] + content[36:])
            write_identity(node.dir / name, content)
        else:
            write_in_place(node.dir / name, content)
