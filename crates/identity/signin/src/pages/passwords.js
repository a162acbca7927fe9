// Forms send a secret that is derived from the password, as web/src/client/session/derivation.ts does.
// The beginnings of the digests of passwords that were sent themselves: web/src/client/session/passwordProof.ts.
const SENT_ENTRY = "alphorn-sent-passwords";
const SENT_MARK_LENGTH = 3;

const bytes = (text) => new TextEncoder().encode(text);
const base64 = (bits) => btoa(String.fromCharCode(...new Uint8Array(bits)));
const derive = async (secret, parameters) =>
  crypto.subtle.deriveBits(parameters, await crypto.subtle.importKey("raw", secret, parameters.name, false, ["deriveBits"]), 256);
const stretch = (text, hash, salt, iterations) => derive(bytes(text), { name: "PBKDF2", hash, salt: bytes(salt), iterations });
const digestOf = async (password) => base64(await stretch(password.normalize("NFKC"), "SHA-512", "io.alphorn.keyring", 100000));
const sentMarks = () => tabStorage()?.getItem(SENT_ENTRY)?.split(" ") ?? [];

async function deriveSecret(digest, salt) {
  const key = await stretch(digest, "SHA-256", salt, 600000);
  const secret = await derive(key, { name: "HKDF", hash: "SHA-256", salt: bytes(""), info: bytes("io.alphorn.sign-in") });
  const wasSent = sentMarks().includes(digest.slice(0, SENT_MARK_LENGTH));
  return `$alphorn1${wasSent ? "-seen" : ""}$${salt}$${base64(secret)}`;
}

for (const field of document.querySelectorAll("input[name=password]")) {
  const { form } = field;
  const [user, isNew] = [form.querySelector("[autocomplete=username]"), field.autocomplete === "new-password"];
  const fields = [...form.querySelectorAll("[type=password][name]")];
  const consent = form.querySelector("[data-send]");
  // However the form is submitted, the typed texts stay out of it.
  let sent = "";
  form.addEventListener("formdata", ({ formData }) => {
    for (const { name } of fields) formData.set(name, sent);
  });
  const show = (name) => {
    consent.hidden = name !== "sent";
    consent.textContent = user ? `${consent.dataset.send} (${user.value})` : consent.dataset.send;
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
  const submit = async (hasConsent) => {
    if (!globalThis.FormDataEvent) return show("failed");
    const password = field.value;
    if (fields.some((one) => one.value !== password)) return show("differ");
    // Without the web client, only the length is checked.
    const words = [user?.value ?? "", document.querySelector("header").textContent];
    if (isNew && (await askWorker("/password-strength.js", { password, words }))) return show("weak");
    const { salt, isSent } = await fetchMethod();
    if (isSent && !hasConsent) return;

    const fresh = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => (byte % 16).toString(16)).join("");
    const digest = crypto.subtle && (await digestOf(password));
    if (digest && isNew && !(await renewLock(form, digest, isSent ? undefined : fresh))) return;
    if (digest) await keepDigest(digest);
    if (digest && isSent) tabStorage()?.setItem(SENT_ENTRY, [...sentMarks(), digest.slice(0, SENT_MARK_LENGTH)].join(" "));

    const plain = salt && !isNew ? `$alphorn1-move$${salt}$${password}` : password;
    sent = isSent ? plain : await deriveSecret(digest, isNew ? fresh : salt);
    form.submit();
  };
  user?.addEventListener("input", () => show(null));
  consent.addEventListener("click", () => form.reportValidity() && submit(true).catch(() => show("failed")));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    submit(false).catch(() => show("failed"));
  });
}
