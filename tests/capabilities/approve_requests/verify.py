"""verify.py TRUST PROOF...: verifies proofs of approvals as docs/reference/approval-proofs.md defines them.

It needs only PyNaCl, and shares no code with Alphorn. It prints one line for each proof, and fails if any is refused.
"""

import base64
import hashlib
import json
import re
import sys
import unicodedata

from nacl.signing import VerifyKey

# Default-ignorable code points that are not in the category Cf.
IGNORABLE = (
    "[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u2065\u3164\ufe00-\ufe0f\uffa0\ufff0-\ufff8\U000e0000-\U000e0fff]"
)


def need(condition, reason):
    if not condition:
        raise ValueError(reason)


def distinct(values):
    return len(set(values)) == len(values)


def load(data):
    def without_doubles(pairs):
        need(distinct([name for name, _ in pairs]), "a field occurs twice")
        return dict(pairs)

    return json.loads(data.decode("utf-8"), object_pairs_hook=without_doubles)


def fields(value, names):
    need(set(value.keys()) == set(names.split()), "unexpected fields")
    return [value[name] for name in names.split()]


def unbase64(text, alphabet=b"+/"):
    data = base64.b64decode(text + "=" * (-len(text) % 4), alphabet)
    need(base64.b64encode(data, alphabet).decode().rstrip("=") == text, "not canonical base64")
    return data


def sha256(text):
    return hashlib.sha256(text.encode()).hexdigest()


def signed_key(signed, key, user):
    text, signature = fields(signed, "json signature")
    value = load(VerifyKey(unbase64(key)).verify(text.encode(), unbase64(signature)))
    need(value["user_id"] == user, "key of another person")
    return value


def device_key(chain, identity, user):
    self_signing, device = fields(chain, "self_signing device")
    self_signing = signed_key(self_signing, identity, user)
    need(self_signing["usage"] == ["self_signing"], "not a self-signing key")
    (key,) = self_signing["keys"].values()
    device = signed_key(device, key, user)
    return device["keys"]["ed25519:" + device["device_id"]]


def open_jws(jws, purpose, identities):
    """Returns the payload, and the people who signed it."""
    payload, signatures = fields(jws, "payload signatures")
    by_device = purpose in ("request", "decision")
    signers = []
    for entry in signatures:
        protected, signature = fields(entry, "protected signature" + " header" * by_device)[:2]
        algorithm, kind, user = fields(load(unbase64(protected, b"-_")), "alg typ kid")
        need((algorithm, kind) == ("Ed25519", "alphorn-" + purpose), "another purpose")
        key = device_key(entry["header"], identities[user], user) if by_device else identities[user]
        VerifyKey(unbase64(key)).verify(f"{protected}.{payload}".encode(), unbase64(signature, b"-_"))
        signers.append(user)
    return load(unbase64(payload, b"-_")), signers


def by_user(identities):
    pairs = [fields(identity, "user_id key") for identity in identities]
    need(distinct([value for pair in pairs for value in pair]), "a person or key occurs twice")
    return dict(pairs)


def open_policy(jws, trust):
    officers = by_user(trust["officers"])
    policy, signers = open_jws(jws, "policy", officers)
    fields(policy, "id version name groups in_sequence lifetime_seconds requesters systems keys")
    need(len(signers) == 2 and distinct(signers), "not signed by two officers")
    need(policy["version"] >= trust["policies"][policy["id"]], "outdated policy")
    need(min(group["needed"] for group in policy["groups"]) >= 1, "a group needs nobody")
    need(distinct([user for group in policy["groups"] for user in group["members"]]), "a person in two groups")
    identities = []
    for confirmation in policy["keys"]:
        identity, (officer,) = open_jws(confirmation, "key", officers)
        need(officer != identity["user_id"], "an officer confirmed their own key")
        identities.append(identity)
    return policy, by_user(identities)


def open_request(proof, policy, keys):
    request, signers = open_jws(proof["request"], "request", keys)
    fields(request, "id policy_sha256 text_sha256 requester system created_at expires_at")
    need(request["policy_sha256"] == sha256(proof["policy"]["payload"]), "another policy")
    need(0 < request["expires_at"] - request["created_at"] <= policy["lifetime_seconds"] * 1000, "lasts too long")
    *prefix, reference = request["id"].split(".")
    need(re.fullmatch("[A-Za-z0-9_-]{1,64}", reference), "invalid reference")
    if request["system"] is None:
        need(signers == [request["requester"]] and signers[0] in policy["requesters"], "requester not allowed")
        need(prefix == [policy["id"]], "invalid id")
    else:
        need(not signers and request["system"] in [one["id"] for one in policy["systems"]], "system not allowed")
        need(prefix == [policy["id"], request["system"]], "invalid id")
    salt, text = fields(proof["content"], "salt text")
    need(re.fullmatch("[0-9a-f]{64}", salt) and sha256(salt + text) == request["text_sha256"], "another text")
    categories = {unicodedata.category(character) for character in text.replace("\n", "")}
    need(not categories & {"Cc", "Cf", "Zl", "Zp"} and not re.search(IGNORABLE, text), "invisible characters")
    return request


def verify(proof, trust):
    need(fields(proof, "format content policy request decisions")[0] == "alphorn-approval-1", "unknown format")
    policy, keys = open_policy(proof["policy"], trust)
    request = open_request(proof, policy, keys)
    group_of = {user: number for number, group in enumerate(policy["groups"]) for user in group["members"]}
    votes = []
    for jws in proof["decisions"]:
        decision, (user,) = open_jws(jws, "decision", keys)
        about, after, approves, reason, time = fields(decision, "request_sha256 after_sha256 approves reason signed_at")
        need(about == sha256(proof["request"]["payload"]), "decision on another request")
        need(approves is True and reason == "", "declined")
        need(request["created_at"] <= time < request["expires_at"], "signed too early or too late")
        earlier = [signed for other, signed in votes if policy["in_sequence"] and group_of[other] < group_of[user]]
        need(after == sha256("".join(earlier)), "not signed after the earlier groups")
        votes.append((user, jws["signatures"][0]["signature"]))
    people = [user for user, _ in votes]
    need(request["requester"] not in people, "the requester approved")
    need(distinct(people), "somebody approved twice")
    found = [group_of[user] for user in people]
    needed = [number for number, group in enumerate(policy["groups"]) for _ in range(group["needed"])]
    need((found if policy["in_sequence"] else sorted(found)) == needed, "not the approvals that the policy needs")
    return f"{request['id']} by {', '.join(people)}"


def read(path):
    with open(path, "rb") as file:
        return load(file.read())


def main(trust_path, *paths):
    trust, status = read(trust_path), 0 if paths else 2
    for path in paths:
        try:
            print("approved:", verify(read(path), trust))
        except Exception as error:
            print("refused:", ascii(error)[:200])
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
