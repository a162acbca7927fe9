/** The name, the value and the sentence of each figure. */
import type { Figure } from "../../../client/admin/operation.ts";
import type { Translate, TranslationKey } from "../../../i18n/i18n.ts";
import { formatBytes, formatCount, formatSeconds, formatShare } from "../../../model/admin/format.ts";

interface FigureTexts {
    name: TranslationKey;
    /** Its parameter `reference` is the objective or the whole. */
    sentence: TranslationKey;
    /** Replaces the sentence if nothing was measured. */
    unknown?: TranslationKey;
    /** What to do if the figure needs attention. */
    advice?: TranslationKey;
    format: (value: number, language: string) => string;
}

const wholePercent = (value: number, language: string): string => formatShare(value, language, 0);

export const FIGURES: Record<Figure["id"], FigureTexts> = {
    writes: {
        name: "adminOperation.writes",
        sentence: "adminOperation.writesText",
        unknown: "adminOperation.nothingSent",
        advice: "adminOperation.writesAdvice",
        format: formatShare,
    },
    deliveries: {
        name: "adminOperation.deliveries",
        sentence: "adminOperation.deliveriesText",
        unknown: "adminOperation.nothingSent",
        advice: "adminOperation.deliveriesAdvice",
        format: formatShare,
    },
    readable: {
        name: "adminOperation.readable",
        sentence: "adminOperation.readableText",
        advice: "adminOperation.readableAdvice",
        format: formatShare,
    },
    nodes: {
        name: "adminOperation.nodes",
        sentence: "adminOperation.nodesText",
        advice: "adminOperation.nodesAdvice",
        format: formatCount,
    },
    replicas: {
        name: "adminOperation.replicas",
        sentence: "adminOperation.replicasText",
        unknown: "adminOperation.replicasUnknown",
        advice: "adminOperation.replicasAdvice",
        format: formatCount,
    },
    backup: {
        name: "adminOperation.backup",
        sentence: "adminOperation.backupText",
        unknown: "adminOperation.backupUnknown",
        advice: "adminOperation.backupAdvice",
        format: formatSeconds,
    },
    messages: { name: "adminOperation.messages", sentence: "adminOperation.messagesText", format: formatCount },
    errors: {
        name: "adminOperation.errors",
        sentence: "adminOperation.errorsText",
        advice: "adminOperation.errorsAdvice",
        format: formatCount,
    },
    certificate: {
        name: "adminOperation.certificate",
        sentence: "adminOperation.certificateText",
        unknown: "adminOperation.certificateUnknown",
        advice: "adminOperation.certificateAdvice",
        format: formatSeconds,
    },
    disk: {
        name: "adminOperation.disk",
        sentence: "adminOperation.diskText",
        advice: "adminOperation.diskAdvice",
        format: formatBytes,
    },
    processor: {
        name: "adminOperation.processor",
        sentence: "adminOperation.processorText",
        advice: "adminOperation.processorAdvice",
        format: wholePercent,
    },
    memory: {
        name: "adminOperation.memory",
        sentence: "adminOperation.memoryText",
        advice: "adminOperation.memoryAdvice",
        format: formatBytes,
    },
};

const FOR_SINGLE_SERVER: Partial<Record<Figure["id"], TranslationKey>> = {
    nodes: "adminOperation.nodesSingle",
    replicas: "adminOperation.replicasSingle",
};

export function figureSentence(figure: Figure, isCluster: boolean, t: Translate, language: string): string {
    const { sentence, unknown, format } = FIGURES[figure.id];
    if (typeof figure.value !== "number") return t(unknown ?? "adminOperation.notMeasured");
    const key = (isCluster ? undefined : FOR_SINGLE_SERVER[figure.id]) ?? sentence;
    return t(key, { reference: format(figure.reference ?? 0, language) });
}
