// The figures of operation.
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { administrator, section } from "./admin.mjs";

export const tests = {
    "an administrator sees twelve figures, what is unknown, and that there is too little history for a date": async (
        world,
    ) => {
        const { a } = await administrator(world);
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Operation");
        await a.waitForSelector(".op-figure:nth-child(12)");
        await a.waitForSelector('.adm-card:has-text("your attention"):has-text("Age of the backup")');
        await a.waitForSelector('[data-figure="backup"] > b:text-is("Unknown")');
        await a.waitForSelector('[data-figure="nodes"]:has(> b:text-is("1")) .op-history rect');
        await a.waitForSelector('.op-plan:has-text("has too little history for a date")');
        await look(a, "operation");
        await accessible(a, "operation");
    },
};
