/** The entry point: loads the texts, then renders the page. */
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import "./design/index.css";
import "./design/appearance.ts";
import { reserveKeysForInputMethods } from "./design/inputMethod.ts";
import { followKeyboard } from "./design/keyboardInset.ts";
import { connect } from "./connect.ts";
import { language, preferredLanguage } from "./i18n/i18n.ts";
import { app } from "./views/app.ts";
import { reloadReason } from "./views/shell/updateStore.ts";
import { refreshStoredPage, registerWorker } from "./worker/register.ts";
import { Root, Shell } from "./views/Root.tsx";
import { startSpeakerAtGestures } from "./views/notifications/speaker.ts";
import { logFailure } from "./model/failureLog.ts";

addEventListener("error", ({ error }) => logFailure("uncaught", error));
addEventListener("unhandledrejection", ({ reason }) => logFailure("uncaught", reason));
reserveKeysForInputMethods();
startSpeakerAtGestures();

const place = document.getElementById("root");
if (!place) throw new Error("the page has no root");

language.subscribe(() => (document.documentElement.lang = language.getSnapshot()));
followKeyboard();
const continuity = connect();
const isStoredPage = Boolean(navigator.serviceWorker?.controller);
continuity.addresses.onNewNode = (isFirstList) => {
    // A page that has just come from a node can reach all others.
    if (isFirstList && !isStoredPage) return;
    refreshStoredPage();
    reloadReason.set("newNode");
};
// If the texts cannot be loaded, `boot.js` shows a message in all languages.
const worded = await language.use(preferredLanguage()).then(
    () => true,
    () => !dispatchEvent(new CustomEvent("alphorn-unloaded")),
);
document.documentElement.lang = language.getSnapshot();
if (worded) {
    createRoot(place).render(
        <StrictMode>
            <Root />
        </StrictMode>,
    );
}
// Only reads stored addresses: the first page does not wait for a node.
void continuity.start().then(() => app.start(continuity, Shell.preload));
if (import.meta.env.PROD) void registerWorker(app.firstSync(), () => reloadReason.set("update"));
