// An administrator sets up e-mail and SMS on the page of channels.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createServer as createTlsServer } from "node:tls";
import { Server, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { expect } from "../signs.mjs";
import { accessible } from "./accessibility.mjs";

const PASSWORD = "the-right-password";

async function listen(server) {
    await new Promise((resolve) => server.unref().listen(0, "127.0.0.1", resolve));
    return server.address().port;
}

/** A mail server with a certificate of its own making. */
async function mailServer(folder) {
    const [key, cert] = ["mail.key", "mail.pem"].map((name) => join(folder, name));
    const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=mail";
    const extensions = "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE";
    execFileSync("openssl", [...`${request} ${extensions}`.split(" "), "-keyout", key, "-out", cert], {
        stdio: "pipe",
    });

    const recipients = [];
    const replyTo = (line) => {
        if (line.startsWith("EHLO")) return "250-mail\r\n250 AUTH PLAIN";
        if (line.startsWith("AUTH")) return atob(line.split(" ")[2]).endsWith(PASSWORD) ? "235 ok" : "535 5.7.8 no";
        if (line.startsWith("RCPT")) recipients.push(line);
        return line === "DATA" ? "354 go on" : "250 ok";
    };
    const converse = (socket) => {
        let inText = false;
        socket.write("220 ready\r\n");
        createInterface({ input: socket })
            .on("error", () => undefined)
            .on("line", (line) => {
                if (inText && line !== ".") return;
                inText = line === "DATA";
                socket.write(`${replyTo(line)}\r\n`);
            });
    };

    const port = await listen(createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, converse));
    return { port, recipients, certificate: readFileSync(cert, "utf8") };
}

async function kannel() {
    const numbers = [];
    const respond = (request, response) => {
        const query = new URL(request.url, "http://kannel").searchParams;
        if (query.get("password") !== PASSWORD) return response.writeHead(403).end("Authorization failed");

        numbers.push(query.get("to"));
        return response.writeHead(202).end("0: Accepted for delivery");
    };
    return { port: await listen(createServer(respond)), numbers };
}

async function openChannels({ server, browser }) {
    const root = await server.person("root", { admin: true });
    const page = await browser.visit(server);
    await signIn(page, root);
    await page.goto(`${server.url}/admin/channels`);
    return page;
}

const cardOf = (page, name) => page.locator(".card", { has: page.getByRole("heading", { name, exact: true }) });
const submit = (card) => card.getByRole("button", { name: "Test and save" }).click();

async function setUpMail(page, mail) {
    const card = cardOf(page, "E-mail");
    const password = card.getByLabel("Password", { exact: true });
    await card.getByRole("button", { name: "Set up e-mail" }).click();
    await card.getByLabel("Mail server").fill("127.0.0.1");
    await card.getByLabel("Encryption").selectOption("tls");
    await card.getByLabel("Port").fill(String(mail.port));
    await card.getByLabel("Sender").fill("Hospital <chat@example.org>");
    await card.getByLabel("User name", { exact: true }).fill("chat");
    await password.fill("a-wrong-password");
    await card.getByLabel("Address for the test message").fill("root@example.org");
    await submit(card);
    await expect(card.getByRole("alert")).toContainText("The certificate is not trusted");

    await card.getByText("Further settings", { exact: true }).click();
    await card.getByLabel("Certificate of a private authority").fill(mail.certificate);
    await submit(card);
    await expect(card.getByRole("alert")).toContainText("The credentials were refused");
    await lookAtBothWidths(page, "providers-mail", '.card [role="alert"]');
    await accessible(page, "the form of the mail server");

    await password.fill(PASSWORD);
    await submit(card);
    await expect(card.getByRole("status")).toContainText("arrived at root@example.org");
    await expect(card).toContainText("Working");
    assert.deepEqual(mail.recipients, ["RCPT TO:<root@example.org>"]);

    await card.getByRole("button", { name: "Edit", exact: true }).click();
    await expect(password).toHaveValue("");
    await card.getByLabel("Port").fill("");
    await expect(password).toHaveAttribute("required");
    await card.getByLabel("Port").fill(String(mail.port));
    await card.getByLabel("Address for the test message").fill("anna@example.org");
    await submit(card);
    await expect(card.getByRole("status")).toContainText("arrived at anna@example.org");
}

async function setUpSms(page, gateway) {
    const card = cardOf(page, "SMS");
    await card.getByRole("button", { name: "Set up SMS" }).click();
    await card.getByLabel("Allowed numbers begin with").fill("079");
    await submit(card);
    await expect(card.getByLabel("Address of the gateway")).toBeFocused();
    await expect(card.getByLabel("Address of the gateway")).toHaveAccessibleDescription(/Fill in this field/);
    await expect(card.getByLabel("Allowed numbers begin with")).toHaveAccessibleDescription(/Begin each with \+/);

    await card.getByLabel("Address of the gateway").fill(`http://127.0.0.1:${gateway.port}`);
    await card.getByLabel("User name").fill("alphorn");
    await card.getByLabel("Password").fill(PASSWORD);
    await card.getByLabel("Sender").fill("+41790000000");
    await card.getByLabel("Allowed numbers begin with").fill("+4179, +4178");
    await card.getByLabel("Receive replies").check();
    const callback = await card.getByLabel("Callback URL").inputValue();
    await card.getByLabel("Number for the test message").fill("079 555 01 02");
    await lookAtBothWidths(page, "providers-sms", ".card form");
    await accessible(page, "the form of the SMS gateway");
    await submit(card);
    await expect(card).toContainText("In use: Kannel");
    await expect(card).toContainText("SMS gateway · ");
    assert.deepEqual(gateway.numbers, ["+41795550102"]);
    assert.equal((await fetch(callback)).status, 200);
    await lookAtBothWidths(page, "providers-saved");

    await card.getByRole("button", { name: "Edit", exact: true }).click();
    await expect(card).toContainText("The callback URL stays the same");
    await card.getByLabel("Kind of gateway").selectOption({ label: "Another gateway (HTTP)" });
    await card
        .getByLabel("URL of the request")
        .fill(`http://127.0.0.1:${gateway.port}/?password=${PASSWORD}&to={digits}&text={text}`);
    await card.getByLabel("Method and format").selectOption("query");
    await card.getByLabel("Receive replies").uncheck();
    await card.getByLabel("Number for the test message").fill("+41785550103");
    await submit(card);
    await expect(card).toContainText(`In use: http://127.0.0.1:${gateway.port} ·`);
    assert.equal(gateway.numbers[1], "41785550103");
    assert.equal((await fetch(callback)).status, 401);

    await card.getByRole("button", { name: "Remove" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await expect(card.getByRole("button", { name: "Set up SMS" })).toBeVisible();
}

async function setUp(world) {
    const page = await openChannels(world);
    await setUpMail(page, await mailServer(world.server.folder));
    await setUpSms(page, await kannel());
}
setUp.start = () => Server.start({ publicUrl: true });

async function fileWins(world) {
    const page = await openChannels(world);
    await expect(cardOf(page, "E-mail")).toContainText("can only be changed there");
    await expect(page.getByRole("button", { name: "Set up SMS" })).toBeVisible();
    await expect(page.getByRole("button", { name: "Set up e-mail" })).toHaveCount(0);
}
fileWins.start = async () => {
    const port = await listen(createServer());
    const settings = ["email.server=127.0.0.1", `email.port=${port}`, "email.sender=chat@example.org"];
    return Server.start({ publicUrl: true, settings });
};

export const tests = {
    "an administrator learns why a test fails, and saves a mail server and an SMS gateway": setUp,
    "a mail server of the configuration file has no form": fileWins,
};
