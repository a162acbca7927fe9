"""Verifies the export of an Alphorn case. README.txt says what that proves.

usage: python3 -I verify.py FOLDER TRUST_FILE [CERTIFICATES_OF_THE_TIMESTAMP_AUTHORITY]
"""
import sys

if not sys.flags.isolated and not getattr(sys.flags, "safe_path", False):
    del sys.path[0]  # A forger could put a module into the folder of this script.

import base64, hashlib, hmac, json, os, re, subprocess, tempfile

sys.setrecursionlimit(30_000)  # Senders can nest their JSON deeply.


def require(condition, otherwise):
    if not condition:
        raise ValueError(otherwise)


def b64(text):
    text = text.rstrip("=").replace("-", "+").replace("_", "/")
    return base64.b64decode(text + "=" * (-len(text) % 4), validate=True)


def exact_b64(text):
    """Refuses other spellings of the same bytes, because no signature covers this text."""
    data = b64(text)
    require(base64.urlsafe_b64encode(data).decode().rstrip("=") == text.rstrip("=").replace("+", "-").replace("/", "_"),
            "a signature or key has an unusual encoding")
    return data


def exact_hex(text):
    require(re.fullmatch("[0-9a-f]*", text), "a signature or proof has an unusual encoding")
    return bytes.fromhex(text)


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def openssl(*arguments, data=b"", **files):
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            with open(os.path.join(folder, name), "wb") as file:
                file.write(content)
        result = subprocess.run(["openssl", *arguments], input=data, cwd=folder, capture_output=True)
    require(result.returncode == 0, f"openssl {arguments[0]} refuses a signature or ciphertext")
    return result.stdout


def signed(key, text, signature):
    """Checks an Ed25519 signature, and returns the text."""
    openssl("pkeyutl", "-verify", "-pubin", "-keyform", "DER", "-inkey", "key", "-rawin", "-in", "text", "-sigfile", "sig",
            key=bytes.fromhex("302a300506032b6570032100") + key, text=text.encode(), sig=signature)
    return text


def statement(jws, purpose):
    """Follows the signatures from a trusted person to their device. Returns the person, and what they signed."""
    [signature] = jws["signatures"]
    header = json.loads(b64(signature["protected"]))
    require(header["alg"] == "Ed25519" and header["typ"] == purpose, "a signature has another purpose")
    key = {person["user_id"]: person["key"] for person in trust["people"]}[header["kid"]]
    for name in "self_signing", "device":
        link = signature["header"][name]
        keys = json.loads(signed(b64(key), link["json"], exact_b64(link["signature"])))
        require(keys["user_id"] == header["kid"] and (name == "device" or keys["usage"] == [name]), "wrong kind of key")
        [key] = [keys["keys"]["ed25519:" + keys["device_id"]]] if name == "device" else keys["keys"].values()
    signed(b64(key), signature["protected"] + "." + jws["payload"], exact_b64(signature["signature"]))
    return header["kid"], json.loads(b64(jws["payload"]))


def approved_request(case):
    require(case["format"] == "alphorn-case-1", "unknown format")
    requester, request = statement(case["request"], "alphorn-case-request")
    people = [requester]
    for jws in case["decisions"]:
        person, decision = statement(jws, "alphorn-case-decision")
        require(decision["approves"] is True and decision["request_sha256"] == sha256(case["request"]["payload"].encode())
                and request["created_at"] <= decision["signed_at"] < request["expires_at"], "a decision is no approval")
        people.append(person)
    require(requester == request["requester"] and len(people) == len(set(people)) == 3, "two others have to approve")
    return request, people[1:]


def from_journal(document, kind):
    value = json.loads(signed(bytes.fromhex(trust["journal_key"]), document["text"], exact_hex(document["signature"])))
    require(value["type"] == f"alphorn.journal.{kind}.v1" and value["server"] == request["server"], f"expected a {kind}")
    return value


def open_head(line):
    timestamps.append(bool(line["token"] and authority))
    if timestamps[-1]:
        openssl("ts", "-verify", "-digest", sha256(line["signed"]["text"].encode()), "-in", "token", "-CAfile", authority,
                token=b64(line["token"]))
    return from_journal(line["signed"], "head")


