// The scripts that the observer adds to each page before the client starts. Each function runs there on its own.

/**
 * Defines `observer`, which reads the screen and presses its controls. It reports each word that enters the page, however
 * briefly, to `reportShown`.
 * @param {string} pattern matches the unique words
 */
export function installEyes(pattern) {
    const CONTROLS = "a[href], button, summary, article[tabindex], input, [role=menuitem], [role=tab]";
    const OVERLAYS = ":is([role=dialog], [role=alertdialog], [role=menu], dialog):not(.toast)";
    const PLACE_DEPTH = 4;
    const word = new RegExp(pattern, "g");

    const visible = (selector, root = document) =>
        [...root.querySelectorAll(selector)].filter((element) => element.checkVisibility());
    const overlay = () => visible(OVERLAYS).at(-1);
    const isInList = (element) => element.closest("[data-region=list]") !== null;

    /** Names a place by the classes of the nearest elements. */
    function placeOf(element) {
        const classes = [];
        for (let at = element; at; at = at.parentElement) if (at.classList[0]) classes.unshift(`.${at.classList[0]}`);

        return classes.slice(-PLACE_DEPTH).join(" ") || element.localName;
    }

    /** The words in the text and the attributes of an element and its descendants. What she searches for is her own. */
    function sightingsIn(root) {
        return [root, ...root.querySelectorAll("*")].flatMap((element) => {
            if (element.matches(".search-field input")) return [];

            const texts = [...element.childNodes].map((node) => (node.nodeType === Node.TEXT_NODE ? node.data : ""));
            const all = [texts.join(""), element.value, ...[...element.attributes].map(({ value }) => value)].join(" ");

            return (all.match(word) ?? []).map((text) => ({
                text,
                place: placeOf(element),
                isInList: isInList(element),
            }));
        });
    }

    function kindOf(element) {
        if (element.matches("a")) return "link";
        if (element.matches("article")) return "message";
        if (element.matches("input")) return element.matches(".search-field input") ? "search" : "field";

        return element.matches("summary, [role=tab], nav button") ? "tab" : "button";
    }

    /** Controls with the same name do the same, perhaps in another room or for another message. */
    function describe(element) {
        const kind = kindOf(element);
        const label = (element.ariaLabel || element.title || element.textContent).trim();
        const group =
            element.closest("[role=toolbar], [role$=group]")?.ariaLabel ??
            element.closest("section")?.querySelector("h3, h4")?.textContent;
        const names = {
            link: () =>
                element.pathname.replace(/\/%24[^/]*$/, (id) => (/thread\/[^/]*$/.test(element.pathname) ? id : "/…")),
            search: () => "search field",
            message: () => (element.textContent.includes("(edited)") ? "edited message" : "message"),
        };
        const name = names[kind]?.() ?? `${group ?? ""}: ${label}`.replace(word, "").replace(/\d+/g, "");

        return {
            kind,
            label,
            name,
            href: element.pathname,
            isOn: element.ariaPressed === "true" || element.ariaExpanded === "true",
            isShared: kind === "link" || isInList(element) || element.closest("nav") !== null,
            isInForm: element.closest(`form, .cmp, .toast, ${OVERLAYS}:not([role=menu])`) !== null,
            leavesClient:
                kind === "link" && (element.origin !== location.origin || !!element.target || !!element.download),
        };
    }

    const controls = () =>
        visible(CONTROLS, overlay()).filter(
            (element) => !element.matches(":disabled, [aria-disabled=true], [role^=menuitem][aria-checked]"),
        );

    const scrollers = () =>
        visible("body *").filter(
            (element) =>
                element.scrollHeight > element.clientHeight + 1 &&
                /auto|scroll/.test(getComputedStyle(element).overflowY) &&
                element.textContent.match(word),
        );

    globalThis.observer = {
        look: () => ({
            path: location.pathname,
            sightings: sightingsIn(document.documentElement),
            controls: controls().map(describe),
            scrollers: scrollers().map(placeOf),
        }),

        /** Returns false if the control is not there any more. */
        press(name) {
            const element = controls().find((one) => describe(one).name === name);
            if (element?.matches("article, input")) element.focus();
            else element?.click();

            return element !== undefined;
        },

        /** Moves a list by its height. Returns false at its end. */
        scroll(place, direction) {
            const element = scrollers().find((one) => placeOf(one) === place);
            if (!element) return false;

            const before = element.scrollTop;
            element.dispatchEvent(new WheelEvent("wheel", { bubbles: true, deltaY: direction }));
            element.scrollTop += direction * element.clientHeight;

            return Math.abs(element.scrollTop - before) > 1;
        },

        /** Returns false if there is nothing to close. Escape in the message field would end a reply. */
        prepareEscape() {
            if (overlay() && !overlay().contains(document.activeElement)) document.activeElement.blur();

            return overlay() !== undefined;
        },
    };

    new MutationObserver((changes) => {
        const elements = changes
            .flatMap(({ type, target, addedNodes }) => (type === "childList" ? [...addedNodes] : [target]))
            .map((node) => (node instanceof Element ? node : node.parentElement));
        const sightings = [...new Set(elements)].filter(Boolean).flatMap(sightingsIn);

        if (sightings.length > 0) globalThis.reportShown(sightings);
    }).observe(document, {
        subtree: true,
        childList: true,
        characterData: true,
        attributeFilter: ["title", "aria-label", "alt"],
    });
}

