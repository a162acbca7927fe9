"""Verifies a journal in a folder with Python and openssl alone, and prints its entries as JSON.

    verify.py FOLDER PUBLIC_KEY [AUTHORITY.pem]

With the certificate of a timestamp authority, every head needs a valid timestamp. docs/reference/record-formats.md describes the format.
"""

import hashlib
import json
import subprocess
import sys
import tempfile
from pathlib import Path


def require(condition, problem):
    if not condition:
        sys.exit(problem)


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def root(leaves):
    """RFC 6962, section 2.1."""
    if len(leaves) == 1:
        return hashlib.sha256(b"\0" + leaves[0]).digest()
    half = 1 << (len(leaves) - 1).bit_length() - 1
    return hashlib.sha256(b"\1" + root(leaves[:half]) + root(leaves[half:])).digest()


def openssl(*words, folder=None):
    return subprocess.run(["openssl", *words], cwd=folder, capture_output=True).returncode == 0


def open_signed(text, signature, kind, key):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "key").write_bytes(bytes.fromhex("302a300506032b6570032100" + key))
        Path(folder, "text").write_bytes(text)
        Path(folder, "signature").write_bytes(bytes.fromhex(signature.decode()))
        command = "pkeyutl -verify -pubin -keyform DER -inkey key -rawin -in text -sigfile signature"
        require(openssl(*command.split(), folder=folder), f"the signature of a {kind} is invalid")
    statement = json.loads(text)
    require(statement["type"] == f"alphorn.journal.{kind}.v1", f"expected a {kind}")
    return statement


def lines_of(path):
    *lines, rest = path.read_bytes().split(b"\n")
    require(rest == b"", f"{path} is incomplete")
    return lines


def read_entries(folder, name, head, lines, ends):
    leaves, contents = lines[0::2], lines[1::2]
    require(len(leaves) == len(contents) == head["entries"], f"segment {name} lacks entries")
    require(root(leaves).hex() == head["root"], f"segment {name} does not match its head")
    for leaf, content in zip(leaves, contents):
        entry = json.loads(leaf)
        require(sha256(content) == entry["content"], f"a content in segment {name} was changed")
        require((entry["number"] - 1, entry["previous"]) == ends.get(entry["chain"], (0, None)), "a chain has a gap")
        ends[entry["chain"]] = entry["number"], sha256(b"\0" + leaf)
        content = json.loads(content)
        if entry["kind"] == "file" and not content["is_lost"]:
            parts = [folder / "files" / name / f"{content['sha256']}.{part}" for part in range(-(-content["size_bytes"] // 2**23))]
            require(sha256(b"".join(part.read_bytes() for part in parts)) == content["sha256"], "a file was changed")
        yield {**entry, "content": content}


def verify(folder, key, authority=None):
    folder, previous, ends, entries = Path(folder), None, {}, []
    for number, path in enumerate(sorted(folder.glob("heads/*.jsonl")), 1):
        text, signature, summary = lines_of(path)
        head = open_signed(text, signature, "head", key)
        require((head["number"], head["previous"]) == (number, previous), f"a head is missing before {path}")
        require(sha256(summary) == head["summary"], f"the summary in {path} was changed")
        previous, segment = sha256(text), folder / "segments" / path.name
        if authority:
            token = ["-digest", previous, "-in", path.with_suffix(".tsr"), "-CAfile", authority]
            require(openssl("ts", "-verify", *token), f"{path} has no valid timestamp")
        if segment.exists():
            lines = lines_of(segment)
            require(lines[:3] == [text, signature, summary], f"{segment} has another head")
            entries += read_entries(folder, path.stem, head, lines[3:], ends)
        else:
            require(path.with_suffix(".disposed").exists(), f"{segment} is missing")
            disposal = open_signed(*lines_of(path.with_suffix(".disposed")), "disposal", key)
            require(disposal["head"] == previous, f"{segment} is missing")
            ends.update((part["chain"], (part["last"], part["last_hash"])) for part in json.loads(summary)["parts"])
    return entries


if __name__ == "__main__":
    json.dump(verify(*sys.argv[1:]), sys.stdout)
