// All pictures, in the order in which they are taken. Each scene also works alone. Those that leave alerts or messages
// behind come last, so that these do not appear in the other pictures.
import * as admin from "./admin.mjs";
import * as alerts from "./alerts.mjs";
import * as everyday from "./everyday.mjs";
import * as records from "./records.mjs";

/** @typedef {import("./studio.mjs").Picture} Picture */

const LANGUAGES = ["en", "de", "fr", "it"];
const DESK = { width: 1200, height: 750 };
const SHORT = { width: 1200, height: 620 };
const TALL = { width: 1200, height: 1000 };
const README = { width: 1280, height: 790 };
// src/views/help/pictures.ts expects these two sizes.
const HELP = { width: 900, height: 560 };
const PHONE = { width: 390, height: 640 };
/** For screens whose point would be cut off at the size of the help. */
const ZOOMED_OUT = { width: 1350, height: 840, shrinkTo: HELP };

/** @returns {Picture} */
function manual(name, scene, size = DESK) {
    const file = new URL(`../../../docs/images/${name}.webp`, import.meta.url);
    return { id: name, file, language: "en", scene, size };
}

/** @returns {Picture} */
function help(name, language, scene, size = HELP) {
    const file = new URL(`../../src/views/help/pictures/${name}.${language}.webp`, import.meta.url);
    return { id: `help/${name}.${language}`, file, language, scene, size };
}

export const PICTURES = [
    manual("room", everyday.room, README),
    ...LANGUAGES.flatMap((language) => [
        help("list", language, everyday.list),
        help("room", language, everyday.room),
        help("search", language, everyday.search),
    ]),
    manual("add-phone", everyday.addPhone, SHORT),
    manual("meeting", everyday.meeting, TALL),
    manual("admin-people", admin.people, TALL),
    manual("admin-invite", admin.invite),
    manual("admin-groups", admin.groups, SHORT),
    manual("admin-backups", admin.backups),
    manual("admin-audit", admin.audit),
    manual("templates", alerts.templates),
    manual("new-alert", alerts.newAlert),
    manual("on-call", alerts.onCall),
    manual("roster-preview", alerts.rosterPreview, TALL),
    manual("source-inbox", alerts.sourceInbox),
    manual("folder-phone", alerts.folder, PHONE),
    manual("classes", records.classes, SHORT),
    manual("holds", records.holds, SHORT),
    manual("sign-in", everyday.signIn),
    manual("setup", admin.setup),
    manual("devices", everyday.devices),
    ...LANGUAGES.flatMap((language) => [
        help("add-phone", language, everyday.addPhone),
        help("devices", language, everyday.devices),
        help("new-alert", language, alerts.newAlert, ZOOMED_OUT),
        help("folder", language, alerts.folder, PHONE),
    ]),
    manual("approval", records.approval, SHORT),
    manual("board", alerts.board, README),
    manual("incident", alerts.incident, README),
    ...LANGUAGES.map((language) => help("board", language, alerts.board, ZOOMED_OUT)),
    manual("ready", admin.ready, README),
    manual("outage-rehearsal", admin.outageRehearsal, README),
    manual("archive", records.archive, TALL),
    manual("alert-phone", alerts.incoming, PHONE),
    ...LANGUAGES.flatMap((language) => [
        help("alert", language, alerts.incoming, PHONE),
        help("waiting", language, everyday.waiting),
    ]),
];

/**
 * `help/room.de` is also selected by `help/room` and by `help`.
 * @type {(picture: Picture, name: string) => boolean}
 */
export const isNamed = ({ id }, name) => [id, id.split(".")[0], id.split("/")[0]].includes(name);
