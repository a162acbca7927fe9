/** A part of a page that is from the copy of another site, with the age of that copy. */
import type { ReactNode } from "react";
import type { CopiedSite } from "../../client/alerts/api.ts";
import { Name } from "../../design/Name.tsx";
import { AsOf } from "./offline/AsOf.tsx";

export function CopiedSection({ site, children }: { site: CopiedSite; children: ReactNode }) {
    return (
        <section className="stack">
            <div>
                <h2>
                    <Name of={site.name} />
                </h2>
                <p className="sm muted">
                    <AsOf time={site.copied_at} />
                </p>
            </div>
            <div className="al-tiles">{children}</div>
        </section>
    );
}
