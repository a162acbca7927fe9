// The secrets of docs/decisions/0131, computed without the client's code.
import { hkdfSync, pbkdf2Sync } from "node:crypto";

const known = new Map();

export const digestOf = (password) =>
    pbkdf2Sync(password.normalize("NFKC"), "io.alphorn.keyring", 100_000, 32, "sha512").toString("base64");
export const stretch = (digest, salt) => pbkdf2Sync(digest, salt, 600_000, 32, "sha256");
export const expand = (key, purpose) => Buffer.from(hkdfSync("sha256", key, "", `io.alphorn.${purpose}`, 32));

export function signInSecret(password, salt = "0".repeat(32)) {
    const id = `${salt} ${password}`;
    if (!known.has(id))
        known.set(id, `$alphorn1$${salt}$${expand(stretch(digestOf(password), salt), "sign-in").toString("base64")}`);
    return known.get(id);
}

/** What a browser would send to this server: for a new account if there is no name. A released version takes the password. */
export async function proofFor(api, password, user) {
    const response = await fetch(`${api}/_alphorn/v1/sign-in/password-method`, {
        method: "POST",
        body: JSON.stringify({ user: user ?? "" }),
    });
    const { salt, sends_password } = await response.json();
    return !salt || (user && sends_password) ? password : signInSecret(password, user && salt);
}
