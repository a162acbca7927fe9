// Two sites of one organisation see each other's rotas, templates and readiness, also while their link is cut.
import { signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { startSites } from "../sites.mjs";

const ALERTS = "/../../v1/alerts";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();

async function appointOfficer(server, shown) {
    const officer = await server.person("officer", { shown, admin: true });
    const roles = { sender: "critical", officer: true, planner: true };
    const api = await server.admin(officer);
    await api("PUT", `${ALERTS}/roles/${officer.id}`, roles);
    return { officer, api };
}

async function prepareHospital(server) {
    const { officer, api } = await appointOfficer(server, "Mirjam Oberholzer");
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const layer = { name: "Weeks", people: [anna.id], first_day: "2025-01-06", weekdays: [1, 2, 3, 4, 5, 6, 7] };
    const layers = [{ ...layer, from: "08:00", to: "08:00", shifts_per_turn: 7 }];
    const rota = { name: "Anaesthetist", zone: "Europe/Zurich", fallback: officer.id, public: true, layers };
    await api("PUT", `${ALERTS}/rotas/duty`, rota);

    const steps = [{ audience: [{ kind: "on_call", id: "duty" }], wait_seconds: 600 }];
    const plan = {
        severity: "urgent",
        title: "Emergency surgery",
        answers: ["Coming"],
        lifetime_seconds: 3_600,
        steps,
    };
    await api("PUT", `${ALERTS}/templates/surgery`, plan);
}

async function workAsOne({ server: sites, browser }) {
    await prepareHospital(sites.hochmatt);
    const { officer } = await appointOfficer(sites.seeburg, "Beat Lüthi");
    const desk = await browser.visit(sites.seeburg, { width: 1366, height: 768 });
    await signIn(desk, officer);

    await open(desk, "Alerts");
    await open(desk, "New alert");
    await desk.getByRole("link", { name: "Emergency surgery" }).waitFor();
    await lookAtBothWidths(desk, "organisation-templates");

    sites.cut();
    await open(desk, "On call");
    await desk.waitForSelector('.oc-duty:has-text("Anaesthetist"):has-text("Anna Meier")');
    await lookAtBothWidths(desk, "organisation-on-call");

    await open(desk, "New alert");
    await open(desk, "Emergency surgery");
    await desk.getByText("with the stored copy of their details").waitFor();
    await lookAtBothWidths(desk, "organisation-compose");
    await press(desk, "Alert 1 person");
    await desk.getByRole("dialog").getByRole("button", { name: "Alert 1 person" }).click();
    await desk.getByText("This site has taken over the alert for 1 person there").waitFor();
    await lookAtBothWidths(desk, "organisation-board");

    await open(desk, "Admin");
    await desk.waitForSelector('.readiness-sites th:has-text("Hochmatt")');
    await lookAtBothWidths(desk, "organisation-readiness", ".readiness-sites");
    await press(desk, "Rehearse a cut link");
    await desk.getByText("The link to Hochmatt counts as cut too").waitFor();
}

export const tests = {
    "a clinic that is cut off sees who is on call at the hospital, and alerts her": Object.assign(workAsOne, {
        start: () => startSites({ isOneOrganisation: true }),
    }),
};
