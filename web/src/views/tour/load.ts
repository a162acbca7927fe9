/** Loads the bar, and the texts of the pages whose labels a tour can quote. */
import { language } from "../../i18n/i18n.ts";

const NAMESPACES = ["admin", "alerts", "approvals", "onCall"] as const;

export async function loadBar() {
    await Promise.all(NAMESPACES.map((name) => language.loadNamespace(name)));
    return import("./TourBar.tsx");
}