/** Replaces the notifications of the system by the list of `notificationCentre`. `isAway` takes the focus from the window. */
export function installNotifications() {
    const show = (title, options, isOfPage) => {
        const id = crypto.randomUUID();
        const { body, tag, data } = options ?? {};
        globalThis.notificationCentre("show", { id, title, body, tag, data, isOfPage });

        return id;
    };

    globalThis.Notification = class extends EventTarget {
        static permission = "granted";
        static requestPermission = async () => "granted";

        constructor(title, options) {
            super();
            Object.assign(this, { title, ...options, id: show(title, options, true) });
        }

        close() {
            globalThis.notificationCentre("close", { id: this.id });
        }
    };

    Object.assign(globalThis.ServiceWorkerRegistration?.prototype ?? {}, {
        showNotification: async (title, options) => void show(title, options, false),
        getNotifications: async ({ tag } = {}) =>
            (await globalThis.notificationCentre("list"))
                .filter((one) => !one.isOfPage && (!tag || one.tag === tag))
                .map((one) => ({ ...one, close: Notification.prototype.close })),
    });

    document.hasFocus = () => !globalThis.isAway;
}

/** Collects the keys with which the page encrypts, because it may derive them instead of storing them. */
export function installKeyRecorder() {
    globalThis.keysInUse = new Set();
    if (!globalThis.SubtleCrypto) return;

    const { encrypt } = SubtleCrypto.prototype;
    SubtleCrypto.prototype.encrypt = function (algorithm, key, data) {
        globalThis.keysInUse.add(key);
        return encrypt.call(this, algorithm, key, data);
    };
}

/**
 * Defines `shortTimers`, which waits for the page's pending timers of less than half a second. React uses one to reveal a
 * part that it has loaded, and nothing on the screen tells of that.
 */
export function installTimerWatch() {
    const SHORT_MS_MAX = 400;
    const { setTimeout, clearTimeout } = globalThis;
    const dueTimes = new Map();

    globalThis.setTimeout = (run, delayMs, ...rest) => {
        const id = setTimeout(run, delayMs, ...rest);
        if (delayMs <= SHORT_MS_MAX) dueTimes.set(id, performance.now() + delayMs);

        return id;
    };
    globalThis.clearTimeout = (id) => {
        dueTimes.delete(id);
        clearTimeout(id);
    };

    // Timers run in the order of their due times.
    globalThis.shortTimers = () => {
        const last = Math.max(0, ...dueTimes.values());
        dueTimes.clear();

        return new Promise((resolve) => setTimeout(resolve, last - performance.now() + 1));
    };
}
