// A person adds an e-mail address, and later resets their password with it.
import { createServer } from "node:net";
import { createInterface } from "node:readline";
import { Server, signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";

/** What the mail server has received. */
let received = "";

function converse(socket) {
    let inText = false;
    socket.write("220 ready\r\n");
    createInterface({ input: socket })
        .on("error", () => undefined)
        .on("line", (line) => {
            received += `${line}\n`;
            if (inText && line !== ".") return;
            inText = line === "DATA";
            socket.write(inText ? "354 go on\r\n" : "250 ok\r\n");
        });
}

async function confirmLink(page) {
    const links = received
        .replaceAll("=\n", "")
        .replaceAll("=3D", "=")
        .match(/^http\S+/gm);
    const tab = await page.context().newPage();
    await tab.goto(links.at(-1));
    await look(tab, "address-link");
    await accessible(tab, "the page of the link");
    await tab.click("button");
    await tab.waitForSelector('p:has-text("Confirmed")');
    await tab.close();
}

async function addressTest({ server, browser }) {
    const anna = await server.person("anna");
    const page = await browser.visit(server);
    await signIn(page, anna);
    await page.goto(`${server.url}/settings/account`);
    await page.fill('input[name="email"]', "anna@example.org");
    await page.click('button:has-text("Send link")');
    await page.click('button:has-text("Add address")');
    await page.waitForSelector('[role="alert"]:has-text("confirm it first")');
    await look(page, "address-add");
    await confirmLink(page);
    await page.click('button:has-text("Add address")');
    await page.fill('.dlg input[type="password"]', anna.password);
    await page.click('.dlg footer button:has-text("Confirm")');
    await page.waitForSelector('li:has-text("anna@example.org")');

    const other = await browser.visit(server);
    await other.click('button:has-text("Forgot password?")');
    await other.click('button:has-text("Reset it by e-mail")');
    await other.fill('input[name="email"]', "anna@example.org");
    await other.keyboard.press("Enter");
    await other.fill('input[name="new-password"]', "a password to remember");
    await look(other, "password-reset");
    await accessible(other, "the password reset");
    await confirmLink(other);
    await other.click('button:has-text("Reset password")');
    await other.waitForSelector('p:has-text("is set")');
    await other.click('button:has-text("Back to sign-in")');
    await signIn(other, { name: "anna@example.org", password: "a password to remember" });
}
addressTest.start = async () => {
    const mail = createServer(converse).unref();
    await new Promise((resolve) => mail.listen(0, "127.0.0.1", resolve));
    const email = ["server=127.0.0.1", `port=${mail.address().port}`, "encryption=none", "sender=chat@example.org"];
    const settings = [
        ...email.map((setting) => `email.${setting}`),
        "addresses.validate=true",
        "addresses.password_reset=true",
    ];
    return Server.start({ publicUrl: "localhost", settings });
};

export const tests = { "an e-mail address is added, and resets the password": addressTest };