def open_entry(proven, head):
    """Checks an inclusion proof (RFC 9162, section 2.1.3.2). Returns the entry and its leaf hash."""
    leaf = node = sha256(b"\0" + proven["entry"].encode())
    index, last = proven["index"], head["entries"] - 1
    require(proven["head"] == head["number"] and 0 <= index <= last, "an entry belongs to another head")
    for sibling in proven["proof"]:
        require(last > 0, "a proof is too long")
        if index % 2 or index == last:
            node = sha256(exact_hex("01" + sibling + node))
            while index and index % 2 == 0:
                index, last = index // 2, last // 2
        else:
            node = sha256(exact_hex("01" + node + sibling))
        index, last = index // 2, last // 2
    require(last == 0 and node == head["root"], "an entry is not in the journal")
    entry = json.loads(proven["entry"])
    require(proven["content"] is None or sha256(proven["content"].encode()) == entry["content"], "content was changed")
    return entry, leaf


def decrypt(ciphertext, message_key):
    """Decrypts a Megolm message. Its key is the pseudorandom key of HKDF (RFC 5869)."""
    message, keys = b64(ciphertext), b""
    for counter in 1, 2, 3:
        keys += hmac.digest(exact_b64(message_key), keys[-32:] + b"MEGOLM_KEYS" + bytes([counter]), "sha256")
    require(hmac.digest(keys[32:64], message[:-72], "sha256")[:8] == message[-72:-64], "a key belongs to another message")
    # A version and two fields of Protocol Buffers precede the encrypted text: the index, and the length.
    encrypted = re.fullmatch(rb"\x03(?:\x08[\x80-\xff]*[\0-\x7f])?\x12[\x80-\xff]*[\0-\x7f](.*)", message[:-72], re.S)
    require(encrypted, "a message has an unusual encoding: use `alphorn case verify`")
    text = openssl("enc", "-d", "-aes-256-cbc", "-K", keys[:32].hex(), "-iv", keys[64:80].hex(), data=encrypted[1])
    return re.sub("[\r\n]", " ", text.decode(errors="replace"))


def visible_content(event, pdu):
    content, relation = event.get("content"), pdu["content"].get("m.relates_to")
    content = content if isinstance(content, dict) else {}
    is_edit = pdu["type"] != "m.room.redaction" and isinstance(relation, dict) and relation.get("rel_type") == "m.replace"
    if is_edit and isinstance(relation.get("event_id"), str) and isinstance(content.get("m.new_content"), dict):
        content = content["m.new_content"]
    return content


def names_upload(content):
    urls = [part.get("url") for part in (content.get("file"), content) if isinstance(part, dict)]
    return next((url for url in urls if isinstance(url, str)), "").startswith("mxc://")


def check_file(path, content):
    """Encrypts a file again, and notes the hash that the journal must have for the upload."""
    with open(os.path.join(folder, path), "rb") as file:
        data = file.read()
    file = content["file"] if isinstance(content.get("file"), dict) else {}
    has_url = isinstance(file.get("url"), str)
    if has_url or isinstance(file.get("key"), dict):
        data = openssl("enc", "-aes-256-ctr", "-K", b64(file["key"]["k"]).hex(), "-iv", b64(file["iv"]).hex(), data=data)
        require(sha256(data) == b64(file["hashes"]["sha256"]).hex(), f"{path} was changed")
    url = (file if has_url else content)["url"]
    uploads.add((url.removeprefix("mxc://").removeprefix(request["server"] + "/"), sha256(data)))
    files.add(os.path.basename(path))


def check_event(entry, line):
    """Compares the next line of events.jsonl with an event of the journal."""
    found, original = events.readline(), line["proven"]["content"]
    require(found, "events.jsonl lacks an event")
    stated, pdu = json.loads(found.split(b',"event":')[0] + b"}"), json.loads(original)
    require(("message_key" in line) + ("problem" in line) == (pdu["type"] == "m.room.encrypted"), "expected a key or a problem")
    require(line.get("problem", True), "a problem has no name")
    text = decrypt(pdu["content"]["ciphertext"], line["message_key"]) if "message_key" in line else None
    problem = line.get("problem") or (stated["problem"] if stated["problem"] in ("file_missing", "file_damaged") else None)
    fields = dict(room_id=entry["chain"], number=entry["number"], event_id=entry["id"], time_ms=entry["time_ms"],
                  problem=problem, file=stated["file"])
    start = json.dumps(fields, ensure_ascii=False, separators=(",", ":"))[:-1]
    require(found == f'{start},"event":{original},"decrypted":{text or "null"}}}\n'.encode(), "events.jsonl was changed")
    content = visible_content(json.loads(text or original, parse_int=str), pdu)
    require(stated["file"] is not None or problem or not names_upload(content), "a file was removed")
    if stated["file"] is not None:
        require(re.fullmatch(rf"files/room-{len(rooms)}-{entry['number']}\.[a-z0-9]+", stated["file"]), "unexpected path")
        check_file(stated["file"], content)
    rooms[-1]["events"] += 1
    rooms[-1]["not_readable"] += problem is not None


