// A call between two sites. Everybody publishes at their own site, and listens at the other one.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { hears, withMedia } from "../media.mjs";
import { startSites } from "../sites.mjs";
import { ANNA, BEAT, hearEachOther, join, press, sees } from "./calls.mjs";

async function callAcrossCut({ server: sites, browser }) {
    const [anna, beat] = await Promise.all([
        sites.hochmatt.person("anna", { shown: "Anna Meier" }),
        sites.seeburg.person("beat", { shown: "Beat Lüthi" }),
    ]);
    const { room_id: room } = await (await sites.hochmatt.as(anna))("POST", "/createRoom", {
        name: "Surgery",
        invite: [beat.id],
        initial_state: [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }],
    });
    await (await sites.seeburg.as(beat))("POST", `/rooms/${encodeURIComponent(room)}/join`, {});
    const open = async (site, person, media) => {
        const page = await browser.visit(site, withMedia({ ...media, frameMs: 330 }, { checked: true }));
        await signIn(page, person);
        await page.click('.rrow:has-text("Surgery")');
        return page;
    };
    const [a, b] = await Promise.all([open(sites.hochmatt, anna, ANNA), open(sites.seeburg, beat, BEAT)]);
    await a.click('button[aria-label="Call"]');
    await b.waitForSelector(".call-faces .av");
    await join(b);
    await hearEachOther(a, b, "at the other site");
    await Promise.all([press(a, "Camera"), press(b, "Camera")]);
    await Promise.all([sees(a, beat, "green white"), sees(b, anna, "red white")]);
    // Each device is connected twice, but has one tile.
    assert.equal(await a.locator(`.call-tile[data-user="${beat.id}"]`).count(), 1);
    await look(a, "sites-call");

    sites.cut();
    await a.waitForSelector(`.call-tile.lost[data-user="${beat.id}"]`);
    await b.waitForSelector(`.call-tile.lost[data-user="${anna.id}"]`);
    await until("nothing arrives", () => hears(a));
    await look(a, "sites-call-cut");

    sites.heal();
    await hearEachOther(a, b, "after the cut");
    await Promise.all([sees(a, beat, "green white"), sees(b, anna, "red white")]);
}

export const tests = {
    "sites: people hear and see each other in an encrypted call, also after a cut": Object.assign(callAcrossCut, {
        start: startSites,
    }),
};
