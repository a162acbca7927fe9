// Pastes from LibreOffice through the clipboard of X, and lets exiftool examine what was received. Run it with xvfb-run.
import assert from "node:assert/strict";
import { execSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { Browser, Server, until } from "./harness.mjs";
import { atWork, FIELD } from "./writing.mjs";

const cwd = mkdtempSync(`${tmpdir()}/alphorn-files-`);
const shell = (command, input) => execSync(command, { cwd, input, stdio: "pipe" }).toString();
const PROFILE = `-env:UserInstallation=file://${cwd}/profile`;
const TABLE = `<table border=1><tr><td>Drug<td>Morning<td>Noon</tr><tr><td rowspan=2>ASS<td><td><strike>20 mg</strike></tr>
<tr><td colspan=2>5 mg/m<sup>2</sup></tr></table>`;
const TEXT = '<ol><li>Give O<sub>2</sub><li>Read the <a href="https://wiki.test/plan">plan</a></ol>';

const ODF = "urn:oasis:names:tc:opendocument:xmlns";
const cell = (text, more = "") =>
    `<table:table-cell office:value-type="string" ${more}><text:p>${text}</text:p></table:table-cell>`;
const COVERED = "<table:covered-table-cell/>";
// Calc would drop the styles of an HTML file. It copies no styles of parts of a cell.
const SHEET = `<?xml version="1.0"?><office:document ${["office", "table", "text", "style"].map((name) => `xmlns:${name}="${ODF}:${name}:1.0"`).join(" ")}
office:version="1.2" office:mimetype="application/vnd.oasis.opendocument.spreadsheet"><office:automatic-styles>
<style:style style:name="s" style:family="table-cell"><style:text-properties style:text-line-through-style="solid"/></style:style>
</office:automatic-styles><office:body><office:spreadsheet><table:table><table:table-column table:number-columns-repeated="3"/>
<table:table-row>${cell("Drug")}${cell("Morning")}${cell("Noon")}</table:table-row>
<table:table-row>${cell("ASS", 'table:number-rows-spanned="2"')}<table:table-cell/>${cell("20 mg", 'table:style-name="s"')}</table:table-row>
<table:table-row>${COVERED}${cell("5 mg/m²", 'table:number-columns-spanned="2"')}${COVERED}</table:table-row>
</table:table></office:spreadsheet></office:body></office:document>`;

async function pasteFrom(page, type, source) {
    writeFileSync(`${cwd}/plan.${type}`, source);
    const office = spawn(
        "soffice",
        [PROFILE, "--norestore", "--nologo", type === "fods" ? "--calc" : "--writer", `plan.${type}`],
        {
            cwd,
            detached: true,
            stdio: "ignore",
        },
    );
    try {
        await until("LibreOffice has copied", async () => {
            const select = type === "fods" ? "ctrl+Home ctrl+shift+End" : "ctrl+End ctrl+a";
            shell(
                `xdotool search --onlyvisible --name plan.${type} windowactivate sleep 1; xdotool key Escape ${select} ctrl+c sleep 1`,
            );
            return shell("xclip -o -selection clipboard -t text/html").includes("Morning");
        });
        await page.press(FIELD, "Control+v");
        await page.waitForSelector(".text-preview table");
        const text = await page.inputValue(FIELD);
        console.log(text);
        if (process.env.E2E_CONSOLE) console.log(shell("xclip -o -selection clipboard -t text/html"));
        // Calc selects one more column.
        assert.match((await page.locator(".text-preview td").allTextContents()).join(), /^ASS,,20 mg,,?5 mg\/m²,?$/);
        assert.equal(await page.locator('.text-preview :is(del, [colspan="2"], [rowspan="2"])').count(), 3);
        await page.fill(FIELD, "");
        return text;
    } finally {
        process.kill(-office.pid, "SIGKILL");
    }
}

/** Takes the file from the server, so the room is not encrypted. */
async function send(page, name) {
    await page.setInputFiles('.cmp input[type="file"]', `${cwd}/${name}`);
    const [request] = await Promise.all([page.waitForRequest(/\/send\/m\.room\./), page.press(FIELD, "Enter")]);
    const url = `${server.api}/_matrix/client/v1/media/download/${request.postDataJSON().url.slice(6)}`;
    const response = await fetch(url, { headers: { authorization: request.headers().authorization } });
    writeFileSync(`${cwd}/received-${name}`, Buffer.from(await response.arrayBuffer()));
}

const windows = spawn("openbox", { stdio: "ignore" });
const [server, browser] = [await Server.start(), await Browser.start({ headless: false, serviceWorker: false })];
try {
    const { page, anna } = await atWork({ server, browser });
    await pasteFrom(page, "fods", SHEET);
    assert.match(
        await pasteFrom(page, "html", `<html><body><p>Plan</p>${TABLE}${TEXT}</body></html>`),
        /1\. Give O₂\n2\. Read the plan \(https:\/\/wiki.test\/plan\)/,
    );

    await (await server.as(anna))("POST", "/createRoom", { name: "Plain" });
    await page.click('a.rrow:has-text("Plain")');
    await page.waitForSelector('.main h2:has-text("Plain")');
    shell(`set -e; for type in jpg png webp tiff; do ffmpeg -f lavfi -i testsrc -frames 1 a.$type; done
        ffmpeg -f lavfi -i testsrc=s=4000x3000,noise=alls=20 -frames 1 -q 2 large.jpg
        for type in mp4 mov 3gp mkv; do ffmpeg -f lavfi -i testsrc=d=1:s=352x288 -metadata location=+46.9+007.4/ a.$type; done
        heif-enc a.png -o a.heic; heif-enc -A a.png -o a.avif`);
    const position = (name) => shell(`exiftool -a -ee '-*GPS*' '-Location*' ${name}`);
    for (const name of ["large.jpg", ..."jpg png webp heic avif mp4 mov 3gp".split(" ").map((type) => `a.${type}`)]) {
        shell(`exiftool -GPSLatitude=46.9 -XMP:GPSLongitude=7.4 -Keys:GPSCoordinates='46.9, 7.4' ${name}`);
        assert.match(position(name), /46/, name);
        await send(page, name);
        assert.equal(position(`received-${name}`), "", name);
        shell(
            /heic|avif/.test(name)
                ? `heif-convert received-${name} out.jpg`
                : `ffmpeg -xerror -i received-${name} -f null -`,
        );
        console.log(
            `${name}: no position; ${statSync(`${cwd}/${name}`).size} to ${statSync(`${cwd}/received-${name}`).size} bytes`,
        );
    }
    assert.match(shell("exiftool -ImageSize received-large.jpg"), /2560x1920/);
    await page.setInputFiles(
        '.cmp input[type="file"]',
        ["tiff", "mp4", "mkv"].map((type) => `${cwd}/a.${type}`),
    );
    await page.waitForSelector('.cmp [role="alert"]:has-text("a.tiff, a.mkv")');
    assert.deepEqual(browser.faults, []);
} finally {
    await Promise.all([browser.stop(), server.stop()]);
    windows.kill();
    rmSync(cwd, { recursive: true });
}