def check_gap(state, after, before):
    """Requires that the journal has destroyed all entries between two numbers."""
    rooms[-1]["disposed"] += before - after - 1
    for first, last in sorted(state["disposed"]):
        after = max(after, last) if first <= after + 1 else after
    require(after + 1 >= before, "an entry is missing")


def check_room(room_id):
    """Checks the chain of a room, from the last entry before the period to the first one after it."""
    state, start, end = from_journal(take("chain"), "chain"), request["from_ms"], request["until_ms"]
    require(state["chain"] == room_id, "expected another room")
    written = state["stated_at_ms"] if state["pending_since_ms"] is None else state["pending_since_ms"] - 1
    rooms.append(dict(room_id=room_id, events=0, not_readable=0, disposed=0,
                      complete_until_ms=min(end, state["stated_at_ms"], written)))
    number, time, leaf = 0, 0, None
    while "head" in pending:
        head = open_head(take("head"))
        require("entry" in pending, "no entry follows a head")
        while "entry" in pending:
            line = take("entry")
            entry, next_leaf = open_entry(line["proven"], head)
            require(entry["chain"] == room_id and number < entry["number"] <= state["entries"] and time <= end,
                    "an entry is out of order")
            if number or entry["time_ms"] >= start:
                check_gap(state, number, entry["number"])
            require(entry["number"] != number + 1 or entry["previous"] == leaf, "an entry follows another one")
            number, time, leaf = entry["number"], entry["time_ms"], next_leaf
            require((line["proven"]["content"] is not None) == (start <= time <= end), "content does not match the period")
            if entry["kind"] == "event" and start <= time <= end:
                check_event(entry, line)
    if time <= end:
        check_gap(state, number, state["entries"] + 1)
    require(number == 0 or number != state["entries"] or leaf == state["last"], "the chain has another end")


def take(kind):
    """Returns the next line of proofs.jsonl, which must be of this kind."""
    global pending
    require(list(pending) == [kind], f"expected a line `{kind}` in proofs.jsonl")
    line, text = pending[kind], proofs.readline()
    digest.update(text)
    pending = json.loads(text or "{}")
    require(not text or text == (json.dumps(pending, ensure_ascii=False, separators=(",", ":")) + "\n").encode(),
            "a line of proofs.jsonl was changed")
    return line


if len(sys.argv) not in (3, 4):
    sys.exit(__doc__)
try:
    folder, authority = sys.argv[1], sys.argv[3:] and os.path.abspath(sys.argv[3])
    trust = json.load(open(sys.argv[2], "rb"))
    if authority:
        open(authority).close()
    proofs, events = (open(os.path.join(folder, name), "rb") for name in ("proofs.jsonl", "events.jsonl"))
    pending, digest, rooms, uploads, files = {"start": None}, hashlib.sha256(), [], set(), set()
    timestamps = []
    take("start")
    request, approvers = approved_request(take("case"))
    for room in request["rooms"]:
        check_room(room["room_id"])
    for upload in sorted(uploads):
        line = take("file")
        entry, _ = open_entry(line["proven"], open_head(line["head"]))
        require(entry["kind"] == "file" and (entry["id"], json.loads(line["proven"]["content"])["sha256"]) == upload,
                "a file is not the one in the journal")
    take("end")
    require(not pending and not events.read(1), "data follows the last line")
    present = os.listdir(os.path.join(folder, "files")) if os.path.isdir(os.path.join(folder, "files")) else []
    litter = {".DS_Store", "Thumbs.db", "desktop.ini", ".directory"}
    litter |= {"._" + name for name in files | litter}
    require(set(present) - litter == files, "the folder `files` has other files")
except OSError as error:
    sys.exit(f"The export could not be verified: {error}")
except Exception as error:
    sys.exit(f"The export is not valid: {error if type(error) is ValueError else repr(error)}")
print("events.jsonl and the files are valid. The pages and e-mails were NOT checked.",
      f"The timestamps of {sum(timestamps)} of {len(timestamps)} heads were verified.", file=sys.stderr)
print(json.dumps(dict(records_valid=True, request=request, approvers=approvers, rooms=rooms, digest=digest.hexdigest(),
                      timestamps_verified=bool(authority) and all(timestamps)), indent=2))
