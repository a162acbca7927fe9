// People at two sites, each with a server of its own.
import { say, signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { startSites } from "../sites.mjs";

async function openAt(site, browser, name, options, device) {
    const [person, page] = await Promise.all([site.person(name, options), browser.visit(site, device)]);
    await signIn(page, person);
    return [person, page];
}

async function talkAcrossCut({ server: sites, browser }) {
    const [[, a], [beat, b]] = await Promise.all([
        openAt(sites.hochmatt, browser, "anna", { admin: true, shown: "Anna Meier" }),
        openAt(sites.seeburg, browser, "beat", { shown: "Beat Lüthi" }, { width: 390, height: 780 }),
    ]);
    await a.click('button[aria-label="New chat"]');
    await a.click('.dlg .segm button:has-text("Room")');
    await a.fill('input[name="room-name"]', "Surgery");
    await a.fill('input[name="person"]', beat.id);
    await a.click('.dlg [role="option"]:has(.site-tag:has-text("Seeburg"))');
    await look(a, "sites-invite");
    await a.click('.dlg footer button:has-text("Create")');
    await b.waitForSelector('.rrow.invitation .site-tag:has-text("Hochmatt")');
    await look(b, "sites-invitation");
    await b.click('.rrow.invitation button:has-text("Accept")');
    await a.waitForSelector('.main[data-members="2"]');
    await say(a, "Theatre 2 is ready.");
    await b.waitForSelector('.msg:has(.site-tag:has-text("Hochmatt")):has-text("Theatre 2 is ready.")');
    await say(b, "We are on our way.");
    await a.waitForSelector('.msg:has(.site-tag:has-text("Seeburg")):has-text("We are on our way.")');

    sites.cut();
    await say(a, "Please bring the blood samples.");
    await a.waitForSelector('.msg.own:has-text("blood samples") [aria-label="Sent"]');
    await a.waitForSelector('.cut-notice:has-text("Seeburg and Hochmatt have been cut off from each other since")');
    await b.waitForSelector('.cut-notice:has-text("1 person in this chat gets new messages once")');
    await look(a, "sites-cut");
    await look(b, "sites-cut-phone");
    await a.click('.rail a:has-text("Admin")');
    await a.click('.adm-nav a:has-text("System")');
    await a.click('.adm-tabs a:has-text("Sites")');
    await a.waitForSelector('.site-card.cut-off div:has(> dt:text("Waiting events")) > dd:text-is("1")');
    await look(a, "sites-admin");

    sites.heal();
    await b.waitForSelector('.msg:has-text("Please bring the blood samples.")');
    await b.waitForSelector(".cut-notice", { state: "detached" });
}

export const tests = {
    "people at two sites talk, see that the link is cut, and catch up": Object.assign(talkAcrossCut, {
        start: startSites,
    }),
};
