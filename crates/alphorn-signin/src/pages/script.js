// Passkeys, and the end of a confirmation. Everything else on the pages works without scripts.
const decode = (text) => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));
const encode = (bytes) =>
    btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/\+/g, "-").replace(/\//g, "_").replace(/=/g, "");

async function askAuthenticator(json) {
    const parsed = JSON.parse(json, (_, value) => value ?? undefined);
    const publicKey = parsed.publicKey ?? parsed;
    publicKey.challenge = decode(publicKey.challenge);
    if (!publicKey.user) {
        const { id, response } = await navigator.credentials.get({ publicKey });
        const fields = ["authenticatorData", "clientDataJSON", "signature", "userHandle"];
        return { id, ...Object.fromEntries(fields.map((name) => [name, encode(response[name])])) };
    }
    publicKey.user.id = decode(publicKey.user.id);
    publicKey.user.displayName ||= publicKey.user.name;
    for (const known of publicKey.excludeCredentials ?? []) known.id = decode(known.id);
    const { response } = await navigator.credentials.create({ publicKey });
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
