/** Shows the sign-in page, the client, or why neither is possible. */
import { CSPProvider } from "@base-ui/react/csp-provider";
import { Suspense } from "react";
import { Button } from "../design/Button.tsx";
import { EmptyState } from "../design/Empty.tsx";
import { useStore } from "../design/useStore.ts";
import { language } from "../i18n/i18n.ts";
import { app } from "./app.ts";
import { ErrorBoundary, LoadError } from "./ErrorBoundary.tsx";
import { ClientContext } from "./ClientContext.ts";
import { useTranslation } from "./useTranslation.ts";
import { lazy } from "./lazy.tsx";

const SignIn = lazy(() => import("./signin/SignIn.tsx"));
export const Shell = lazy(() => import("./shell/Shell.tsx"));
const SharedComputer = lazy(() => language.loadNamespace("keys").then(() => import("./screenLock/SharedComputer.tsx")));

export function Root() {
    // The policy of the page does not allow style elements.
    return (
        <CSPProvider disableStyleElements>
            <ErrorBoundary of="page">
                <Suspense fallback={<Starting />}>
                    <CurrentPage />
                </Suspense>
            </ErrorBoundary>
        </CSPProvider>
    );
}

function CurrentPage() {
    const state = useStore(app);
    const t = useTranslation();
    switch (state.status) {
        case "starting":
            return <Starting />;
        case "signed-out":
            return <SignIn ended={state.ended} again={state.again} />;
        case "other-tab":
            return (
                <main className="whole">
                    <EmptyState
                        title={t("shell.otherTab")}
                        action={
                            <Button variant="primary" onClick={() => void app.takeOver()}>
                                {t("shell.useHere")}
                            </Button>
                        }
                    >
                        {t("shell.otherTabText")}
                    </EmptyState>
                </main>
            );
        case "failed":
            return <LoadError why={state.why} />;
        case "ready":
            return (
                <ClientContext value={state.client}>
                    {state.client.session.shared ? (
                        <SharedComputer>
                            <Shell />
                        </SharedComputer>
                    ) : (
                        <Shell />
                    )}
                </ClientContext>
            );
    }
}

function Starting() {
    const t = useTranslation();
    return (
        <main className="whole" aria-busy="true">
            <p className="late muted" role="status">
                {t("shell.starting")}
            </p>
        </main>
    );
}
