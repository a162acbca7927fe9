// Opens the lock of a person's messages, with web/src/client/keyring/pages.worker.ts. Neither the password nor a key leaves the browser.
const DIGEST_ENTRY = "alphorn-page-digest";
const flowId = document.querySelector("[name=flow]")?.value;

// Resolves with null if that fails, as it does without the web client.
function askWorker(path, question) {
  const worker = new Worker(path, { type: "module" });
  worker.postMessage(question);
  return new Promise((resolve) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = () => resolve(null);
  }).finally(() => worker.terminate());
}

function tabStorage() {
  try {
    return sessionStorage;
  } catch {
    return null;
  }
}

// The next pages need the password. It is encrypted with the id of the flow, which ends with the cookie.
async function keepDigest(digest) {
  tabStorage()?.setItem(DIGEST_ENTRY, JSON.stringify(await askWorker("/page-keys.js", { task: "keep", digest, flowId })));
}

// Tries the typed password, or else that of the sign-in. If it opens nothing, the form asks for another.
async function withLock(form, question) {
  const password = form.querySelector("[data-current] input").value;
  const sealedDigest = JSON.parse(tabStorage()?.getItem(DIGEST_ENTRY) ?? "null");
  const answer = await askWorker("/page-keys.js", { ...question, password, sealedDigest, flowId });

  for (const part of form.querySelectorAll("[data-current], [data-forgotten]")) part.hidden = Boolean(answer);
  form.querySelector("[data-locked]").hidden = Boolean(answer) || !password;
  return answer;
}

// Returns false if the person has to enter their current password first.
async function renewLock(form, digest, salt) {
  const field = form.querySelector("[data-lock]");
  if (!field || form.querySelector("[data-forgotten] input").checked) return true;

  field.value = (await withLock(form, { task: "renew", lock: JSON.parse(field.dataset.lock), digest, salt })) ?? "";
  if (!field.value) form.querySelector("[data-current] input").focus();
  return field.value !== "";
}

for (const form of document.querySelectorAll("[data-recovery-key]")) {
  const open = () => withLock(form, { task: "recoveryKey", ...JSON.parse(form.dataset.recoveryKey) });
  const button = form.querySelector("button");
  // In advance, because Safari copies only straight after a tap.
  let opening = open();

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (!(await opening)) opening = open();
    const key = await opening;
    if (!key) return;

    Object.assign(form.querySelector(".key"), { hidden: false, textContent: key });
    navigator.clipboard.writeText(key).then(
      () => button.replaceChildren(button.dataset.copied),
      () => getSelection().selectAllChildren(form.querySelector(".key")),
    );
  });
}

if (!flowId) tabStorage()?.removeItem(DIGEST_ENTRY);
for (const last of document.querySelectorAll("[name=action][value=allow], [name=action][value=cancel]"))
  last.form.addEventListener("submit", () => tabStorage()?.removeItem(DIGEST_ENTRY));
