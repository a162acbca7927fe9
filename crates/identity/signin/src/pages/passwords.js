// Forms send a secret that is derived from the password, as web/src/client/session/derivation.ts does.
const NOTICE_MS = 2000;

async function deriveSecret(password, salt) {
  const bytes = (text) => new TextEncoder().encode(text);
  const base64 = (bits) => btoa(String.fromCharCode(...new Uint8Array(bits)));
  const derive = async (secret, parameters) =>
    crypto.subtle.deriveBits(parameters, await crypto.subtle.importKey("raw", secret, parameters.name, false, ["deriveBits"]), 256);
  const stretch = (text, hash, salt, iterations) => derive(bytes(text), { name: "PBKDF2", hash, salt: bytes(salt), iterations });
  const digest = await stretch(password.normalize("NFKC"), "SHA-512", "io.alphorn.keyring", 100000);
  const key = await stretch(base64(digest), "SHA-256", salt, 600000);
  const secret = await derive(key, { name: "HKDF", hash: "SHA-256", salt: bytes(""), info: bytes("io.alphorn.sign-in") });
  return `$alphorn1$${salt}$${base64(secret)}`;
}

// Without the web client, only the length is checked.
function isWeak(password, words) {
  const worker = new Worker("/password-strength.js", { type: "module" });
  worker.postMessage({ password, words });
  return new Promise((resolve) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = () => resolve(false);
  }).finally(() => worker.terminate());
}

for (const field of document.querySelectorAll("input[name=password]")) {
  const { form } = field;
  const [user, isNew] = [form.querySelector("[autocomplete=username]"), field.autocomplete === "new-password"];
  const fields = [...form.querySelectorAll("[type=password]")];
  // However the form is submitted, the typed texts stay out of it.
  let sent = "";
  form.addEventListener("formdata", ({ formData }) => {
    for (const { name } of fields) formData.set(name, sent);
  });
  let warnedAt = null;
  const show = (name) => {
    warnedAt = name === "sent" ? (warnedAt ?? performance.now()) : null;
    for (const notice of form.querySelectorAll("[data-notice]")) {
      const hidden = notice.dataset.notice !== name;
      Object.assign(notice, { hidden, textContent: hidden ? "" : notice.dataset.text, className: hidden ? "" : "notice", role: "alert" });
    }
  };
  const fetchMethod = async () => {
    const response = await fetch("/_alphorn/v1/sign-in/password-method", { method: "POST", body: JSON.stringify({ user: user?.value ?? "" }) });
    const { salt, sends_password } = await response.json();
    if (!response.ok || (salt !== null && !/^[0-9a-f]{32}$/.test(salt))) throw new Error("no method");
    const isSent = !crypto.subtle || !salt || (sends_password && !isNew);
    show(isSent && "sent");
    return { salt, isSent };
  };
  const submit = async () => {
    if (!globalThis.FormDataEvent) return show("failed");
    const password = field.value;
    if (fields.some((one) => one.value !== password)) return show("differ");
    if (isNew && (await isWeak(password, [user?.value ?? "", document.querySelector("header").textContent]))) return show("weak");
    const { salt, isSent } = await fetchMethod();
    const fresh = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => (byte % 16).toString(16)).join("");
    const plain = salt && !isNew ? `$alphorn1-move$${salt}$${password}` : password;
    const value = isSent ? plain : await deriveSecret(password, isNew ? fresh : salt);
    if (isSent) await new Promise((resolve) => setTimeout(resolve, warnedAt + NOTICE_MS - performance.now()));
    if (isSent && warnedAt === null) return;
    sent = value;
    form.submit();
  };
  field.addEventListener("focus", () => user?.value && fetchMethod().catch(() => show("failed")));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    submit().catch(() => show("failed"));
  });
}
