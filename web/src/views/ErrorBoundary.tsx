/** Limits an error to the part of the page in which it occurs. */
import { Component, type ReactNode } from "react";
import { Button } from "../design/Button.tsx";
import { EmptyState } from "../design/Empty.tsx";
import { retryFailedViews } from "./lazy.tsx";
import { reloadOnce } from "./reload.ts";
import { useTranslation } from "./useTranslation.ts";
import { logFailure } from "../model/failureLog.ts";

interface Props {
    children: ReactNode;
    /** What failed: the whole page, a part with its own area, something above the page, or a single line. */
    of?: "page" | "part" | "layer" | "line";
}

export class ErrorBoundary extends Component<Props, { failed: boolean }> {
    override state = { failed: false };

    static getDerivedStateFromError(): { failed: boolean } {
        return { failed: true };
    }

    override componentDidCatch(error: unknown): void {
        console.error("a view failed", error);
        logFailure("a view failed", error);
        if (this.props.of === "page") void reloadOnce();
    }

    readonly #retry = (): void => {
        retryFailedViews();
        this.setState({ failed: false });
    };

    override render(): ReactNode {
        if (!this.state.failed) return this.props.children;
        switch (this.props.of) {
            case "page":
                return <LoadError />;
            case "layer":
                return <LayerError onAgain={this.#retry} />;
            case "line":
                return <LineError onAgain={this.#retry} />;
            default:
                return <PartError onAgain={this.#retry} />;
        }
    }
}

export function LoadError({ why }: { why?: "unkept" | "full" }) {
    const t = useTranslation();
    return (
        <main className="whole">
            <EmptyState
                title={t("shell.failed")}
                action={
                    <Button variant="primary" onClick={() => location.reload()}>
                        {t("shell.reload")}
                    </Button>
                }
            >
                {t(
                    !isSecureContext
                        ? "shell.insecureText"
                        : why === "unkept"
                          ? "shell.unkeptText"
                          : why === "full"
                            ? "shell.fullText"
                            : "shell.failedText",
                )}
            </EmptyState>
        </main>
    );
}

function LineError({ onAgain }: { onAgain: () => void }) {
    const t = useTranslation();
    return (
        <p className="line-failed" role="alert">
            {t("shell.partFailed")}
            <Button variant="plain" size="small" onClick={onAgain}>
                {t("shell.tryAgain")}
            </Button>
        </p>
    );
}

function PartError({ onAgain }: { onAgain: () => void }) {
    const t = useTranslation();
    return (
        <div className="part-failed" role="alert">
            <EmptyState title={t("shell.partFailed")} action={<Button onClick={onAgain}>{t("shell.tryAgain")}</Button>}>
                {t("shell.partFailedText")}
            </EmptyState>
        </div>
    );
}

function LayerError({ onAgain }: { onAgain: () => void }) {
    const t = useTranslation();
    return (
        <div className="toasts layer-failed" role="alert">
            <div className="toast">
                <div className="grow">
                    <b>{t("shell.partFailed")}</b>
                    {t("shell.partFailedText")}
                </div>
                <Button variant="plain" size="small" onClick={onAgain}>
                    {t("shell.tryAgain")}
                </Button>
            </div>
        </div>
    );
}
