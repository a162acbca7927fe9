/** The names of what a content rule can look for and do. */
import type { TranslationKey } from "../../i18n/i18n.ts";
import type { Rule, RuleAction } from "../../model/contentRules.ts";

export const DETECTOR_NAMES: Record<Rule["detector"], TranslationKey> = {
    card_number: "contentRules.cardNumber",
    iban: "contentRules.iban",
    ahv_number: "contentRules.ahvNumber",
    number_format: "contentRules.numberFormat",
    words: "contentRules.words",
    forwarding: "contentRules.forwarding",
};

export const ACTION_NAMES: Record<RuleAction, TranslationKey> = {
    warn: "contentRules.warn",
    ask_reason: "contentRules.askReason",
    block: "contentRules.block",
};
