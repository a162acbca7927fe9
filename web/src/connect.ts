/** Connects the page to the cluster: every request and every view uses this one `Continuity`. */
import { setFetch } from "./client/network.ts";
import { setClock } from "./client/serverTime.ts";
import { browserContinuity, type Continuity } from "./continuity/continuity.ts";
import { browserRuntime } from "./continuity/runtime.ts";
import { currentContinuity } from "./views/state/connection.ts";

export function connect(): Continuity {
    const continuity = browserContinuity(browserRuntime());
    setFetch((input, init) => continuity.fetch(input instanceof Request ? input.url : input, init));
    setClock(() => continuity.clock.now());
    currentContinuity.set(continuity);
    return continuity;
}
