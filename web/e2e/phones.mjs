// What a person does to add a phone, in the web client and on the server's pages.
import decodeQR from "qr/decode.js";
import { Companion } from "./companion.mjs";
import { look } from "./look.mjs";
import { computer } from "./shifts.mjs";

export const PHONE = { width: 390, height: 844, hasTouch: true };
export const withPages = (scene) => Object.assign(scene, { server: { publicUrl: "localhost" } });
export const press = (page, name) => page.getByRole("button", { name }).click();

/** Reads the QR code from a screenshot, as a camera would. */
export async function photograph(page) {
    const png = await page.locator("svg.qr").screenshot();
    const { data, ...size } = await page.evaluate(
        async (bytes) => {
            const picture = await createImageBitmap(new Blob([Uint8Array.from(bytes)]));
            const [width, height] = [picture.width * 2, picture.height * 2];
            const pen = new OffscreenCanvas(width, height).getContext("2d");
            pen.drawImage(picture, 0, 0, width, height);
            return { width, height, data: new Uint8Array(pen.getImageData(0, 0, width, height).data) };
        },
        [...png],
    );

    const text = decodeQR({ ...size, data }, { textDecoder: (bytes) => Buffer.from(bytes).toString("latin1") });
    return Buffer.from(text, "latin1");
}

export async function enterDigits(page, digits) {
    await page.fill('input[name="digits"]', digits);
    await look(page, "phone-digits");
    await page.keyboard.press("Enter");
}

/** With "Add my phone" open. */
export async function addApp(server, page, person) {
    await press(page, "In the Element X app");
    const scan = (await photograph(page)).toString("base64");
    const asApp = async (app) => enterDigits(page, (await app.tells("digits")).digits);
    const app = await Companion.start(server, person, { scan, asApp });

    await page.getByText("Your phone is signed in and verified").waitFor();
    return app;
}

/** Opens one of the server's pages in a phone's browser, and signs in there. */
export async function onPage(world, url, { name, password }) {
    const page = await computer({ ...world, server: { url } }, PHONE);
    await page.fill('input[name="username"]', name);
    await page.fill('input[name="password"]', password);
    await page.keyboard.press("Enter");
    await page.waitForSelector('input[name="username"]', { state: "detached" });
    await page.waitForLoadState();
    return page;
}

export async function copyKey(page) {
    await page.waitForSelector("[data-recovery-key]");
    await page.waitForLoadState();
    await press(page, "Copy my recovery key");
    return page.locator(".key:visible").textContent();
}

/** Signs in to an app without a second device. `key` is what the page offered for pasting. */
export function signInToApp(world, person) {
    const asApp = async (app) => {
        const page = await onPage(world, (await app.tells("page")).url, person);
        await page.getByText("The app io.element.android on this device").waitFor();
        if (await page.locator("[data-recovery-key]").count()) app.key = await copyKey(page);
        await look(page, "consent");

        const redirect = page.waitForResponse((response) => response.request().method() === "POST");
        await page.getByRole("button", { name: "Allow" }).click({ noWaitAfter: true });
        app.child.stdin.write(`${(await redirect).headers().location}\n`);
        await page.context().close();
    };
    return Companion.start(world.server, person, { asApp });
}

export async function changePasswordOnPage(world, person, password) {
    const page = await onPage(world, `${world.server.url}/account`, person);
    await page.getByText("Change password").click();
    await page.waitForSelector('input[name="again"]');
    await page.waitForLoadState();
    for (const name of ["password", "again"]) await page.fill(`input[name="${name}"]`, password);
    await page.keyboard.press("Enter");

    await page.getByText("Your change has been saved").waitFor();
    await page.context().close();
    person.password = password;
}
