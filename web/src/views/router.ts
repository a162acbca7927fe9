/** The current route. */
import { formatRoute, parseRoute, type Route } from "../model/route.ts";
import { Store } from "../model/store.ts";
import { takeHistoryEntry } from "../design/closeOnBack.ts";

class Router extends Store<Route> {
    constructor() {
        super(parseRoute(location.pathname));
        addEventListener("popstate", () => this.set(parseRoute(location.pathname)));
    }

    go(route: Route, how: "push" | "replace" = "push"): void {
        const path = formatRoute(route);
        if (path !== location.pathname) {
            // A dialog that kept its entry would go back when it closes, and so leave the new page.
            const hadDialogEntry = takeHistoryEntry();
            if (how === "push" && !hadDialogEntry) history.pushState(null, "", path);
            else history.replaceState(null, "", path);
        }
        this.set(route);
    }
}

export const router = new Router();
