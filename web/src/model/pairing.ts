/** The link in the QR code with which a phone lets another device in. Browsers do not send its secret to the server. */

export interface PairingLink {
    code: string;
    /** Null if the code comes from the server's own page. */
    secret: string | null;
}

export function pairingUrl(origin: string, { code, secret }: PairingLink): string {
    return `${origin}/settings/security?link=${code}#${secret}`;
}

export function parsePairingUrl(text: string): PairingLink | null {
    if (!URL.canParse(text)) return null;
    const { searchParams, hash } = new URL(text);
    const code = searchParams.get("link");
    return code === null ? null : { code, secret: /^#([\w-]{43})$/.exec(hash)?.[1] ?? null };
}
