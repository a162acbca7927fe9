// Passkeys, and the end of a confirmation.
const decode = (text) => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));
const encode = (bytes) =>
    btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");

// A passkey also unlocks the person's messages, with a secret that it derives (WebAuthn's PRF extension). The secret goes
// to the web client and never to the server. The names are those of web/src/client/session/credentials.ts.
const PRF = { prf: { eval: { first: new TextEncoder().encode("io.alphorn.keyring") } } };

function secretOf(credential) {
    const secret = credential?.getClientExtensionResults().prf?.results?.first;
    return secret && { id: credential.id, secret: encode(secret) };
}

// The web client has prepared this entry if it waits for the sign-in in this tab.
function handOver(passkey) {
    try {
        const entry = JSON.parse(sessionStorage.getItem("alphorn-credentials"));
        if (entry && passkey) sessionStorage.setItem("alphorn-credentials", JSON.stringify({ ...entry, passkey }));
    } catch {
        // Without storage there is no web client.
    }
}

// Many authenticators derive the secret only when the new passkey is used.
async function announce(credential, { challenge, rp, user }) {
    const allowCredentials = [{ type: "public-key", id: credential.rawId }];
    const publicKey = { challenge, rpId: rp.id, allowCredentials, userVerification: "required", extensions: PRF };
    let passkey = secretOf(credential);
    if (!passkey && credential.getClientExtensionResults().prf?.enabled)
        passkey = secretOf(await navigator.credentials.get({ publicKey }).catch(() => null));
    handOver(passkey);
    if (passkey) new BroadcastChannel("alphorn-passkeys").postMessage({ user: user.name, passkey });
}

async function askAuthenticator(json) {
    const parsed = JSON.parse(json, (_, value) => value ?? undefined);
    const publicKey = parsed.publicKey ?? parsed;
    publicKey.challenge = decode(publicKey.challenge);
    publicKey.extensions = { ...publicKey.extensions, ...PRF };
    if (!publicKey.user) {
        const credential = await navigator.credentials.get({ publicKey });
        handOver(secretOf(credential));
        const { id, response } = credential;
        const fields = ["authenticatorData", "clientDataJSON", "signature", "userHandle"];
        return { id, ...Object.fromEntries(fields.map((name) => [name, encode(response[name])])) };
    }
    publicKey.user.id = decode(publicKey.user.id);
    publicKey.user.displayName ||= publicKey.user.name;
    for (const known of publicKey.excludeCredentials ?? []) known.id = decode(known.id);
    const credential = await navigator.credentials.create({ publicKey });
    await announce(credential, publicKey);
    const { response } = credential;
    return {
        attestationObject: encode(response.attestationObject),
        clientDataJSON: encode(response.clientDataJSON),
        transports: [],
    };
}

for (const form of window.PublicKeyCredential ? document.querySelectorAll("[data-passkey]") : []) {
    form.hidden = false;
    form.addEventListener("submit", async (event) => {
        event.preventDefault();
        try {
            const answer = await askAuthenticator(form.dataset.passkey);
            form.elements.response.value = JSON.stringify({ ...answer, clientExtensionResults: {} });
            form.submit();
        } catch {
            form.querySelector(".notice").hidden = false;
        }
    });
}

// Specification: Client-Server API, "Fallback".
if ("confirmed" in document.body.dataset) {
    if (window.onAuthDone) window.onAuthDone();
    else window.opener?.postMessage("authDone", "*");
}
