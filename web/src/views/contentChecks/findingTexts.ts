/** What a rule has found, in words. */
import type { TranslationKey } from "../../i18n/i18n.ts";
import type { Rule } from "../../model/contentRules.ts";

export const FINDING_TEXTS: Record<Rule["detector"], TranslationKey> = {
    card_number: "contentChecks.cardNumber",
    iban: "contentChecks.iban",
    ahv_number: "contentChecks.ahvNumber",
    number_format: "contentChecks.numberFormat",
    words: "contentChecks.words",
    forwarding: "contentChecks.forwarding",
};
