/** What the forms can check before the server does. Each function returns the message for a wrong value. */
import { splitList } from "../../../../client/alerts/alarmNumbers.ts";
import type { TranslationKey } from "../../../../i18n/i18n.ts";

export type Problem = TranslationKey | undefined;

const HOST = /^([\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;
const URL_START = /^https?:\/\/[^\s/?#@]+([/?#]|$)/;
const COUNTRY_CODE = /^\+([17]|2[07]|3[0-469]|4[013-9]|5[1-8]|6[0-6]|8[1246]|9[0-58]|\d{3})/;
const DIGITS_MIN = 7;
const TRUNK_PREFIX = /^[08]/;
/** That of Hungary. */
const LONG_TRUNK_PREFIX = /^06/;

const unless = (isRight: boolean, message: TranslationKey): Problem => (isRight ? undefined : message);
const prefixesIn = (text: string): string[] => splitList(text.replace(/\s/g, ""));

export const checkHost = (text: string): Problem => unless(HOST.test(text.trim()), "adminProviders.badHost");
export const checkUrl = (text: string): Problem => unless(URL_START.test(text.trim()), "adminProviders.badUrl");
export const checkEmail = (text: string): Problem => unless(/\S@\S/.test(text), "adminProviders.badEmail");

/** `request` is the URL and the body. */
export const checkPlaceholders = (request: string): Problem =>
    unless(request.includes("{text}") && /\{(to|digits)\}/.test(request), "adminProviders.noPlaceholders");

export function checkPrefixes(text: string): Problem {
    const prefixes = prefixesIn(text);
    return unless(prefixes.length > 0 && prefixes.every((one) => /^\+\d*$/.test(one)), "adminProviders.badPrefixes");
}

/** Only the server knows the country of a national number, so that of any prefix will do here. */
export function checkTestNumber(text: string, allowed: string): Problem {
    const number = text.replace(/\(0\)|[^\d+]/g, "").replace(/^00/, "+");
    if (number.length < DIGITS_MIN) return "adminProviders.badPhone";
    if (checkPrefixes(allowed)) return undefined;

    const fits = (prefix: string): boolean => {
        const country = COUNTRY_CODE.exec(prefix)?.[0] ?? prefix;
        const national = [number, number.replace(TRUNK_PREFIX, ""), number.replace(LONG_TRUNK_PREFIX, "")];
        const readings = number.startsWith("+")
            ? [number, number.replace(`${country}0`, country)]
            : [`+${number}`, `+${number.replace(/^011/, "")}`, ...national.map((digits) => country + digits)];
        return readings.some((reading) => reading.startsWith(prefix));
    };
    return unless(prefixesIn(allowed).some(fits), "adminProviders.numberNotAllowed");
}
