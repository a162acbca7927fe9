/** Above every page: the current step of a tour, such as that of the demo. */
import { Check, Signpost } from "lucide-react";
import { Fragment, useMemo } from "react";
import { Tour } from "../../client/session/tour.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { parseTourStep, piecesOf, withoutGaps } from "../../model/tour.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import "./tour.css";

export default function TourBar() {
    const t = useTranslation();
    const { sdk } = useClient();
    const tour = useMemo(() => new Tour(sdk), [sdk]);
    const step = parseTourStep(useStore(tour), useLanguage());
    const action = useAsyncAction({ toast: true });
    if (!step) return null;

    const Icon = step.isDone ? Check : Signpost;
    const press = (): void => void action.run(() => (step.button ? tour.press(step.id) : tour.end()));

    return (
        <section className="bar calm tour" aria-label={step.title} tabIndex={-1} data-region="tour">
            <Icon className="i" aria-hidden="true" />
            <div className="grow" aria-live="polite">
                {/* A new text unfolds it again. */}
                <details key={`${step.id} ${step.isDone}`} open>
                    <summary>{step.title}</summary>
                    <p>
                        <Text source={step.text} />
                    </p>
                </details>
            </div>
            <Button variant={step.isDone ? "primary" : "default"} busy={action.busy} onClick={press}>
                {step.button ?? t("shell.close")}
            </Button>
        </section>
    );
}

function Text({ source }: { source: string }) {
    const t = useTranslation();

    return piecesOf(source).map((piece, index) => (
        <Fragment key={index}>
            {piece.kind === "plain" && piece.text}
            {piece.kind === "bold" && <b>{piece.text}</b>}
            {piece.kind === "label" && <b>{withoutGaps(t(piece.key as TranslationKey))}</b>}
            {piece.kind === "link" && (
                <Link to={piece.to} className="bar-link">
                    <Text source={piece.text} />
                </Link>
            )}
        </Fragment>
    ));
}
