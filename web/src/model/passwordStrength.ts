/** Estimates how easily a password is guessed. Its dictionary is large, so it is loaded on demand. */
import { ZxcvbnFactory } from "@zxcvbn-ts/core";
import { adjacencyGraphs, dictionary } from "@zxcvbn-ts/language-common";

/** Ten billion guesses: a thief of the database can try passwords without any limit. */
const SCORE_MIN = 4;

/** The estimate takes much longer for long texts. */
const LENGTH_MAX = 64;

/** What the common list lacks of the other languages. */
const LOCAL_WORDS =
    `alphorn passwort kennwort geheim willkommen hallo start schweiz spital klinik krankenhaus pflege station
    fruehling frühling sommer herbst winter januar februar märz juni juli oktober dezember sonnenschein ichliebedich
    motdepasse bienvenue bonjour suisse hopital hôpital clinique printemps été automne hiver soleil jetaime
    benvenuto buongiorno svizzera ospedale clinica primavera estate autunno inverno tiamo hospital`.split(/\s+/);

const estimator = new ZxcvbnFactory({ dictionary, graphs: adjacencyGraphs, maxLength: LENGTH_MAX });

/** `words`: what others know about the person, such as their name. */
export function isWeak(password: string, words: readonly string[]): boolean {
    const known = words.flatMap((word) => [word, ...word.split(/[^\p{L}\p{N}]+/u)]).filter(Boolean);
    return estimator.check(password.normalize("NFKC"), [...known, ...LOCAL_WORDS]).score < SCORE_MIN;
}
