/** The entry point of two pages: the first start of a server, and `/certificate`, which explains how to trust it. */
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import "./design/index.css";
import "./design/appearance.ts";
import { reserveKeysForInputMethods } from "./design/inputMethod.ts";
import { language, preferredLanguage } from "./i18n/i18n.ts";
import { Setup } from "./views/setup/Setup.tsx";
import { TrustPage } from "./views/setup/TrustPage.tsx";

const place = document.getElementById("root");
if (!place) throw new Error("the page has no root");

reserveKeysForInputMethods();
language.subscribe(() => (document.documentElement.lang = language.getSnapshot()));
await language.use(preferredLanguage());
await language.loadNamespace("setup");
document.documentElement.lang = language.getSnapshot();
createRoot(place).render(<StrictMode>{location.pathname === "/certificate" ? <TrustPage /> : <Setup />}</StrictMode>);
