// `npm run pictures [-- NAMES]`: takes the pictures of the manual, the README and the help from the demo. See README.md.
import { PICTURES, isNamed } from "./pictures/catalogue.mjs";
import { Studio } from "./pictures/studio.mjs";

const names = process.argv.slice(2);
const unknown = names.filter((name) => !PICTURES.some((picture) => isNamed(picture, name)));
if (unknown.length > 0) {
    console.error(`No such picture: ${unknown.join(" ")}\nChoose from: ${PICTURES.map(({ id }) => id).join(" ")}`);
    process.exit(2);
}

const wanted = PICTURES.filter((picture) => names.length === 0 || names.some((name) => isNamed(picture, name)));
const failed = [];
const studio = new Studio();
try {
    await studio.open();
    for (const picture of wanted) {
        try {
            console.log(`${picture.id}: ${Math.round((await studio.take(picture)) / 1000)} kB`);
        } catch (error) {
            console.error(`${picture.id} failed: ${error.stack}`);
            failed.push(picture.id);
        }
    }
} finally {
    await studio.close();
}

for (const fault of studio.browser.faults) console.error(`fault in the client: ${fault}`);
if (failed.length > 0) {
    console.error(`Some pictures failed. To try them again: npm run pictures -- ${failed.join(" ")}`);
    process.exitCode = 1;
}
