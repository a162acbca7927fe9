import type { Answers, Suggestions } from "../../client/setup.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";

/** What every step of the setup receives. */
export interface StepProps {
    code: string;
    suggestions: Suggestions;
    /** The answers so far. */
    answers: Answers;
    /** Why the server refused an answer of this step. */
    error: TranslationKey | null;
    /** The server's own explanation of the error, in English. */
    errorDetail: string;
    busy: boolean;
    position: { step: number; steps: number };
    onBack?: () => void;
    onDone: (part: Partial<Answers>) => void;
}
