/** Shown while no room is open. */
import { EmptyState } from "../../design/Empty.tsx";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";

export function Welcome() {
    const t = useTranslation();
    return (
        <main className="main middle">
            <EmptyState
                title={t("shell.nothing")}
                action={
                    <Link to={{ page: "settings", section: "notifications", item: "phone" }}>
                        {t("shell.addPhone")}
                    </Link>
                }
            >
                {t("shell.nothingText")}
            </EmptyState>
        </main>
    );
}
