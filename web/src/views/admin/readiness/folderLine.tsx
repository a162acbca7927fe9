/** The line about the emergency folder. */
import type { Schemas } from "../../../client/alerts/api.ts";
import type { Translate } from "../../../i18n/i18n.ts";
import { coverageTitle, FolderCoverage } from "../../parts/FolderCoverage.tsx";
import { stepLink, type LineProps } from "./Line.tsx";

/** Some phones are always switched off, so only a folder that lacks a file or reaches nobody is a gap. */
function stateOf(coverage: Schemas["FolderCoverage"]): LineProps["state"] {
    if (coverage.items === 0) return "note";
    if (coverage.incomplete.length > 0 || coverage.people_covered === 0) return "gap";

    return coverage.people_covered < coverage.people || coverage.devices_without_certificate > 0 ? "note" : "ready";
}

/** `coverage` is null if it could not be loaded, as from a node of the previous release. */
export function folderLine(coverage: Schemas["FolderCoverage"] | null, t: Translate): LineProps {
    const step = stepLink({ page: "alerts", section: "publish" }, "folder.manage");
    if (!coverage)
        return {
            id: "folder",
            state: "note",
            isFailing: true,
            title: t("link.folder"),
            text: t("errors.notLoaded"),
            step,
        };

    return {
        id: "folder",
        state: stateOf(coverage),
        isFailing: coverage.incomplete.length > 0,
        title: coverageTitle(coverage, t),
        text: <FolderCoverage {...coverage} />,
        step,
    };
}
