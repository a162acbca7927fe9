/** The current route. */
import { movedRoute } from "../model/movedRoutes.ts";
import { formatRoute, parseRoute, type Route } from "../model/route.ts";
import { Store } from "../model/store.ts";
import { goBack, inTurn, onTraversal, pushEntry, trail } from "../design/browserHistory.ts";
import { takeHistoryEntry } from "../design/closeOnBack.ts";
import { PHONE } from "../design/useMedia.ts";
import { concealPath, revealPath } from "./privatePaths.ts";

/** With "replace", the current page is finished, and Back does not return to it. */
type Move = "push" | "replace";

/** On phones, pages are a stack: returns how many entries the way to this path removes. */
function stepsBack(path: string, how: Move): number {
    const before = trail();
    if (before.length === 0 || !matchMedia(PHONE).matches) return 0;
    if (before.includes(path) || how === "push") return before.indexOf(path) + 1;

    // A finished form takes its dialog and its earlier steps with it.
    const isBelowPrevious = (page: string): boolean => `${page}/`.startsWith(`${before[0]}/`);
    return Number(isBelowPrevious(location.pathname) && !isBelowPrevious(path));
}

function setAddress(path: string, how: Move): void {
    if (path === location.pathname) return;

    // A dialog that kept its entry would go back when it closes, and so leave the new page.
    const hadDialogEntry = takeHistoryEntry();
    const steps = stepsBack(path, how);

    if (steps > 0) {
        goBack(steps);
        inTurn(() => setAddress(path, how));
    } else if (how === "push" && !hadDialogEntry) pushEntry(path);
    else history.replaceState(history.state, "", path);
}

/** An address that has moved or has to be concealed is corrected in place, so that Back does not return to it. */
function routeOfAddress(): Route {
    const revealed = revealPath(location.pathname);
    const route = parseRoute(revealed);
    const moved = movedRoute(route);

    const path = concealPath(moved ? formatRoute(moved) : revealed);
    if (path !== location.pathname) history.replaceState(history.state, "", path + location.search + location.hash);

    return moved ?? route;
}

class Router extends Store<Route> {
    constructor() {
        super(routeOfAddress());
        onTraversal(() => this.set(routeOfAddress()));
    }

    go(wanted: Route, how: Move = "push"): void {
        const route = movedRoute(wanted) ?? wanted;
        inTurn(() => setAddress(concealPath(formatRoute(route)), how));
        this.set(route);
    }

    /** The sign-in decides whether the computer is shared, after the address was read. */
    concealAddress(): void {
        inTurn(routeOfAddress);
    }
}

export const router = new Router();
