/** One task of the help, with its steps for a computer or a phone. */
import { TriangleAlert } from "lucide-react";
import { useState } from "react";
import { Segmented } from "../../design/Segmented.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { pictureOf } from "./pictures.ts";
import { LABEL, type Device, type Step, type Topic, type TopicId } from "./topic.ts";

export function TopicPage({ id, topic }: { id: TopicId; topic: Topic }) {
    const t = useTranslation();
    const picture = pictureOf(id, useLanguage());

    return (
        <article className="help-page">
            <h2>{topic.title}</h2>
            <Paragraph text={topic.intro} />
            {topic.warning && (
                <div className="help-warning" role="note">
                    <TriangleAlert className="i" aria-hidden="true" />
                    <Paragraph text={topic.warning} />
                </div>
            )}
            <Steps steps={topic.steps} />
            {picture && <img {...picture} alt={topic.pictureAlt} />}
            {topic.notes && <h3>{t("help.notes")}</h3>}
            {topic.notes?.map((note) => (
                <Paragraph key={note} text={note} />
            ))}
        </article>
    );
}

function Steps({ steps }: { steps: readonly Step[] }) {
    const t = useTranslation();
    const [device, setDevice] = useState<Device>(useMedia(PHONE) ? "phone" : "computer");

    return (
        <>
            {steps.some((step) => typeof step !== "string") && (
                <Segmented<Device>
                    label={t("help.device")}
                    value={device}
                    options={[
                        { value: "computer", label: t("help.computer") },
                        { value: "phone", label: t("help.phone") },
                    ]}
                    onChange={setDevice}
                />
            )}
            <ol className="help-steps">
                {steps.map((step, index) => (
                    <li key={index}>
                        <Paragraph text={typeof step === "string" ? step : step[device]} />
                    </li>
                ))}
            </ol>
        </>
    );
}

function Paragraph({ text }: { text: string }) {
    const t = useTranslation();
    // Every second part is the key of a label. A unit test checks that each one exists.
    const parts = text.split(LABEL);

    return (
        <p>{parts.map((part, index) => (index % 2 === 0 ? part : <b key={index}>{t(part as TranslationKey)}</b>))}</p>
    );
}
